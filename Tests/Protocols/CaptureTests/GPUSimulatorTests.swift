// Checks the datagrams of the simulated GPU fabric against its ground truth.

import Bytes
import Simulator
import Testing

/// One ring on two rails, with a step of 0.5 s.
private struct GPURun {
    var simulator: GPUSimulator
    var payloads: [[UInt8]] = []
    var packets: [WalkedSample] = []
    /// The last counters, by agent and ifIndex.
    var counters: [IPAddress: [Int: WalkedSample]] = [:]

    init(fault: String? = nil, samplingRate: Int = 4_000_000, reversesPFC: Bool = false) throws {
        var configuration = GPUConfiguration()
        (configuration.rails, configuration.hostsPerLeaf, configuration.pollingIntervalSeconds) = (2, 3, 1)
        (configuration.samplingRate, configuration.reversesPFC) = (samplingRate, reversesPFC)
        configuration.jobs = [try GPUJobPlan("ring:step=0.5:end=8")]
        if let fault { configuration.faults = [try GPUFault(fault + ":start=0")] }
        simulator = try GPUSimulator(configuration, epochNanoseconds: 0)
        for _ in 0..<110 {
            simulator.nextTick()
            for datagram in simulator.datagrams {
                let bytes = try simulator.withPayload(of: datagram) { span in
                    try (0..<span.byteCount).map { try span.uint8(at: $0) }
                }
                payloads.append(bytes)
                for sample in try WalkedDatagram(bytes).samples where sample.sourceClass == 0 {
                    if sample.isFlow {
                        packets.append(sample)
                    } else {
                        counters[datagram.agent, default: [:]][sample.sourceIndex] = sample
                    }
                }
            }
        }
    }

    func record(_ tag: Int, of port: PortTruth) throws -> WalkedRecord {
        try #require(counters[port.agent]?[Int(port.ifIndex)]?.record(tag))
    }
}

@Suite struct SimulatedGPUFabric {
    @Test func samplesAndCountersAgreeWithTheTruth() throws {
        let run = try GPURun(samplingRate: 200_000)
        let job = run.simulator.jobTruth()[0]
        let bits = (job.bitsPerSecond + job.storageBitsPerSecond) * Double(job.seconds.count)
        // The IP header begins at byte 30 of the record.
        let headers = run.packets.compactMap { $0.record(1) }
        let first = headers.filter { $0.body[38] == 64 }
        #expect(abs(Double(first.reduce(0) { $0 + $1.u32(4) }) * 8 * 200_000 / bits - 1) < 0.1)
        #expect(Set(headers.filter { $0.body[31] & 3 == 3 }.map { $0.body[38] }) == [62, 63])
        for ports in run.counters.values {
            let records = ports.values.compactMap { $0.record(1) }
            #expect(records.reduce(0) { $0 + $1.u64(24) } == records.reduce(0) { $0 + $1.u64(56) })
        }
    }

    @Test func isDeterministic() throws { #expect(try GPURun(fault: "pfc").payloads == GPURun(fault: "pfc").payloads) }

    @Test(arguments: GPUFault.Kind.allCases)
    func faultsChangeTheStepAndShowAtTheirPort(kind: GPUFault.Kind) throws {
        let run = try GPURun(fault: kind.rawValue)
        let fault = run.simulator.faultTruth()[0]
        let speed = try run.simulator.jobTruth()[0].bitsPerSecond / GPURun().simulator.jobTruth()[0].bitsPerSecond
        #expect(abs(speed - 0.5 / (fault.stepSeconds ?? .infinity)) < 0.08)
        #expect(fault.ports.isEmpty == (kind == .straggler || kind == .hang))
        guard let port = fault.ports.first else { return }
        #expect(try (run.record(1, of: port).u32(20) == 1) == (kind == .linkDown))
        #expect(try (run.record(2, of: port).u32(4) > 0) == (kind == .errors))
        #expect(try (run.record(11, of: port).u32(4) > 0) == (kind == .pfc))
    }

    @Test func pausesSpreadAndCanBeReversed() throws {
        let run = try GPURun(fault: "pfc", reversesPFC: true)
        let ports = run.simulator.faultTruth()[0].ports
        let origin = try run.record(11, of: ports[0])
        #expect(origin.u32(0) > 0 && origin.u32(4) == 0 && origin.u32(8) == 0xFFFF_FFFF)
        #expect(try Set(ports.filter { try run.record(11, of: $0).u32(4) > 0 }.map(\.node)).count == 3)
    }

    @Test(arguments: ["", "tree", "ring:", "ring:step=0", "ring:step=nan", "ring:end=1e99", "ring:next=2"])
    func invalidJobsAreRejected(text: String) { #expect(throws: SimulatedFaultError.self) { try GPUJobPlan(text) } }
}
