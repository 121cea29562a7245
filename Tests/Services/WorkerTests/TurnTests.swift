// Queries run in turns: their results do not depend on the slices, and other work goes on between them.

import Bytes
import DatagramBuilding
import Membership
import Queries
import QueryDistribution
import QueryScope
import SFlow
import ShardEngine
import Testing

@testable import Worker

@Suite struct TurnTests {
    private static let now: Int64 = 1_700_000_000_000_000_000
    private let instant = Instant(nanoseconds: now)

    private func polls(of agents: some Sequence<UInt32>) -> [Arrival] {
        agents.map { number in
            let sample = Framed.counters(1, DataSource(classNumber: 0, index: 1), [.interface(1, speed: 1)])
            let datagram = Datagram(agent: IPAddress(v4: number), sequence: 1, uptime: 1_000, [sample])
            return Arrival(datagram: datagram, bytes: datagram.bytes, time: Self.now)
        }
    }

    @Test(arguments: [1, 3, 64]) func eachAgentAndShardCountsOnce(shards: Int) async throws {
        let process = Process(executors: 1, shards: shards)
        defer { process.stop() }
        process.feed(polls(of: 1...1_500))

        let books = try await process.coordinator.gather(ShardStatisticsQuery(), at: instant)
        #expect(books.agentCount == 1_500 && books.counters.datagrams == 1_500)
        let fabric = try await process.coordinator.gather(FabricQuery(allPorts: false), at: instant)
        #expect(fabric.shardCount == shards && fabric.devices.count == 1_500)
        #expect(try await process.metrics("sum:ifspeed", at: Self.now).first?.tally.count == 1_500)
        for columns in ["ifspeed", "sort:ifspeed"] {
            #expect(
                try await process.table(columns, at: Self.now).map(\.place.agent)
                    == (1...1_500).map(IPAddress.init(v4:)))
        }
        for step: UInt32.Stride in [700, 50, 2] {
            let listed = stride(from: UInt32(1), through: 1_500, by: step).map(IPAddress.init(v4:))
            let query = AgentQuery(agents: .listed(addresses: Set(listed), names: []))
            #expect(try await process.coordinator.gather(query, at: instant).map(\.address) == listed)
        }
    }

    @Test func agentsMayArriveBetweenSlices() async {
        let process = Process(executors: 1, shards: 2)
        defer { process.stop() }
        let known = Array(stride(from: UInt32(2), through: 200, by: 2))
        process.feed(polls(of: known))
        var slices = ShardSlices()
        var seen: [IPAddress] = []
        for newcomer in stride(from: UInt32(1), to: 200, by: 2) where !slices.isDone {
            let step = await process.pool.executors[0].run { [slices, instant] shards in
                var slices = slices
                var agents: [IPAddress] = []
                slices.withNext(agentsMax: 7, of: shards) { slice, _ in
                    agents = slice.views(of: .all, at: instant).map(\.agent.address)
                }
                return (slices: slices, agents: agents)
            }
            slices = step.slices
            seen += step.agents
            process.feed(polls(of: [newcomer]))
        }
        #expect(Set(seen).count == seen.count)
        #expect(Set(seen).isSuperset(of: known.map(IPAddress.init(v4:))))
    }

    @Test func endlessQueriesDelayNothingAndEndWhenCancelled() async throws {
        let process = Process(executors: 1, shards: 1)
        defer { process.stop() }
        let host = process.pool.host(for: ShardSet([0]))
        let endless = (0..<4).map { _ in
            Task {
                try await host.run(from: [0], on: host.executors) { _, _, turn in
                    while !turn.isOver {}
                    return false
                }
            }
        }
        for count: UInt32 in 1...5 {
            process.feed(polls(of: [count]))
            #expect(try await process.table("ifspeed", at: Self.now).count == Int(count))
        }
        for task in endless {
            task.cancel()
            await #expect(throws: CancellationError.self) { try await task.value }
        }
    }
}
