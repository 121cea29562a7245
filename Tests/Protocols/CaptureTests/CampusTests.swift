import Bytes
import Simulator
import Testing

/// A packet sample. The offsets are those of a frame without its VLAN tag.
private struct SampledPacket {
    let second: Int
    let agent: IPAddress
    let input: Int, output: Int
    let frame: [UInt8]

    var sourceMAC: [UInt8] { Array(frame[6..<12]) }
    var isBroadcast: Bool { frame[0] == 0xFF }
    var isFlooded: Bool { output >> 30 == 2 }
    var dropReason: Int? { output >> 30 == 1 ? output & 0xFFFF : nil }
    var ttl: UInt8 { frame[22] }

    func isUDP(to port: Int) -> Bool {
        frame[13] == 0 && frame[23] == 17 && Int(frame[36]) << 8 | Int(frame[37]) == port
    }
    func arrived(at port: CampusTruth.Port) -> Bool { agent == port.agent && input == port.ifIndex }
}

/// A network in which one event lasts from second 4 to second 10.
private struct CampusRun {
    /// Offsets in the record if_counters.
    enum Counter: Int {
        case status = 20
        case inUnicast = 32
        case inMulticast = 36
        case inBroadcast = 40
        case inDiscards = 44
        case outUnicast = 64
        case outDiscards = 76
    }

    let sent: [Sent]
    let truth: CampusTruth
    let packets: [SampledPacket]

    var before: [SampledPacket] { packets.filter { $0.second < 4 } }
    /// A sample waits for up to a second.
    var during: [SampledPacket] { packets.filter { (5..<10).contains($0.second) } }
    var after: [SampledPacket] { packets.filter { $0.second >= 11 } }

    /// - Parameter seed: 1 has agents that report the reasons of drops.
    init(_ kind: CampusEvent.Kind, seed: UInt64 = 1) throws {
        var configuration = FabricConfiguration()
        (configuration.leaves, configuration.hostsPerLeaf, configuration.pollingIntervalSeconds) = (3, 2, 1)
        (configuration.seed, configuration.samplingRate) = (seed, 500)
        var network = try CampusSimulator(configuration, events: [CampusEvent("\(kind.rawValue):start=4:duration=6")])
        sent = try run(&network, seconds: 14)
        truth = try #require(network.eventTruth().first)
        packets = sent.flatMap { datagram in
            datagram.walked.samples.filter(\.isFlow).map { sample in
                var frame = Array(sample.records[0].body[16...])
                if frame[12] == 0x81 { frame.removeSubrange(12..<16) }
                return SampledPacket(
                    second: Int(datagram.time / 1_000_000_000), agent: datagram.walked.agent, input: sample.fields[3],
                    output: sample.fields[4], frame: frame)
            }
        }
    }

    /// The value at each poll.
    func values(_ counter: Counter, _ port: CampusTruth.Port, ifIndex: Int? = nil) -> [Int] {
        sent.filter { $0.walked.agent == port.agent }.flatMap(\.walked.samples)
            .filter { $0.isCounters && $0.sourceClass == 0 && $0.sourceIndex == ifIndex ?? Int(port.ifIndex) }
            .compactMap { $0.record(1)?.u32(counter.rawValue) }
    }

    /// The increase in one second of the event.
    func rate(_ counter: Counter, _ port: CampusTruth.Port, ifIndex: Int? = nil) -> Int {
        let totals = values(counter, port, ifIndex: ifIndex)
        return totals[8] - totals[7]
    }

    func states(of port: CampusTruth.Port) -> [Int] {
        values(.status, port).reduce(into: []) { if $0.last != $1 { $0.append($1) } }
    }
}

@Suite struct SimulatedCampus {
    @Test func aLoopDeliversTheSameSourcesAtSeveralPorts() throws {
        let run = try CampusRun(.bridgingLoop)
        let ends = run.truth.ports
        for end in ends {
            #expect(run.states(of: end) == [1, 3, 1])
            #expect(run.rate(.inBroadcast, end) > 1_000_000)
        }
        let sources = ends.map { end in Set(run.during.filter { $0.arrived(at: end) }.map(\.sourceMAC)) }
        #expect(sources[0] == sources[1] && sources[0].count == 3)
        // Only the hosts of the VLAN receive both directions, which is more than their ports carry.
        let discards = [1, 2].map { run.rate(.outDiscards, ends[0], ifIndex: $0) > 0 }
        #expect(discards == [run.truth.vlan == 10, run.truth.vlan == 20])
        #expect(run.after.count(where: \.isBroadcast) < 5)
    }

    @Test func aStormHasOneSourceAndReachesAllSwitches() throws {
        let run = try CampusRun(.broadcastStorm)
        let floods = run.during.filter(\.isBroadcast)
        #expect(Set(floods.map(\.sourceMAC)).count == 1 && Set(floods.map(\.agent)).count == 5)
        #expect(run.rate(.inBroadcast, run.truth.ports[0]) > 1_000_000)
    }

    @Test func aRoutingLoopCrossesItsLinkInBothDirections() throws {
        let run = try CampusRun(.routingLoop)
        for (end, parity) in zip(run.truth.ports, [UInt8(0), 1]) {
            let looping = run.during.filter { $0.arrived(at: end) && $0.isUDP(to: 514) }
            #expect(Set(looping.map(\.ttl)).count > 25 && looping.allSatisfy { $0.ttl % 2 == parity })
        }
        #expect(run.during.contains { $0.dropReason == 257 })
        #expect(Set((run.before + run.after).filter { $0.isUDP(to: 514) }.map(\.ttl)) == [63, 64])
    }

