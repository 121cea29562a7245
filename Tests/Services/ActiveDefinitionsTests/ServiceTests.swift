// Changes take place one after the other, completely or not at all, and are stored before they are acknowledged.

import ActiveDefinitions
import Bytes
import DataFiles
import Definitions
import FlowLanguage
import Glibc
import ShardEngine
import Synchronization
import Testing

@Suite struct Changes {
    @Test func aChangePutsInForceWhatItConcerns() async throws {
        let plant = try await Plant()
        try await plant.service.start()
        #expect(plant.record.take() == ["topology 0", "flows ", "thresholds "])
        #expect(try await plant.put("/flow/b/json", #"{"keys":"ipsource","value":"bytes"}"#) == 204)
        #expect(try await plant.put("/flow/a/json", #"{"keys":"ipsource","value":"frames"}"#) == 204)
        #expect(try await plant.put("/threshold/t/json", #"{"metric":"b","value":1}"#) == 204)
        #expect(try await plant.put("/topology/json", "{}") == 204)
        #expect(try await plant.put("/topology/json", #"{"nodes":{"n":{}}}"#) == 204)
        #expect(plant.record.take() == ["flows b", "flows a,b", "thresholds t", "topology 1"])
        let version = await plant.service.current.version
        #expect(version == 4)
    }

