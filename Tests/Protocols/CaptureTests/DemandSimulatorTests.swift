import Bytes
import Simulator
import Testing

@Suite struct SimulatedDemands {
    private static let second: Int64 = 1_000_000_000, hour = 3600 * second, day = 24 * hour
    /// 2023-11-13 at 00:00 UTC.
    private static let monday = 19_674 * day

    private struct Port: Hashable {
        let agent: IPAddress, ifIndex: Int
    }

    private struct Totals {
        var received = 0.0, sent = 0.0, sampled = 0.0
    }

    private static let acme = Port(agent: IPAddress(v4: 0x0A00_0201), ifIndex: 3)
    private static let provider = Port(agent: IPAddress(v4: 0x0A00_0201), ifIndex: 1)
    private static let link = (
        Port(agent: IPAddress(v4: 0x0A00_0201), ifIndex: 2), Port(agent: IPAddress(v4: 0x0A00_0202), ifIndex: 2)
    )

    /// The octets of each port, by its counters and by its samples.
    private func run(_ network: DemandSimulator, seconds: Int64, step: Int64 = 30) throws -> [Port: Totals] {
        var network = network
        network.configureAgents(samplingRate: 200_000, pollingIntervalSeconds: Int(seconds))
        var totals: [Port: Totals] = [:]
        for end in stride(from: step, through: seconds, by: Int(step)) {
            if end == seconds { network.configureAgents(samplingRate: 200_000, pollingIntervalSeconds: 1) }
            network.advance(to: end * Self.second)
            for datagram in network.datagrams {
                let bytes = network.withPayload(of: datagram) { $0.withUnsafeBytes { Array($0) } }
                for sample in try WalkedDatagram(bytes).samples {
                    let port = Port(agent: datagram.agent, ifIndex: sample.sourceIndex)
                    guard let record = sample.record(1) else { continue }
                    if sample.isFlow {
                        totals[port, default: Totals()].sampled += Double(sample.fields[0] * record.u32(4))
                    } else {
                        totals[port, default: Totals()].received = Double(record.u64(24))
                        totals[port, default: Totals()].sent = Double(record.u64(56))
                    }
                }
            }
        }
        return totals
    }

    private func edgeHour(from start: Int64) throws -> [Port: Totals] {
        try run(InternetEdge.simulator(epoch: start, present: Self.monday + 35 * Self.day), seconds: 3600)
    }

    @Test func countersAndSamplesAgree() throws {
        let fabric = try run(.fabric(FabricConfiguration(), epoch: Self.monday), seconds: 3600)
        let edge = try edgeHour(from: Self.monday + 10 * Self.hour)
        #expect(fabric.count == 48 && edge.count == 8)
        #expect(edge[Self.link.0]?.received == edge[Self.link.1]?.sent)
        for network in [fabric, edge] {
            // Hosts have one port, and take no samples.
            let switches = Dictionary(grouping: network, by: \.key.agent).values.filter { $0.count > 1 }
            for ports in switches.map({ $0.map(\.value) }) {
                let received = ports.reduce(0) { $0 + $1.received }
                #expect(received == ports.reduce(0) { $0 + $1.sent })
                #expect(abs(ports.reduce(0) { $0 + $1.sampled } / received - 1) < 0.15)
            }
        }
    }

    @Test func nightsAndWeekendsAreQuieter() throws {
        func volume(day: Int64, hour: Int64) throws -> Double {
            try #require(try edgeHour(from: Self.monday + day * Self.day + hour * Self.hour)[Self.acme]).received
        }
        let busiest = try volume(day: 0, hour: 10)
        #expect(abs(try volume(day: 0, hour: 2) / busiest - 0.25) < 0.03)
        for day: Int64 in 1..<7 {
            #expect(abs(try volume(day: day, hour: 10) / busiest - (day < 5 ? 1 : 0.6)) < 0.05, "day \(day)")
        }
    }

    @Test func theLinkFillsUpUntilThePresent() throws {
        let utilizations = try [0, 2, 5, 20].map { (week: Int64) in
            let totals = try edgeHour(from: Self.monday + 7 * week * Self.day + 20 * Self.hour)
            return try #require(totals[Self.link.0]).received * 8 / 3600 / 1e9
        }
        for (found, expected) in zip(utilizations, [0.44, 0.54, 0.69, 0.69]) { #expect(abs(found - expected) < 0.03) }
    }

    @Test func theAttackEndsBeforeThePresent() throws {
        func bitsPerSecond(age: Int64) throws -> Double {
            let edge = InternetEdge.simulator(epoch: Self.monday - age * Self.second, present: Self.monday)
            return try #require(try run(edge, seconds: 60, step: 1)[Self.provider]).received * 8 / 60
        }
        #expect(try bitsPerSecond(age: 670) < 2e8)
        #expect(try bitsPerSecond(age: 590) > 2e9)
        #expect(try bitsPerSecond(age: 440) > 2e9)
        #expect(try bitsPerSecond(age: 350) < 2e8)
    }
}
