// Ports and hosts are the same, however agents are distributed over shards, and shards over threads.

import Bytes
import DatagramBuilding
import Definitions
import FlowLanguage
import JSON
import NetworkTopology
import Queries
import QueryDistribution
import QueryScope
import SeededRandom
import SFlow
import ShardEngine
import Testing
import Worker

@Suite struct SameTopology {
    /// Twenty agents with three ports each; the first port of all but the last agent is the end of a link.
    static func topology() throws -> Topology {
        let nodes = (1...20).map { #""n\#($0)":{"agent":"172.16.0.\#($0)","ports":{"p1":{"ifindex":"1"}}}"# }
        let links = (1...19).map { #""l\#($0)":{"node1":"n\#($0)","port1":"p1","node2":"n\#($0 + 1)","port2":"p2"}"# }
        let text = #"{"nodes":{\#(nodes.joined(separator: ","))},"links":{\#(links.joined(separator: ","))}}"#
        return try Topology(json: try RelaxedJSON.parse(Array(text.utf8), sizeMax: 1 << 20))
    }

    private func arrivals(_ random: inout SeededGenerator, _ sequences: inout [UInt32: UInt32], from start: Int64) -> [Arrival] {
        (0..<600).map { step in
            let agent = UInt32.random(in: 1...22, using: &random)
            sequences[agent, default: 0] += 1
            let number = sequences[agent] ?? 0
            let port = DataSource(classNumber: 0, index: .random(in: 1...3, using: &random))
            // The same hosts appear at many places, and many hosts share an address, which leads to ties.
            let address = IPAddress(v4: 0x0A00_0000 + .random(in: 0...9, using: &random))
            let host = Framed.fromHost(
                number, port, mac: .random(in: 1...40, using: &random), vlan: random.chance(2) ? nil : .random(in: 1...3, using: &random),
                address: random.chance(3) ? nil : address, isEgress: random.chance(6))
            let samples =
                random.chance(5) ? [.counters(number, port, [.interface(port.index), .portName("p\(port.index)")]), host] : [host]
            let datagram = Datagram(agent: IPAddress(v4: 0xAC10_0000 + agent), sequence: number, uptime: 1_000 &* number, samples)
            return Arrival(datagram: datagram, bytes: datagram.bytes, time: start + Int64(step) * 100_000_000)
        }
    }

    private func answers(_ process: Process, at now: Int64) async throws -> [String] {
        let instant = Instant(nanoseconds: now)
        var lines: [String] = []
        for selector in [AgentSelector.all, .edge, .core, AgentSelector(listing: ["n3", "172.16.0.4"])] {
            for port in try await process.coordinator.gather(PortQuery(agents: selector), at: instant) { lines.append("\(port)") }
            for hostsMax in [7, 10_000] {
                let query = HostQuery(agents: selector, ifIndex: hostsMax == 7 ? 3 : nil, hostsMax: hostsMax)
                for location in try await process.coordinator.gather(query, at: instant) { lines.append("\(location)") }
            }
        }
        for address in [HostAddress.mac(MACAddress(7)), .ip(IPAddress(v4: 0x0A00_0003))] {
            let query = HostQuery(agents: .topology, address: address, hostsMax: 1_000)
            for location in try await process.coordinator.gather(query, at: instant) { lines.append("\(location)") }
        }
        return lines
    }

    @Test(arguments: seeds(3)) func overAnySplit(seed: UInt64) async throws {
        let layouts: [(executors: Int, shards: Int)] = [(1, 1), (1, 2), (3, 7)]
        let processes = layouts.map { Process(executors: $0.executors, shards: $0.shards) }
        defer { for process in processes { process.stop() } }
        for process in processes { await process.pool.setTopology(try SameTopology.topology()) }
        var random = SeededGenerator(seed: seed)
        var sequences: [UInt32: UInt32] = [:]
        var now: Int64 = 1_700_000_000_000_000_000
        for pause: Int64 in [0, 10, 200, 400, 1_000] {
            now += pause * 1_000_000_000
            let arrivals = arrivals(&random, &sequences, from: now)
            now = arrivals.last?.time ?? now
            var found: [[String]] = []
            for process in processes {
                process.feed(arrivals)
                await process.pool.drain()
                found.append(try await answers(process, at: now))
            }
            #expect(found[0].count > 100, "seed \(seed)")
            for (other, layout) in zip(found, layouts).dropFirst() where other != found[0] {
                let difference = zip(found[0], other).first { $0 != $1 }
                Issue.record("seed \(seed), \(layout): \(difference?.0 ?? "\(found[0].count)") but \(difference?.1 ?? "\(other.count)")")
            }
        }
    }

    /// Flows can be queried for one side of the fabric like metrics; flows that are counted for whole agents belong to neither
    /// side.
    @Test func flowsOfASide() async throws {
        let process = Process(executors: 2, shards: 7)
        defer { process.stop() }
        await process.pool.setTopology(try SameTopology.topology())
        let definitions = try [("all", nil), ("whole", "AGENT")].map { name, aggMode in
            let definition = FlowDefinition(keys: [], value: "frames", t: 100, aggMode: aggMode)
            return ActiveFlow(name: name, compiled: try CompiledFlow(definition, environment: FlowEnvironment(seed: 1)))
        }
        await process.pool.setFlows(definitions)
        var random = SeededGenerator(seed: 5)
        var sequences: [UInt32: UInt32] = [:]
        let arrivals = arrivals(&random, &sequences, from: 1_700_000_000_000_000_000)
        process.feed(arrivals)
        await process.pool.drain()
        let instant = Instant(nanoseconds: arrivals.last?.time ?? 0)

        func places(_ flow: String, _ agents: AgentSelector, _ mode: ActiveFlowsQuery.Mode = .sum) async throws -> Int {
            let query = ActiveFlowsQuery(agents: agents, flow: flow, mode: mode)
            let found = try await process.coordinator.activeFlows(query, at: instant)?.flows.first?.tally.count ?? 0
            let seen =
                try await process.coordinator.gather(
                    FlowLocationQuery(agents: agents, flow: flow, keyText: ""), at: instant)?.count ?? 0
            if mode == .sum { #expect(found == seen, "\(flow) \(agents)") }
            return found
        }
        let (core, edge) = (try await places("all", .core), try await places("all", .edge))
        #expect(core >= 19 && edge >= 20)
        #expect(try await places("all", .topology) == core + edge)
        #expect(try await places("all", .topology, .core) == core)
        #expect(try await places("all", .all, .edge) == edge)
        // Two agents are not in the topology.
        #expect(try await places("whole", .all) == 22)
        #expect(try await places("whole", .edge) == 0)
        #expect(try await places("whole", .all, .edge) == 0)
    }
}