    @Test(arguments: [(UInt64(0), 1 << 30 | 256, false), (1, 1 << 30 | 265, true), (2, 0, true)])
    func aBlackHoleShowsAsEachAgentReportsIt(seed: UInt64, output: Int, countsDiscards: Bool) throws {
        let run = try CampusRun(.blackHole, seed: seed)
        let port = run.truth.ports[0]
        #expect(run.states(of: port) == [3])
        #expect(Set(run.during.filter { $0.arrived(at: port) }.map(\.output)) == [output])
        #expect(run.rate(.outUnicast, port) <= 1)
        #expect((run.rate(.inDiscards, port) >= run.rate(.inUnicast, port)) == countsDiscards)
        #expect(run.after.contains { $0.arrived(at: port) && $0.output == 47 })
    }

    @Test func aStandbyPortDiscardsAllThatItReceives() throws {
        let run = try CampusRun(.standbyPort)
        let port = run.truth.ports[0]
        #expect(run.states(of: port) == [0, 3, 0])
        #expect(Set(run.during.filter { $0.arrived(at: port) }.map(\.dropReason)) == [266])
        #expect(run.rate(.inDiscards, port) > 2_000)
    }

    @Test func aSpanningTreeChangeMovesTheTraffic() throws {
        let run = try CampusRun(.stpChange)
        let port = run.truth.ports[0]
        #expect(run.rate(.inUnicast, port) == 0 && run.rate(.inUnicast, port, ifIndex: 50) > 5_000)
        #expect(run.during.contains { $0.isFlooded && !$0.isBroadcast })
    }

    @Test func anAccessListDeniesOneFlow() throws {
        let run = try CampusRun(.accessList)
        let arrivals = run.during.filter { $0.arrived(at: run.truth.ports[0]) }
        #expect(arrivals.allSatisfy { ($0.dropReason == 258) == $0.isUDP(to: 9_000) })
        #expect(2 * arrivals.count { $0.dropReason == 258 } > arrivals.count)
    }

    @Test func videoIsFloodedToAllSwitches() throws {
        let run = try CampusRun(.multicastVideo)
        #expect(run.rate(.inMulticast, run.truth.ports[0]) > 25_000)
        #expect(Set(run.during.filter { $0.isFlooded && $0.isUDP(to: 5_004) }.map(\.agent)).count == 5)
    }

    @Test func aVirtualMachineMovesAndReturns() throws {
        let run = try CampusRun(.vmMove)
        let isAtHome = [run.before, run.during, run.after].map { packets in
            packets.contains { $0.sourceMAC[5] == 2 && $0.arrived(at: run.truth.ports[0]) }
        }
        #expect(isAtHome == [true, false, true])
    }

    @Test func mlagDeliversOneSourceAtBothSpines() throws {
        let run = try CampusRun(.mlag)
        for end in run.truth.ports { #expect(run.states(of: end) == [3, 0, 3]) }
        let sources = [UInt32(0x0A00_0001), 0x0A00_0002].map { spine in
            Set(run.before.filter { $0.agent == IPAddress(v4: spine) && $0.input < 47 }.map(\.sourceMAC))
        }
        #expect(!sources[0].isDisjoint(with: sources[1]))
        #expect(run.packets.allSatisfy { $0.dropReason == nil })
    }

    @Test func tracerouteHasLowTTLs() throws {
        let ttls = Set(try CampusRun(.traceroute).during.filter { $0.isUDP(to: 33_434) }.map(\.ttl))
        #expect(ttls.count > 8 && ttls.isSubset(of: 1...16))
    }

    @Test func aRackComesUpAndStaysUp() throws {
        let run = try CampusRun(.rackBoot)
        #expect(run.states(of: run.truth.ports[0]) == [1, 3])
        #expect(run.rate(.inBroadcast, run.truth.ports[0], ifIndex: 1) > 200)
    }

    /// Forwarding must end in any combination of events.
    @Test(arguments: [false, true])
    func allEventsFitIntoTheSmallestNetwork(hasMLAG: Bool) throws {
        var configuration = FabricConfiguration()
        (configuration.leaves, configuration.hostsPerLeaf) = (2, 2)
        let events = try CampusEvent.Kind.allCases.filter { hasMLAG ? !$0.needsSpanningTree : $0 != .mlag }.map {
            try CampusEvent("\($0.rawValue):start=1:duration=3")
        }
        var first = try CampusSimulator(configuration, events: events)
        var second = try CampusSimulator(configuration, events: events)
        let bytes = try run(&first, seconds: 5).map(\.bytes)
        #expect(try !bytes.isEmpty && bytes == run(&second, seconds: 5).map(\.bytes))
    }

    @Test(arguments: ["mlag,stp-change", "mlag:percent=1", "bridging-loop:percent=nan", "vm-move:every=9"])
    func rejectsInvalidEvents(text: String) {
        #expect(throws: SimulatedFaultError.self) {
            try CampusSimulator(
                FabricConfiguration(), events: text.split(separator: ",").map { try CampusEvent(String($0)) })
        }
    }
}
