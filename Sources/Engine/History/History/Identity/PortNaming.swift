// Names the ports of a result. A source does not learn of a renaming after it has given up the shard, so it does not
// matter which sources have the polls: the shard's owner has the present name, and the dated facts have the others.

internal import AgentCoverage
internal import Bytes
internal import Labels

package struct PortNaming {
    private typealias Query = (source: any HistorySource, request: PortNamesRequest)

    private let plan: ScanPlan
    private var facts: [IPAddress: [UInt32: Dated<[String]>]] = [:]

    /// The leader can take this long to notice a renaming.
    private static let factDelayMax: Int64 = 600 * second

    package init(_ plan: ScanPlan) { self.plan = plan }

    /// - Parameter ports: with their current addresses and ifIndexes.
    package mutating func latestNames(of ports: Set<PortID>) async throws -> [PortID: PortName] {
        var names: [PortID: PortName] = try await Self.gather(queriesOfOwners(about: ports)).compactMapValues(\.first)
        // An owner does not know an agent or a port that had gone before it got the shard.
        let unknown: [PortID] = ports.filter { names[$0]?.own == nil }
        guard !unknown.isEmpty else { return names }
        let queries: [Query] = plan.parts.map {
            ($0.source, PortNamesRequest(ports: unknown, identities: $0.selection.identities))
        }
        for (port, recorded) in try await Self.gather(queries) { names[port] = latest(of: recorded, for: port) }
        return names
    }

    /// The name that a port had until a time; nil unless the facts show that it has been replaced since.
    /// - Parameter recorded: the address and the ifIndex of that time.
    package mutating func formerName(of recorded: PortID, until end: Int64, latest: String?, now: Int64) -> String? {
        guard end <= now - Self.factDelayMax, let timeline = timeline(of: recorded) else { return nil }
        let names: [String] = timeline[end - IdentityHistory.timeResolution]
        guard names != timeline.last, !names.contains(where: { $0 == latest }) else { return nil }
        return names.first
    }

    private mutating func latest(of recorded: [PortName], for port: PortID) -> PortName? {
        let named: [PortName] = recorded.filter { $0.own != nil }.ordered { $0.own ?? "" < $1.own ?? "" }
        guard var name = named.first else { return recorded.first }
        let known: [String] = timeline(of: port)?.last ?? []
        if let confirmed = named.first(where: { known.contains($0.own ?? "") }) { return confirmed }
        name.own = known.first ?? name.own
        return name
    }

    private mutating func timeline(of port: PortID) -> Dated<[String]>? {
        if facts[port.agent] == nil { facts[port.agent] = plan.context.facts?.portNames(of: port.agent) }
        return facts[port.agent]?[port.ifIndex]
    }

    private func queriesOfOwners(about ports: Set<PortID>) -> [Query] {
        plan.owners.compactMap { owner in
            let owned: [PortID] = ports.filter { owner.shards.contains(plan.shard(of: $0.agent)) }
            return owned.isEmpty ? nil : (owner.source, PortNamesRequest(ports: owned, identities: owner.identities))
        }
    }

    private static func gather(_ queries: [Query]) async throws -> [PortID: [PortName]] {
        try await withThrowingTaskGroup(of: (ports: [PortID], names: [PortName]).self) { group in
            for (source, request) in queries {
                group.addTask { (request.ports, try await source.respond(to: request)) }
            }
            var all: [PortID: [PortName]] = [:]
            for try await (ports, names) in group {
                guard names.count == ports.count else { throw HistoryError.invalidResponse }
                for (port, name) in zip(ports, names) { all[port, default: []].append(name) }
            }
            return all
        }
    }
}
