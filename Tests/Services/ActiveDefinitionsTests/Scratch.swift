import ActiveDefinitions
import DataFiles
import Definitions
import Foundation
import Testing

/// A directory for one test, removed with the last reference.
final class Scratch {
    let path: String

    init() throws {
        path = FileManager.default.temporaryDirectory.path + "/weir-definitions-\(UUID().uuidString)"
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    }

    deinit { try? FileManager.default.removeItem(atPath: path) }

    func write(_ name: String, _ text: String) throws {
        try Data(text.utf8).write(to: URL(fileURLWithPath: path + "/" + name))
    }

    func text(_ name: String) throws -> String {
        String(decoding: try Data(contentsOf: URL(fileURLWithPath: path + "/" + name)), as: UTF8.self)
    }

    var names: [String] {
        let all = (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []
        return all.filter { $0 != DirectoryLock.fileName && $0 != FormatVersion.name }.sorted()
    }
}

/// The set that a definition document describes.
func definitions(_ text: String) throws -> DefinitionSet {
    try DefinitionSet.empty.applying(
        DefinitionDocument(text: Array(text.utf8), sizeMax: 1 << 20), reservedMetricNames: [])
}

let everything = """
    {flows:{tcp:{keys:'ipsource',value:'bytes'}},thresholds:{big:{metric:'tcp',value:1000}},
     groups:{site:{private:['10.0.0.0/8']}},maps:{ports:{web:['80']}},
     topology:{links:{l:{node1:'a',port1:'1',node2:'b',port2:'2'}}},
     neighbors:{edge:{address:'198.51.100.1',as:65000}},
     routes:{victim:{prefix:'203.0.113.7',nexthop:'198.51.100.1'}},rules:{udp:{match:{protocol:'=17'},then:{'traffic-rate':'0'}}},
     sources:{all:{neighbor:'edge'}},nextHops:{'198.51.100.1':'020000000001'},protection:{groups:{web:{prefixes:['192.0.2.0/24']}}},
     forwarding:{archive:{address:'192.0.2.9',agents:['10.0.0.0/8']}},
     notifications:{noc:{url:'udp://192.0.2.1',attacks:true}},
     labels:{ams1:{switches:['ams1-*'],labels:{site:'ams1'}}},
     names:{'10.0.0.1':{name:'edge',ports:{swp1:'uplink'}}},
     mutes:{work:{ports:['leaf1:swp1'],end:'2030-01-01T00:00:00Z'}},
     tenants:{acme:{collectorAddress:'acme.example',filters:{ifname:['10.0.0.1_swp_1']}}},
     baseline:{web:{'1766372400000':{hosts:{ntp:{packets:3000,bits:0,sources:0}}}}}}
    """

/// What a new store reads from a directory.
func load(_ directory: String) throws -> DefinitionStore.Loaded {
    try DefinitionStore(directory: directory).load(reservedMetricNames: ["load_one"])
}

/// The message for the operator when an action of the store fails.
func failure(_ action: () throws -> Void, sourceLocation: SourceLocation = #_sourceLocation) -> StoreError? {
    do {
        try action()
    } catch let error as StoreError {
        return error
    } catch {
        Issue.record(error, sourceLocation: sourceLocation)
    }
    return nil
}
