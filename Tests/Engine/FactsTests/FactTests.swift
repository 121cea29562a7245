// The labels that the facts give for a past time are those that the live labeler gave then.

import Bytes
import Definitions
import Labels
import SeededRandom
import Testing
import Wire

@testable import Facts

private let agent = Network.agent
private let origin = Network.origin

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
        #expect(network.customers(ofPort: 1).values == ["acme", "zeta"])
        let dating = RuleDating(start: origin, onlyFills: false)
        network.recorder.date(rules: ["zeta"], created: ["zeta"], by: dating, at: network.now)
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

        let nearlyFull: Int = log.byteCount * 5 / 4
        #expect(log.shortage(bytesMax: 2 * log.byteCount) == nil)
        #expect(log.shortage(bytesMax: nearlyFull)?.contains("80 %") == true)
        #expect(log.compacted(horizon: 0, now: now, bytesMax: nearlyFull).time(of: .hostsTruncated) == 0)
    }

    @Test func sharedAddressesAreDatedAndSurviveARestart() throws {
        let hosts = try [10, 30].map { (id: UInt32) in
            let port = LabelTable.AccessPort(agent: agent, ifIndex: id)
            return VLANHost(mac: MACAddress(UInt64(id)), vlan: try #require(NetworkSegment(.vlan, id)), port: port)
        }
        let none = PersistentDictionary<IPAddress, [VLANHost]>()
        var shared = none
        shared[agent] = hosts
        var recorder = FactRecorder()
        recorder.record(sharedAddresses: shared, at: origin)
        var restarted = FactRecorder(try FactLog(wireBytes: recorder.log.wireBytes))
        for time in [day, day + hour] { restarted.record(sharedAddresses: none, at: origin + time) }
        for facts in [restarted, FactRecorder(restarted.log)] {
            #expect(facts.sharedAddresses(during: origin..<origin + hour) == [agent: hosts])
            #expect(facts.sharedAddresses(during: origin..<origin + 3 * day) == [agent: hosts])
            #expect(facts.sharedAddresses(during: origin + 2 * day..<origin + 3 * day).isEmpty)
        }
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
