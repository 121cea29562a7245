// The labels that the facts give for a past time are those that the live labeler gave then.

import Bytes
import Definitions
import JSON
import Labels
import SeededRandom
import Testing
import Wire

@testable import Facts

private let agent = IPAddress(v4: 0x0A00_0001)
private let hour = 60 * minute
private let day = 24 * hour
private let origin = 20_000 * day

private func rule(_ text: String) throws -> LabelRule {
    var warnings: [DefinitionWarning] = []
    return try LabelRule(json: RelaxedJSON.parse(Array(text.utf8), sizeMax: .max), &warnings)
}

/// One switch, which is observed every two hours.
private struct Network {
    var recorder = FactRecorder()
    var now = origin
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
        var device = LabeledDevice(agent: agent, names: names)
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
        PastNetwork(recorder, during: 0..<now + hour).values(of: "customer").devices[agent]?[ifIndex] ?? Dated(nil)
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

@Suite struct FactTests {
    @Test(arguments: seeds(8)) func thePastEqualsWhatWasLive(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var network = Network()
        for name in ["a", "b", "c"] {
            network.rules[name] = try rule("{description:'CUST:(.*)',labels:{customer:'$1'}}")
        }
        var live: [(time: Int64, device: LabeledDevice)] = []
        var pages: [[UInt8]] = []
        for _ in 0..<80 {
            let device = network.observe()
            live.append((network.now + hour / 2, device))
            pages.append(network.recorder.takeUnsaved().wireBytes)
            try network.change(&random)
        }
        // A new leader gets the pages in any order, and some of them twice.
        let log = try (pages + pages.prefix(20)).shuffled(using: &random).reduce(into: FactLog()) {
            $0.merge(try FactLog(wireBytes: $1))
        }
        for horizon in [0, live[40].time] {
            network.recorder = FactRecorder(log.compacted(horizon: horizon, now: network.now))
            for port in 1...Network.lag {
                let past = network.customers(ofPort: port)
                let retained = live.filter { $0.time >= horizon }
                #expect(
                    retained.map { past[$0.time] }
                        == retained.map { $1.ports[port]?.labels["customer"] ?? $1.labels["customer"] })
            }
        }
    }

    @Test func whatIsUnknownAfterARestartIsNoChange() {
        var network = Network()
        network.ports[1]?.description = "uplink"
        network.members = [2]
        network.observe()
        var restarted = Network()
        (restarted.recorder, restarted.now) = (FactRecorder(network.recorder.log), network.now)
        restarted.names = []
        restarted.ports[3] = nil
        restarted.ports[4]?.labels = ["kind": "unknown"]
        restarted.observe(isComplete: false)
        #expect(restarted.recorder.unsaved.isEmpty)
    }

    @Test func anAddedNameAppliesToThePastButARenameDoesNot() throws {
        var network = Network()
        network.rules["a"] = try rule("{name:'rack-(.)',labels:{customer:'$1'}}")
        for names in [["leaf1"], ["rack-a", "leaf1"], ["rack-b", "leaf1"]] {
            network.names = names
            network.observe()
        }
        #expect(network.customers(ofPort: 1).values == ["a", "b"])
    }

    @Test func aNewRuleWithAStart() throws {
        var network = Network()
        for name in ["acme", "zeta"] {
            network.rules[name] = try rule("{ports:['swp1'],labels:{customer:'\(name)'}}")
            network.observe()
        }
        #expect(network.customers(ofPort: 1).values == ["zeta"])
        network.recorder.backdate(rules: ["zeta"], created: ["zeta"], to: origin, at: network.now)
        #expect([origin - 1, origin].map { network.customers(ofPort: 1)[$0] } == ["acme", "zeta"])
    }

    @Test(arguments: [3 * hour, origin]) func aClockThatStepsBackKeepsTheOrderOfRules(step: Int64) throws {
        var network = Network()
        for name in ["first", "second"] {
            network.rules["a"] = try rule("{ports:['swp1'],labels:{customer:'\(name)'}}")
            network.observe()
            network.now -= step
        }
        network.now = origin + day
        #expect([origin, network.now].map { network.customers(ofPort: 1)[$0] } == ["first", "second"])
    }

    @Test func restoredLabelsOutlastARetirement() {
        var network = Network()
        let labels = DeviceLabels(name: "leaf1", labels: [:], ports: [1: ["customer": "acme"]])
        network.recorder.recordDeparture(of: agent, labeled: labels, isRetired: true, at: origin)
        #expect(network.customers(ofPort: 1).values == ["acme", nil])
    }

    @Test func removedPortsExpireAndHostsGoFirstAtTheLimit() {
        var network = Network()
        network.observe()
        network.ports[1] = nil
        network.observe()
        var hosts = AccessPorts()
        for index in 0..<500 {
            hosts[agent] = LabelTable.AccessPort(agent: agent, ifIndex: UInt32(index))
            network.recorder.record(accessPorts: hosts, at: origin + Int64(index) * day)
        }
        let (log, now) = (network.recorder.log, origin + 500 * day)
        let truncated = log.compacted(horizon: 0, now: now, bytesMax: log.byteCount / 2)
        #expect(truncated.time(of: .hostsTruncated) > 0 && truncated.time(of: .truncated) == 0)
        #expect(truncated[agent][.names].ports.count == 6)
        #expect(log.compacted(horizon: now, now: now)[agent][.names].ports.count == 5)
    }

    @Test(arguments: seeds(4)) func damagedPagesDoNotTrap(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var network = Network()
        for _ in 0..<10 {
            try network.change(&random)
            network.observe()
        }
        let intact = network.recorder.log.wireBytes
        for _ in 0..<100 {
            var bytes = intact
            bytes[.random(in: bytes.indices, using: &random)] = .random(in: 0 ... .max, using: &random)
            guard let log = try? FactLog(wireBytes: bytes) else { continue }
            network.recorder = FactRecorder(log.compacted(horizon: 0, now: network.now))
            network.observe()
            #expect(network.customers(ofPort: 1).periods.allSatisfy { !$0.times.isEmpty })
        }
    }
}
