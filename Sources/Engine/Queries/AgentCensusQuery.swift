// The totals of all agents, and the statistics of only those that may have a problem.

internal import Bytes
internal import QueryScope
internal import SFlow
package import ShardEngine
package import Wire

package struct AgentCensus: Sendable {
    package struct Totals: Sendable {
        package var agents: UInt64 = 0, withFlowSamples: UInt64 = 0, withCounters: UInt64 = 0, withLoss: UInt64 = 0
        package var dataSources: UInt64 = 0
        /// Unit: datagrams.
        package var received: UInt64 = 0, lost: UInt64 = 0, receivedWithLoss: UInt64 = 0

        fileprivate static var members: [WritableKeyPath<Totals, UInt64>] {
            [
                \.agents, \.withFlowSamples, \.withCounters, \.withLoss, \.dataSources, \.received, \.lost,
                \.receivedWithLoss,
            ]
        }

        package init(of summaries: [AgentSummary]) {
            for agent in summaries {
                agents += 1
                if agent.flow.samples > 0 { withFlowSamples += 1 }
                if agent.counter.samples > 0 { withCounters += 1 }
                dataSources &+= UInt64(clamping: max(agent.flow.dataSources, agent.counter.dataSources))
                received &+= agent.statistics.datagrams
                guard agent.statistics.lost > 0 else { continue }
                withLoss += 1
                lost &+= agent.statistics.lost
                receivedWithLoss &+= agent.statistics.datagrams
            }
        }
    }

    package let totals: Totals
    /// Ordered by address.
    package let notable: [AgentSummary]
}

package struct AgentCensusQuery: GatheredQuery {
    /// Agents with duplicates, dropped samples or decoding errors are notable too, and those with the most loss.
    package struct Criteria: Hashable, Sendable {
        /// Unit: nanoseconds since the Unix epoch.
        fileprivate let silentSince: Int64
        fileprivate let restartsMin: UInt64

        package init(silentSince: Int64, restartsMin: UInt64) {
            self.silentSince = silentSince
            self.restartsMin = restartsMin
        }
    }

    private let criteria: Criteria?

    /// In a large network, nearly every agent has lost a datagram at some time.
    private static let agentsWithLossMax = 100

    /// - Parameter criteria: nil for only the totals.
    package init(listing criteria: Criteria?) { self.criteria = criteria }

    package static let number: UInt8 = 75

    package func answer(of shards: [Shard], at instant: Instant) -> AgentCensus {
        let agents: [AgentSummary] = AgentQuery(agents: .all).answer(of: shards, at: instant)
        return AgentCensus(totals: AgentCensus.Totals(of: agents), notable: notable(among: agents))
    }

    package func merge(_ answers: [AgentCensus]) -> AgentCensus {
        var totals = AgentCensus.Totals(of: [])
        for member in AgentCensus.Totals.members {
            totals[keyPath: member] = answers.reduce(0) { $0 &+ $1.totals[keyPath: member] }
        }
        return AgentCensus(totals: totals, notable: notable(among: answers.flatMap(\.notable)))
    }

    private func notable(among agents: [AgentSummary]) -> [AgentSummary] {
        guard let criteria else { return [] }
        let ranks = agents.map { (UInt64.max - $0.statistics.lost, $0.address) }
        let withLoss = agents.indices.filter { agents[$0].statistics.lost > 0 }.ordered { ranks[$0] < ranks[$1] }
        let worst = Set(withLoss.prefix(Self.agentsWithLossMax))
        let listed = agents.indices.filter { worst.contains($0) || agents[$0].meets(criteria) }
        return AgentQuery(agents: .all).sorted(listed.map { agents[$0] })
    }
}

extension AgentSummary {
    /// The decoding errors and exceeded limits, by their names in the API.
    package var faultCounts: [(String, UInt64)] {
        let refusals = [
            ("too_many_sources", statistics.sourcesRefused), ("too_many_structures", statistics.tablesRefused),
            ("too_many_custom_metrics", statistics.customRefused), ("too_many_hosts", statistics.hostsRefused),
            ("too_many_adapters", statistics.adaptersRefused),
        ]
        return statistics.faults.map { ($0.key.rawValue, $0.value) } + refusals.filter { $0.1 > 0 }
    }

    fileprivate func meets(_ criteria: AgentCensusQuery.Criteria) -> Bool {
        if lastArrival < criteria.silentSince || statistics.restarts >= criteria.restartsMin { return true }
        return statistics.duplicates > 0 || flow.drops > 0 || !faultCounts.isEmpty
    }
}

// MARK: Messages

extension AgentCensusQuery: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(criteria) }
    package init(from reader: inout WireReader) throws(WireError) { self.init(listing: try reader.value()) }
}

extension AgentCensusQuery.Criteria: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(signed: silentSince)
        writer.write(unsigned: restartsMin)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(silentSince: try reader.signed(), restartsMin: try reader.unsigned())
    }
}

extension AgentCensus: WireCodable {
    package func encode(into writer: inout WireWriter) {
        for member in Totals.members { writer.write(unsigned: totals[keyPath: member]) }
        writer.write(notable)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        var totals = Totals(of: [])
        for member in Totals.members { totals[keyPath: member] = try reader.unsigned() }
        self.init(totals: totals, notable: try reader.value())
    }
}