    /// A PUT of a flow that cannot be exported is refused, with the change that it needs.
    @Test(arguments: [
        ("{keys:'ipsource,stack',value:'bytes',ipfixCollectors:'10.0.0.1'}", #"key "stack" cannot be exported to ipfixCollectors"#),
        ("{keys:'mask:ipsource:24',value:'bytes',ipfixCollectors:'10.0.0.1'}", #"key "mask:ipsource:24" cannot be exported"#),
        (
            "{keys:'ipsource',value:'avg:bytes',ipfixCollectors:'10.0.0.1'}",
            "cannot be exported to ipfixCollectors; supported: bytes, frames"
        ),
        ("{keys:'ipsource',value:'bytes',values:'requests',ipfixCollectors:'10.0.0.1'}", #"value "requests" cannot be exported"#),
        ("{keys:'ipsource,ipsource',value:'bytes',ipfixCollectors:'10.0.0.1'}", "listed twice"),
        ("{keys:'ipsource',value:'bytes',ipfixCollectors:'10.0.0.1:0'}", #"invalid collector "10.0.0.1:0""#),
        ("{keys:'ipsource',value:'bytes',ipfixCollectors:'http://h/'}", #"invalid collector "http://h/": expected HOST"#),
        ("{value:'bytes',ipfixCollectors:'1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17'}", "16"),
    ])
    func exportsThatCannotBe(body: String, message: String) async throws {
        let plant = try await Plant()
        let answer = try await plant.ask("PUT", "/flow/f/json", body)
        #expect(answer.status == 400 && answer.text.replacing("\\\"", with: "\"").contains(message), "\(answer.text)")
        #expect(await plant.service.current.flows.isEmpty)
    }

    @Test func collectorsOfAllTogetherAreLimited() async throws {
        let plant = try await Plant()
        func body(_ number: Int) -> String {
            let collectors = (0..<16).map { "10.0.\(number).\($0)" }.joined(separator: ",")
            return "{value:'bytes',ipfixCollectors:'\(collectors)'}"
        }
        for number in 0..<4 { #expect(try await plant.put("/flow/f\(number)/json", body(number)) == 204) }
        #expect(try await plant.put("/flow/same/json", body(0)) == 204)
        let answer = try await plant.ask("PUT", "/flow/more/json", body(4))
        #expect(answer.status == 400 && answer.text.contains("at most 64 collectors across all flow definitions"))
    }

    /// Scripts repeat their definitions whenever they start: this must not reset the rates.
    @Test func theSameDefinitionAgainChangesNothing() async throws {
        let plant = try await Plant()
        #expect(try await plant.put("/flow/a/json", #"{"keys":"ipsource","value":"bytes"}"#) == 204)
        let flows = plant.record.flows
        let version = await plant.service.current.version
        _ = plant.record.take()
        #expect(try await plant.put("/flow/a/json", "{keys:'ipsource', value:'bytes', n:5}") == 204)
        #expect(plant.record.take() == [])
        #expect(await plant.service.current.version == version)
        // Another definition does not affect this one's program.
        #expect(try await plant.put("/flow/b/json", #"{"value":"bytes"}"#) == 204)
        #expect(plant.record.flows.first === flows.first)
    }

    @Test func groupsBindProgramsAnew() async throws {
        let plant = try await Plant()
        #expect(try await plant.put("/flow/a/json", #"{"keys":"group:ipsource:site","value":"bytes"}"#) == 204)
        let before = try #require(plant.record.flows.first)
        #expect(try await plant.put("/group/site/json", #"{"north":["10.0.0.0/8"]}"#) == 204)
        let after = try #require(plant.record.flows.first)
        #expect(before !== after)
        #expect(after.compiled.definition == before.compiled.definition)
        #expect(try await plant.put("/map/m/json", #"{"web":["80"]}"#) == 204)
        #expect(plant.record.flows.first === after, "the flow does not use this map")
        #expect(try await plant.put("/flow/a/json", #"{"keys":"map:tcpsourceport:m","value":"bytes"}"#) == 204)
        let mapping = try #require(plant.record.flows.first)
        #expect(try await plant.ask("DELETE", "/group/site/json").status == 204)
        #expect(plant.record.flows.first === mapping)
        #expect(try await plant.ask("DELETE", "/map/m/json").status == 204)
        #expect(plant.record.flows.first !== mapping)
    }

    /// Concurrent changes: those that arrive during a turn take the next one together, and none is lost.
    @Test func changesAtTheSameTimeAreOne() async throws {
        let active = Atomic<Int>(0), overlaps = Atomic<Int>(0)
        let sizes = Mutex<[Int]>([])
        let service = DefinitionService(
            targets: DefinitionService.Targets(
                setTopology: { _ in },
                setFlows: { flows in
                    if active.add(1, ordering: .relaxed).oldValue != 0 { overlaps.add(1, ordering: .relaxed) }
                    for _ in 0..<10 { await Task.yield() }
                    sizes.withLock { $0.append(flows.count) }
                    active.subtract(1, ordering: .relaxed)
                }), reservedMetricNames: []
        ) { _ in }
        try await withThrowingTaskGroup(of: Void.self) { group in
            for number in 0..<40 {
                group.addTask {
                    try await service.apply(.put(name: "f\(number)", .flow(FlowDefinition(keys: [], value: "bytes"))))
                }
            }
            try await group.waitForAll()
        }
        #expect(overlaps.load(ordering: .relaxed) == 0)
        let seen = sizes.withLock { $0 }
        #expect(seen == seen.sorted() && seen.last == 40 && seen.count < 20, "\(seen)")
        #expect(await service.current.version == 40)
    }

    /// Changes that are made together fail alone if they are invalid or cannot be stored.
    @Test func eachOfManyFailsAlone() async throws {
        let store = SmallStore()
        let service = DefinitionService(targets: DefinitionService.Targets(), store: store, reservedMetricNames: []) { _ in }
        let values = ["bytes", "frames", "ipprotocol=", "bytes"], names = ["a", "b", "c", "large"]
        let failed = await withTaskGroup(of: String?.self) { group in
            for (name, value) in zip(names, values) {
                group.addTask {
                    do {
                        try await service.apply(.put(name: name, .flow(FlowDefinition(keys: ["ipsource"], value: value))))
                        return nil
                    } catch {
                        return name
                    }
                }
            }
            return await group.reduce(into: Set<String>()) { if let name = $1 { $0.insert(name) } }
        }
        #expect(failed == ["c", "large"])
        #expect(await service.current.flows.keys.sorted() == ["a", "b"])
        #expect(store.kept.withLock { $0 } == ["a", "b"])
    }

    @Test func whatCannotBeCompiledChangesNothing() async throws {
        let plant = try await Plant()
        #expect(try await plant.put("/flow/a/json", #"{"value":"bytes"}"#) == 204)
        _ = plant.record.take()
        #expect(try await plant.put("/flow/a/json", #"{"value":"bytes","filter":"ipprotocol="}"#) == 400)
        #expect(plant.record.take() == [])
        #expect(try await plant.get("/flow/a/json").contains("filter") == false)
    }
}

@Suite struct Keeping {
    @Test func definitionsSurviveARestart() async throws {
        try await withDirectory { directory in
            let bodies = [
                ("/flow/f/json", #"{"keys":"group:ipsource:g","value":"bytes","n":7}"#),
                ("/threshold/t/json", #"{"metric":"f","value":1}"#),
                ("/group/g/json", #"{"x":["10.0.0.0/8"]}"#), ("/map/m/json", #"{"web":["80"]}"#),
                ("/topology/json", #"{"nodes":{"n":{"agent":"10.0.0.1"}}}"#),
            ]
            var shown: [String] = []
            var version: UInt64 = 0
            do {
                let plant = try await Plant(directory: directory)
                try await plant.service.start()
                for (path, body) in bodies { #expect(try await plant.put(path, body) == 204) }
                for (path, _) in bodies { shown.append(try await plant.get(path)) }
                version = await plant.service.current.version
            }
            let plant = try await Plant(directory: directory)
            try await plant.service.start()
            #expect(plant.record.reports == [])
            #expect(plant.record.texts == ["topology 1", "flows f", "thresholds t"])
            for (place, (path, _)) in bodies.enumerated() { #expect(try await plant.get(path) == shown[place]) }
            #expect(await plant.service.current.version == version)
        }
    }

    /// A restart removes the flows that the server defined for itself, and their numbers are not reused for others.
    @Test func theServersOwnFlowsDoNot() async throws {
        try await withDirectory { directory in
            do {
                let plant = try await Plant(directory: directory)
                try await plant.service.start()
                try await plant.service.apply(.putTemporary(name: "own", FlowDefinition(value: "bytes")))
                #expect(try await plant.put("/flow/user/json", #"{"value":"bytes"}"#) == 204)
                try await plant.service.apply(.putTemporary(name: "other", FlowDefinition(value: "bytes")))
                #expect(plant.record.flows.map(\.name) == ["other", "own", "user"])
                #expect(try await plant.ask("GET", "/flow/own/json").status == 200)
            }
            let plant = try await Plant(directory: directory)
            try await plant.service.start()
            #expect(plant.record.reports == [])
            #expect(plant.record.flows.map(\.name) == ["user"])
            #expect(await plant.service.current.version == 3)
        }
    }

    /// The old definition stays in force, both in memory and on disk.
    @Test func whatCannotBeKeptIsRefused() async throws {
        try await withDirectory { directory in
            let kept = directory + "/kept"
            let plant = try await Plant(directory: kept)
            try await plant.service.start()
            #expect(try await plant.put("/flow/f/json", #"{"value":"bytes"}"#) == 204)
            removeDirectory(kept)
            _ = plant.record.take()
            let answer = try await plant.ask("PUT", "/flow/f/json", #"{"value":"frames"}"#)
            #expect(answer.status == 500)
            #expect(answer.text.contains("nothing was changed: cannot write"))
            #expect(plant.record.take() == [])
            #expect(try await plant.get("/flow/f/json").contains("bytes"))
            #expect(await plant.service.current.version == 1)
        }
    }

    @Test func aDefineFileComesOnTopOfTheStore() async throws {
        try await withDirectory { directory in
            let (kept, file) = (directory + "/kept", directory + "/define.json")
            defer { removeDirectory(kept) }
            do {
                let plant = try await Plant(directory: kept)
                try await plant.service.start()
                #expect(try await plant.put("/flow/a/json", #"{"value":"bytes"}"#) == 204)
                #expect(try await plant.put("/flow/b/json", #"{"value":"bytes"}"#) == 204)
            }
            try write(#"{"flows":{"b":{"value":"frames"},"c":{"value":"bytes"}},"groups":{"g":{"x":["::/0"]}}}"#, to: file)
            for _ in 0..<2 {
                let plant = try await Plant(directory: kept)
                try await plant.service.start(define: DefineFile(path: file, reservedMetricNames: []))
                #expect(plant.record.flows.map(\.name) == ["a", "b", "c"])
                #expect(try await plant.get("/flow/b/json").contains("frames"))
                // The second start finds that it is stored already.
                #expect(await plant.service.current.version == 3)
            }
        }
    }

    /// A definition that an older version accepted and this one refuses: it is omitted and reported, and does not affect
    /// others.
    @Test func damageInTheStoreIsToldOf() async throws {
        try await withDirectory { directory in
            try write(
                #"{"flows":{"bad":{"value":"bytes","filter":"ipprotocol="},"good":{"value":"bytes"}}}"#,
                to: directory + "/flows.json")
            try write("{", to: directory + "/groups.json")
            let plant = try await Plant(directory: directory)
            try await plant.service.start()
            #expect(plant.record.flows.map(\.name) == ["good"])
            #expect(plant.record.reports.contains { $0.contains("flow \"bad\": filter, character 11") })
            #expect(plant.record.reports.contains { $0.contains("groups.json: is corrupt") })
            #expect(try await plant.put("/flow/more/json", #"{"value":"bytes"}"#) == 204)
            #expect(plant.record.flows.map(\.name) == ["good", "more"])
        }
    }

    /// Names in files that nothing has: a PUT would be answered with them.
    @Test func namesThatNothingHasAreToldOf() async throws {
        try await withDirectory { directory in
            let file = directory + "/mine.json"
            try write(
                "{flows:{f:{value:'bytes',keys:'group:ipsource:sites'}},thresholds:{t:{metric:'ifinutilisation',value:1},u:{metric:'own',value:1}}}",
                to: file)
            let plant = try await Plant()
            try await plant.service.start(define: DefineFile(path: file, reservedMetricNames: []))
            #expect(
                plant.record.reports == [
                    #"the definitions: flow "f": unknown group "sites"; it matches nothing until it is defined; the definition remains active"#,
                    #"the definitions: threshold "t": metric: unknown metric "ifinutilisation"; did you mean ifinutilization?; the definition remains active"#,
                ])
        }
    }
}

@Suite struct Files {
    /// The file is first missing, then created, then replaced.
    @Test func vendorsAreReadWhenTheyCome() async throws {
        try await withDirectory { directory in
            let path = directory + "/oui.txt"
            let plant = try await Plant(files: AddressFiles.Paths(vendors: path))
            try await plant.service.start()
            #expect(plant.record.reports.count == 1)
            #expect(try await plant.put("/flow/a/json", #"{"keys":"oui:macsource:name","value":"frames"}"#) == 204)
            #expect(plant.record.reports.count == 1)
            try write("00-00-0C   (hex)\t\tCisco Systems, Inc\n", to: path)
            for _ in 0..<2 { try await plant.service.reopenFiles() }
            #expect(plant.record.texts.suffix(2) == ["flows a", "flows a"])
            let vendors = try #require(plant.record.flows.first).compiled.environment.vendors
            #expect(vendors.name(ofVendor: 0x00000C) == "Cisco Systems, Inc")
        }
    }

    /// No database exists at first, then one, and then an edition that is preferred to it.
    @Test func databasesOfGeoIPUpdateAreFoundLater() async throws {
        let tests = #filePath.split(separator: "/", omittingEmptySubsequences: false).dropLast(3).joined(separator: "/")
        try await withDirectory { directory in
            let files = AddressFiles(.init(), environment: ["GEOIPUPDATE_DB_DIR": directory])
            let service = DefinitionService(
                targets: DefinitionService.Targets(), files: files, reservedMetricNames: [], report: { Issue.record("\($0)") })
            try await service.start()
            #expect(await service.loadedDatabases.systems == nil)
            for (edition, fixture, name) in [("GeoIP2-ISP", "combined", "exemple.example"), ("GeoLite2-ASN", "asn", "Réseau d'exemple")] {
                let database = "\(tests)/Protocols/AddressDatabasesTests/Databases/\(fixture).mmdb"
                #expect(symlink(database, "\(directory)/\(edition).mmdb") == 0)
                try await service.reopenFiles()
                #expect(await service.loadedDatabases.names(ofSystems: [4_200_000_000]) == [4_200_000_000: name])
            }
        }
    }
}

/// A store that has no room for a definition named "large".
private final class SmallStore: DefinitionKeeper {
    let kept = Mutex<[String]>([])

    func loadKept(reservedMetricNames: Set<String>) async throws(StoreError) -> DefinitionStore.Loaded? { nil }

    func keep(_ set: DefinitionSet, kinds: [DefinitionKind]) async throws(StoreError) {
        guard set.flows["large"] == nil else { throw StoreError(.tooLarge, "no room") }
        kept.withLock { $0 = set.flows.keys.sorted() }
    }
}
