// Learns the `TrafficTraits` of an interval from a small share of its samples.

internal import Bytes
internal import FlowLanguage
internal import History
internal import Monitors
internal import QueryScope

extension TrafficService {
    private static let isTunnel = "or:ipsource.tunnel:ip6source.tunnel!=null|or:vxlanvni:genevevni:greprotocol!=null"
    private static let endpointsMax = 10_000
    /// A host's tunnel counts at one of about five ports that sample it, and a switch's at none.
    private static let hostShareMin = 0.05
    /// With so many samples, a host is seldom missed at its own port.
    private static let conclusiveTunnelSamples = 20
    /// The deliveries that are examined. Their addresses must fit into a filter.
    private static let deliveriesMax = 500
    /// Fewer peers may be chance.
    private static let clientPortsMin = 5.0
    private static let highServicesMax = 256

    /// Those that the definitions read; nil if they read none, or if a node cannot apply them.
    func traits(for definitions: [FlowDefinition], in interval: Range<Int64>) async throws -> TrafficTraits? {
        let inputs = definitions.reduce(into: DefinitionInputs()) { $0.formUnion($1.inputs) }
        guard !inputs.isDisjoint(with: [.switchEndpoints, .highServicePorts]) else { return nil }
        guard let counting, await history.allNodesSupport(EndKey.protocolVersion) else { return nil }
        // Gaps at other agents are not those of the request.
        return try await Completeness.$current.withValue(nil) {
            var traits = TrafficTraits()
            if inputs.contains(.switchEndpoints) {
                traits.switchEndpoints = try await counting.switchEndpoints.value(for: interval) {
                    try await switchEndpoints(in: interval)
                }
                traits.knowsSwitchEndpoints = true
            }
            if inputs.contains(.highServicePorts) {
                traits.highServicePorts = try await counting.highServicePorts.value(for: interval) {
                    try await highServicePorts(in: interval)
                }
            }
            return traits
        }
    }

    /// A host's tunnel exists where its packets enter the network, and a switch's only later.
    private func switchEndpoints(in interval: Range<Int64>) async throws -> [String] {
        var query = probe(["sourceaddress"], where: Self.isTunnel, count: Self.endpointsMax, in: interval)
        let sampled = try await history.flows(query).flows
        guard !sampled.isEmpty else { return [] }
        query.mode = .dedup
        let counted = try await history.flows(withCountingRules(query)).flows
        let countedPackets = Dictionary(counted.map { ($0.key, $0.total) }, uniquingKeysWith: +)
        let hasHostTunnels = sampled.contains {
            $0.samples >= Self.conclusiveTunnelSamples && countedPackets[$0.key] ?? 0 >= Self.hostShareMin * $0.total
        }
        let senders = sampled.filter { flow in
            let isConclusive = !hasHostTunnels || flow.samples >= Self.conclusiveTunnelSamples
            return isConclusive && countedPackets[flow.key] ?? 0 < Self.hostShareMin * flow.total
        }
        let receivers = counted.isEmpty ? [] : try await decapsulatingSwitches(in: interval)
        return Set(senders.map(\.key) + receivers).ordered()
    }

    /// The ends of tunnels that begin outside the sampled network. Such a switch sends nothing itself, but the hosts to
    /// which it delivers send without a tunnel.
    private func decapsulatingSwitches(in interval: Range<Int64>) async throws -> [String] {
        let keys = ["destinationaddress", "guestdestinationaddress"]
        let largest = try await history.flows(probe(keys, where: nil, count: Self.deliveriesMax, in: interval)).flows
        let deliveries = largest.map { $0.key.split(separator: ",").map(String.init) }.filter { $0.count == keys.count }
        guard !deliveries.isEmpty else { return [] }
        let addresses = Set(deliveries.joined()).ordered()
        let filter = "sourceaddress=\(addresses.joined(separator: ","))"
        let query = probe(["sourceaddress"], where: filter, count: addresses.count, in: interval)
        let senders = Set(try await history.flows(query).flows.map(\.key))
        return deliveries.filter { !senders.contains($0[0]) && senders.contains($0[1]) }.map { $0[0] }
    }

    /// The destination ports in the ephemeral range to which many such ports send.
    private func highServicePorts(in interval: Range<Int64>) async throws -> [UInt16] {
        let (source, destination) = ("sourceport.inner", "destinationport.inner")
        let filter = [destination, source].map { "range:\($0):\(SummaryInputs.ephemeralPortMin)=true" }
        var query = probe(
            [destination], where: filter.joined(separator: "&"), count: Self.highServicesMax, in: interval)
        query.definition.value = "count:\(source)"
        let ranked = try await history.flows(query).flows.enumerated()
        // A client's port can have a peer for each service that ranks above it.
        let services = ranked.prefix { $0.element.total >= Self.clientPortsMin + Double($0.offset) }
        return services.compactMap { UInt16($0.element.key) }.ordered()
    }

    private func probe(_ keys: [String], where filter: String?, count: Int, in interval: Range<Int64>)
        -> HistoryFlowsQuery
    {
        let definition = FlowDefinition(keys: keys, value: "frames", filter: filter)
        var query = HistoryFlowsQuery(definition, agents: .all, interval: interval)
        query.mode = .sum
        query.count = count
        query.needsOther = false
        query.isProbe = true
        return query
    }
}
