// The census has the totals of all agents, and lists the same few with any number of shards.

import Bytes
import Queries
import ShardEngine
import Testing
import Wire

@Suite struct AgentCensusTests {
    /// Agent N loses N datagrams, and the first one is silent.
    @Test(arguments: [1, 7]) func onlyNotableAgentsAreListed(shardCount: Int) throws {
        let fabric = Fabric(shards: shardCount)
        for agent: UInt32 in 1...150 {
            let age: Int64 = agent == 1 ? 30 : 0
            fabric.gauge(agent, "source", "metric", 1, sequence: 1, age: age + 1)
            fabric.gauge(agent, "source", "metric", 1, sequence: agent + 2, age: age)
        }
        let query = AgentCensusQuery(listing: .init(silentSince: Fabric.now - 20_000_000_000, restartsMin: 3))
        let parts = try fabric.shards.map {
            try AgentCensus(wireBytes: query.answer(of: [$0], at: Fabric.instant).wireBytes)
        }
        let census = query.merge(parts)
        #expect([census.totals.agents, census.totals.withLoss, census.totals.received] == [150, 150, 300])
        #expect(census.totals.lost == 11_325)
        #expect(census.notable.map(\.address) == ([1] + Array(51...150)).map { IPAddress(v4: $0) })
    }
}
