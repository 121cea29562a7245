// A switch whose facts are recorded, and whose live labels are known.

import Bytes
import Definitions
import JSON
import Labels
import SeededRandom

@testable import Facts

let hour = 60 * minute
let day = 24 * hour

func rule(_ text: String) throws -> LabelRule {
    var warnings: [DefinitionWarning] = []
    return try LabelRule(json: RelaxedJSON.parse(Array(text.utf8), sizeMax: .max), &warnings)
}

/// One switch, which is observed every two hours.
struct Network {
    static let agent = IPAddress(v4: 0x0A00_0001)
    static let origin = 20_000 * day

    var recorder = FactRecorder()
    var now = Network.origin
    var names = ["leaf1"]
    var ports: [UInt32: LabeledDevice.Port] = [:]
    var members: Set<UInt32> = []
    var imported = ImportedLabels(devices: [.init(name: "leaf1", labels: [:])])
    var rules: [String: LabelRule] = [:]

    static let lag: UInt32 = 6

    init() {
        for ifIndex in 1...Self.lag {
            ports[ifIndex, default: .init()].names = ["swp\(ifIndex)"]
            ports[ifIndex]?.labels = ["kind": "virtual"]
        }
    }

    /// - Returns: the live labels.
    @discardableResult
    mutating func observe(isComplete: Bool = true) -> LabeledDevice {
        now += 2 * hour
        let labeler = Labeler(rules: rules, imported: imported)
        var device = LabeledDevice(agent: Self.agent, names: names)
        device.ports = ports
        device.lags = [Self.lag: Array(members)]
        device.hasDescriptions = isComplete
        var observed = ObservedDevice(device)
        (observed.isComplete, observed.hasSNMP, observed.hasImport) = (isComplete, isComplete, true)
        observed.imported = labeler.imported(for: device)
        for ifIndex in ports.keys { observed.lags[ifIndex] = .some(members.contains(ifIndex) ? Self.lag : nil) }
        recorder.record(rules: PersistentDictionary(rules), at: now)
        recorder.record(observed, at: now)
        _ = labeler.label(&device)
        return device
    }

    func customers(ofPort ifIndex: UInt32) -> Dated<String?> {
        PastNetwork(recorder, during: 0..<now + hour).values(of: "customer").devices[Self.agent]?[ifIndex] ?? Dated(nil)
    }

    mutating func change(_ random: inout SeededGenerator) throws {
        let port = UInt32.random(in: 1...Self.lag, using: &random)
        let number = Int.random(in: 1...3, using: &random)
        switch Int.random(in: 0..<7, using: &random) {
        case 0: names = ["leaf\(number)"]
        case 1: ports[port]?.names = ["\(random.chance(2) ? "swp" : "eth")\(port)"]
        case 2: ports[port]?.description = random.chance(3) ? nil : "CUST: c\(number) "
        case 3: members.formSymmetricDifference([min(port, Self.lag - 1)])
        case 4: imported.devices[0].ports["swp\(port)"] = random.chance(3) ? nil : ["customer": "tenant\(number)"]
        case 5: rules["b"] = try rule("{ports:['leaf\(number):eth*'],labels:{customer:'b\(port)'}}")
        default: rules["c"] = try rule("{switches:['leaf\(number)'],labels:{customer:'c\(port)'}}")
        }
    }
}
