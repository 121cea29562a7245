// The traffic that belongs to the prefixes of a neighbour: how much comes from a flow definition, and to which prefix from the neighbour's table.

internal import BGP
internal import Bytes
internal import Definitions
internal import FlowLanguage
internal import Queries
internal import QueryDistribution
internal import ShardEngine

struct PrefixTraffic {
    /// Traffic that came in at agents, and that went out.
    private struct Throughput {
        var incoming = 0.0, outgoing = 0.0

        mutating func add(_ other: (incoming: Double, outgoing: Double), times factor: Double) {
            incoming += factor * other.incoming
            outgoing += factor * other.outgoing
        }

        /// Agents that sample both ways see each packet twice, others once.
        var value: Double { max(0, incoming, outgoing) }
    }

    /// By announced prefix.
    private(set) var values: [AddressPrefix: Double] = [:]
    /// Includes what belongs to none of these prefixes, and prefixes that are too small for the flow tables.
    private(set) var total = 0.0

    /// - Parameter flow: the name of a flow definition, which is made if necessary.
    init(
        of neighbor: PrefixRoutes.Neighbor, isIPv6: Bool, bySource: Bool, _ context: APIContext,
        _ flow: @Sendable (FlowDefinition) async throws -> String
    ) async throws {
        func measure(
            _ flow: String, _ traffic: DefinitionSet.Traffic, at instant: Instant, add: (AddressPrefix, FlowTally, _ factor: Double) -> Void
        ) async throws {
            var parts: [(AgentSelector, Double)] = [(traffic.agents.isEmpty ? .all : .listed(addresses: traffic.agents, names: []), 1)]
            if !traffic.others.isEmpty { parts.append((.listed(addresses: traffic.others, names: []), -1)) }
            for (agents, factor) in parts {
                let query = ActiveFlowsQuery(
                    agents: agents, flow: flow, maxFlows: ActiveFlowsQuery.maxFlowsMax, mode: traffic.isEdge ? .edge : .sum)
                guard let answer = try await context.queries.activeFlows(query, at: instant) else { continue }
                for flow in answer.flows {
                    if let prefix = AddressPrefix(answer.keyText(flow)), prefix.address.isIPv6 == isIPv6 { add(prefix, flow.tally, factor) }
                }
            }
        }
        var found: [AddressPrefix?: Throughput] = [:], all = Throughput()
        for traffic in context.definitions().traffic(of: neighbor.name, isIPv6: isIPv6, bySource: bySource) {
            let byPrefix = try await flow(traffic.flow)
            let total = try await flow(traffic.total)
            let instant = context.queries.now
            // The total first: samples that arrive between the two queries then do not count as uncovered.
            try await measure(total, traffic, at: instant) { _, tally, factor in all.add(tally.throughput, times: factor) }
            try await measure(byPrefix, traffic, at: instant) { prefix, tally, factor in
                // Samples may say themselves which prefix they belong to, and that may be a part of what the neighbour announces.
                found[neighbor.routes?.announced(around: prefix), default: Throughput()].add(tally.throughput, times: factor)
            }
        }
        total = max(all.value, found.values.reduce(0) { $0 + $1.value })
        for (prefix, throughput) in found { if let prefix, throughput.value > 0 { values[prefix] = throughput.value } }
    }
}
