// The traffic that belongs to the prefixes of a neighbour: how much comes from a flow definition, and to which prefix
// from the neighbour's table.

package import Bytes
internal import Definitions
package import FlowLanguage
internal import History
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import ShardEngine

package struct PrefixTraffic {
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
    package private(set) var values: [AddressPrefix: Double] = [:]
    /// Includes what belongs to none of these prefixes, and prefixes that are too small for the flow tables.
    package private(set) var total = 0.0

    /// The number of prefixes that a flow table has per data source, and that are read from the history.
    private static let liveCountMax = FlowLimits.flowCount.upperBound, countMax = DefinitionLimits.scriptRoutes

    /// - Parameters:
    ///   - announced: the prefix of the neighbor that contains another one.
    ///   - count: the number of prefixes that the caller needs.
    ///   - flow: the name of a flow definition, which is made if necessary.
    package init(
        of neighbor: String, announced: (AddressPrefix) -> AddressPrefix?, isIPv6: Bool, bySource: Bool, count: Int,
        _ reader: TrafficReader,
        _ flow: @Sendable (FlowDefinition) async throws -> String
    ) async throws {
        func measure(
            _ flow: String, _ traffic: DefinitionSet.Traffic, at instant: Instant,
            add: (AddressPrefix, FlowTally, _ factor: Double) -> Void
        ) async throws {
            for (agents, factor) in traffic.parts {
                let query = ActiveFlowsQuery(
                    agents: agents, flow: flow, maxFlows: ActiveFlowsQuery.maxFlowsMax,
                    mode: traffic.isEdge ? .edge : .sum)
                guard let answer = try await reader.queries.activeFlows(query, at: instant) else { continue }
                for flow in answer.flows {
                    if let prefix = AddressPrefix(answer.keyText(flow)), prefix.address.isIPv6 == isIPv6 {
                        add(prefix, flow.tally, factor)
                    }
                }
            }
        }
        var found: [AddressPrefix?: Throughput] = [:]
        var all = Throughput()
        for traffic in reader.definitions().traffic(of: neighbor, isIPv6: isIPv6, bySource: bySource) {
            let byPrefix = try await flow(traffic.flow)
            let total = try await flow(traffic.total)
            let instant = reader.queries.now
            var own = Throughput()
            var prefixes: [AddressPrefix: Throughput] = [:]
            // The total first: samples that arrive between the two queries then do not count as uncovered.
            try await measure(total, traffic, at: instant) { _, tally, factor in
                own.add(tally.throughput, times: factor)
            }
            try await measure(byPrefix, traffic, at: instant) { prefix, tally, factor in
                prefixes[prefix, default: Throughput()].add(tally.throughput, times: factor)
            }
            let missing = own.value - prefixes.values.reduce(0) { $0 + $1.value }
            // The history may be disabled, busy or downsampled, and then has no more to offer.
            if count > PrefixTraffic.liveCountMax, missing > 1e-9 * own.value,
                let recorded = try? await PrefixTraffic.recorded(
                    traffic, total: own, isIPv6: isIPv6, end: bySource ? .source : .destination, reader, at: instant),
                recorded.count > prefixes.count
            {
                prefixes = recorded
            }
            all.add((own.incoming, own.outgoing), times: 1)
            for (prefix, throughput) in prefixes {
                // Samples may say themselves which prefix they belong to, and that may be a part of what the neighbour
                // announces.
                found[announced(prefix), default: Throughput()].add(
                    (throughput.incoming, throughput.outgoing), times: 1)
            }
        }
        total = max(all.value, found.values.reduce(0) { $0 + $1.value })
        for (prefix, throughput) in found { if let prefix, throughput.value > 0 { values[prefix] = throughput.value } }
    }

    /// Divides the live total among the prefixes by their shares in the history. Twice the smoothing time has the same
    /// mean age as the moving average.
    private static func recorded(
        _ traffic: DefinitionSet.Traffic, total: Throughput, isIPv6: Bool, end: PacketEnd, _ reader: TrafficReader,
        at instant: Instant
    ) async throws -> [AddressPrefix: Throughput] {
        let now = instant.nanoseconds + 1
        let interval = max(0, now - Int64(2e9 * traffic.flow.t))..<now
        let isOfFamily: SampleFilter = SampleKey.addressFamily(of: end).matches(wildcard: isIPv6 ? "::*" : "0.0.0.0*")
        var prefixes: [AddressPrefix: Throughput] = [:]
        for (isIncoming, rate) in [(true, total.incoming), (false, total.outgoing)] where rate > 1e-9 * total.value {
            let filter: SampleFilter = SampleKey.direction.equals(isIncoming ? .ingress : .egress).and(isOfFamily)
            var totals: [AddressPrefix: Double] = [:]
            var sum = 0.0
            for (agents, factor) in traffic.parts {
                var query = GroupedQuery(
                    by: Grouping<AddressPrefix>(.routePrefix(of: end)),
                    counting: FlowValue(written: traffic.flow.value),
                    where: filter, at: agents, in: interval)
                query.mode = traffic.isEdge ? .edge : .sum
                query.countMax = countMax
                query.count = countMax
                let result = try await reader.withCurrentFacts.history.flows(query)
                sum += factor * result.flows.reduce(result.other?.total ?? 0) { $0 + $1.total }
                for (prefix, flow) in query.rows(in: result) { totals[prefix, default: 0] += factor * flow.total }
            }
            for (prefix, amount) in totals where amount > 0 && sum > 0 {
                prefixes[prefix, default: Throughput()].add(isIncoming ? (rate, 0) : (0, rate), times: amount / sum)
            }
        }
        return prefixes
    }
}

extension DefinitionSet.Traffic {
    /// The agents whose traffic is added, and those whose traffic is subtracted from it.
    fileprivate var parts: [(agents: AgentSelector, factor: Double)] {
        [(agents.isEmpty ? .all : .listed(addresses: agents, names: []), 1)]
            + (others.isEmpty ? [] : [(.listed(addresses: others, names: []), -1)])
    }
}
