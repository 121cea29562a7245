import Bytes
import Simulator
import Testing

/// A fabric without other trouble, in which one fault lasts from second 4 to second 10.
private struct FaultyRun {
    let sent: [Sent]
    let truth: FaultTruth
    let fabric: FabricSimulator

    init(_ kind: SimulatedFault.Kind, seed: UInt64) throws {
        var configuration = FabricConfiguration()
        (configuration.seed, configuration.dropsPackets, configuration.pollingIntervalSeconds) = (seed, false, 1)
        (configuration.elephants, configuration.faults) = (
            0, [try SimulatedFault("\(kind.rawValue):start=4:duration=6")]
        )
        var fabric = try FabricSimulator(configuration)
        sent = try run(&fabric, seconds: 14)
        truth = try #require(fabric.faultTruth().first)
        self.fabric = fabric
    }

    /// One record of each poll of a port.
    func records(_ tag: Int, of port: PortTruth?) -> [WalkedRecord] {
        sent.filter { $0.walked.agent == port?.agent }.flatMap(\.walked.samples)
            .filter { $0.isCounters && $0.sourceClass == 0 && $0.sourceIndex == Int(port?.ifIndex ?? 0) }.compactMap {
                $0.record(tag)
            }
    }

    /// The operational states of a port without repetitions.
    func states(of port: PortTruth?) -> [Int] {
        records(1, of: port).map { $0.u32(20) }.reduce(into: []) { if $0.last != $1 { $0.append($1) } }
    }

    var uplinks: [PortTruth] { fabric.portTruth().filter { $0.node == truth.node && $0.ifIndex > 48 } }
}

@Suite struct SimulatedFaults {
    @Test(arguments: SimulatedFault.Kind.allCases, [UInt64(1), 2])
    func eachFaultShowsAtItsLocation(kind: SimulatedFault.Kind, seed: UInt64) throws {
        let run = try FaultyRun(kind, seed: seed)
        let (port, peer) = (run.truth.port, run.truth.peer)
        #expect(run.truth.seconds == 4..<10)
        switch kind {
        case .linkDown: #expect(run.states(of: port) == [3, 1, 3] && run.states(of: peer) == [3, 1, 3])
        case .linkFlap: #expect(run.states(of: port) == [3, 1, 3, 1, 3, 1, 3])
        case .switchSilent, .switchDown:
            let seconds = Set(
                run.sent.filter { $0.walked.agent == run.truth.agent }.map { Int($0.time / 1_000_000_000) })
            #expect(seconds.isDisjoint(with: 4..<10) && seconds.isSuperset(of: [3, 11]))
            #expect(run.fabric.portTruth().count { run.states(of: $0) == [3, 1, 3] } == (kind == .switchDown ? 4 : 0))
        case .saturation:
            let octets = run.records(1, of: port).map { $0.u64(56) }
            #expect(zip(octets, octets.dropFirst()).count { $1 - $0 > 120_000_000 } >= 5)
        case .errors:
            #expect(
                run.records(1, of: port).last?.u32(48) == Int(port?.corrupted.frames ?? 0) && port?.corrupted != Tally()
            )
        case .discards:
            let events = run.sent.flatMap { sent in
                sent.walked.samples.filter { $0.tag == 5 }.map { (sent.walked.agent, $0.fields) }
            }
            #expect(
                events.count == 60
                    && events.allSatisfy { $0 == port?.agent && $1[1] == Int(port?.ifIndex ?? 0) && $1[3] == 269 })
        case .pfc:
            #expect(
                run.records(11, of: port).last?.u32(4) == 12_000 && run.records(11, of: peer).last?.u32(0) == 12_000)
            let frames = run.sent.flatMap(\.walked.samples).filter(\.isFlow).compactMap { $0.record(1) }
            let roce = frames.filter { $0.u32(16 + 34) & 0xFFFF == 4791 }
            #expect(Set(roce.map { $0.body[16 + 42] }) == [0x07, 0x11, 0x81])
            #expect(roce.contains { $0.body[16 + 15] & 3 == 3 })
        case .darkLane:
            let lane = try #require(run.truth.lane)
            #expect(run.records(10, of: port).count { $0.u32(20 + 40 * (lane - 1) + 24) == 1 } == 6)
        case .silentLoss: #expect(port?.lost.frames ?? 0 > 7000)
        case .ecmpImbalance, .lagImbalance:
            let loads = run.uplinks.map(\.sent.octets).sorted()
            #expect(
                port?.sent.octets == loads.last && loads[loads.count - 1] > 3 * loads[0] && run.truth.flows.count >= 2)
        }
        // Only the fault makes frames disappear on a link.
        let ports = Dictionary(uniqueKeysWithValues: run.fabric.portTruth().map { ("\($0.node) \($0.name)", $0) })
        for link in run.fabric.topology().links {
            let ends = try [
                #require(ports["\(link.node1) \(link.port1)"]), #require(ports["\(link.node2) \(link.port2)"]),
            ]
            for (sender, receiver) in zip(ends, ends.reversed()) {
                #expect(
                    sender.sent.octets == receiver.received.octets + receiver.lost.octets + receiver.corrupted.octets)
                #expect(
                    (sender.sent != receiver.received) == (receiver == port && [.errors, .silentLoss].contains(kind)))
            }
        }
    }

    @Test func faultsRecur() throws {
        var configuration = FabricConfiguration()
        configuration.faults = [try SimulatedFault("link-down:start=1:duration=2:every=3")]
        var fabric = try FabricSimulator(configuration)
        _ = try run(&fabric, seconds: 8)
        #expect(fabric.faultTruth().map(\.seconds) == [1..<3, 4..<6, 7..<8])
    }

    @Test(arguments: [
        "", "fire", "errors:", "errors:start=-1", "errors:percent=nan", "pfc:percent=1", "pfc:every=9",
        "pfc:duration=0",
    ])
    func rejectsInvalidFaults(text: String) {
        #expect(throws: SimulatedFaultError.self) { try SimulatedFault(text) }
    }

    @Test func allFaultsFitIntoTheSmallestFabric() throws {
        var configuration = FabricConfiguration()
        (configuration.leaves, configuration.hostsPerLeaf, configuration.hasRoCE) = (2, 1, true)
        configuration.faults = try SimulatedFault.Kind.allCases.map {
            try SimulatedFault("\($0.rawValue):start=1:duration=2")
        }
        #expect(try !run(configuration, seconds: 4).isEmpty)
        configuration.leaves = 1
        #expect(throws: FabricConfigurationError.self) { try FabricSimulator(configuration) }
    }
}
