// What tenant filters need to know about ports and cannot read from a single datagram: their names, and which are ends
// of links.

internal import AgentRecords
package import Bytes
internal import QueryScope
package import ShardEngine
package import Wire

package struct TenantPort: Hashable, Sendable {
    package let agent: IPAddress
    package let ifIndex: UInt32
    package let name: String?
    package let isCore: Bool
}

package struct TenantPortQuery: GatheredQuery {
    /// Agents whose named ports are returned, once for each name.
    private let namedAgents: [IPAddress]
    private let includesCorePorts: Bool

    package init(namedAgents: [IPAddress], includesCorePorts: Bool) {
        (self.namedAgents, self.includesCorePorts) = (namedAgents, includesCorePorts)
    }

    package static let number: UInt8 = 60

    package func answer(of shards: [Shard], at instant: Instant) -> [TenantPort] {
        let named = Set(namedAgents)
        return shards.views(of: .all, at: instant).flatMap { view -> [TenantPort] in
            let needsNames = named.contains(view.agent.address)
            let needsCore = includesCorePorts && view.nodeName != nil
            guard needsNames || needsCore else { return [] }
            return view.agent.sources.indices.flatMap { source -> [TenantPort] in
                guard let ifIndex = view.ifIndex(ofSource: source) else { return [] }
                let name = needsNames ? view.interfaceName(ofSource: source) : nil
                let isCore = needsCore && view.portClass(source) == .core
                var names: [String?] = name != nil || isCore ? [name] : []
                if needsNames, let assigned = view.assignedName(ofSource: source) { names.append(assigned) }
                return names.map { TenantPort(agent: view.agent.address, ifIndex: ifIndex, name: $0, isCore: isCore) }
            }
        }
    }

    package func sorted(_ answer: [TenantPort]) -> [TenantPort] {
        answer.ordered { ($0.agent, $0.ifIndex) < ($1.agent, $1.ifIndex) }
    }
}

extension TenantPortQuery: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(namedAgents)
        writer.write(includesCorePorts)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(namedAgents: try reader.value(), includesCorePorts: try reader.value())
    }
}

extension TenantPort: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agent)
        writer.write(ifIndex)
        writer.write(name)
        writer.write(isCore)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            agent: try reader.value(), ifIndex: try reader.value(), name: try reader.value(), isCore: try reader.value()
        )
    }
}
