// An agent that the cache misses gets no prefetching.

import Bytes
import DatagramBuilding
import SeededRandom
import Testing

@testable import ShardEngine

@Suite struct RecentAgentsTests {
    @Test(arguments: [500, 10_000]) func holdsNearlyAllAgents(count: Int) {
        var random = SeededGenerator(seed: 1)
        var recent = RecentAgents()
        let addresses = Set((0..<count).map { _ in UInt32(truncatingIfNeeded: random.next()) })
        let agents = addresses.sorted().map { Agent(address: IPAddress(v4: $0), arrival: 1) }
        for agent in agents { recent.note(agent, of: count) }
        let found = agents.map { recent.find($0.address).agent?.object }
        #expect(agents.indices.allSatisfy { found[$0] == nil || found[$0] === agents[$0] })
        #expect(found.count { $0 == nil } <= count / 100)
        recent.forget()
        let stale = agents.compactMap { recent.find($0.address).agent }
        #expect(stale.isEmpty)
    }

    @Test(arguments: [128, 500, 2_048] as [UInt32]) func holdsThemWhileAgentsAreAdded(count: UInt32) {
        let shard = Shard()
        let addresses = (1...count).map { IPAddress(v4: 0x0A00_0000 + $0) }
        send(addresses, to: shard, sequence: 1, at: second)
        send(addresses + [IPAddress(v4: 1)], to: shard, sequence: 2, at: 2 * second)
        let missing = addresses.count { shard.recentAgents.find($0).agent == nil }
        #expect(missing <= count / 100)
    }

    @Test func dropsAnAgentThatIsReplaced() {
        let shard = Shard()
        let address = IPAddress(v4: 1)
        send([address], to: shard, sequence: 1, at: second)
        let expired = shard.agents[address]
        send([address], to: shard, sequence: 2, at: 86_400 * second)
        let cached = shard.recentAgents.find(address).agent?.object
        #expect(cached !== expired)
        #expect(cached === shard.agents[address])
    }

    /// Both datagrams are read ahead before the first one replaces their agent.
    @Test func aDatagramThatWasReadAheadGoesToTheNewAgent() {
        let shard = Shard()
        let address = IPAddress(v4: 1)
        send([address], to: shard, sequence: 1, at: second)
        let expired = shard.agents[address]
        let datagrams = [2, 3].map {
            Datagram(agent: address, sequence: $0, uptime: 1_000 * $0, [.packet($0, from: 1)])
        }
        shard.ingest(datagrams.map { MixedStream.Arrival(bytes: $0.bytes, time: 86_400 * second) })
        #expect(expired?.statistics.datagrams == 1)
        #expect(shard.agents[address]?.statistics.datagrams == 2)
    }

    private func send(_ agents: [IPAddress], to shard: Shard, sequence: UInt32, at time: Int64) {
        let datagrams = agents.map {
            Datagram(agent: $0, sequence: sequence, uptime: 1_000 * sequence, [.packet(sequence, from: 1)])
        }
        shard.ingest(datagrams.map { MixedStream.Arrival(bytes: $0.bytes, time: time) })
    }
}
