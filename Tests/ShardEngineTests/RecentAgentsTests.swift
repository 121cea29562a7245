// An agent that the cache misses gets no prefetching.

import Bytes
import SeededRandom
import Testing

@testable import ShardEngine

@Suite struct RecentAgentsTests {
    @Test(arguments: [500, 10_000]) func holdsNearlyAllAgents(count: Int) {
        var random = SeededGenerator(seed: 1), recent = RecentAgents()
        let addresses = Set((0..<count).map { _ in UInt32(truncatingIfNeeded: random.next()) })
        let agents = addresses.sorted().map { Agent(address: IPAddress(v4: $0), arrival: 1) }
        for agent in agents { recent.note(agent, of: count) }
        let found = agents.map { recent.find($0.address)?.object }
        #expect(agents.indices.allSatisfy { found[$0] == nil || found[$0] === agents[$0] })
        #expect(found.count { $0 == nil } <= count / 100)
        recent.forget()
        let stale = agents.compactMap { recent.find($0.address) }
        #expect(stale.isEmpty)
    }
}
