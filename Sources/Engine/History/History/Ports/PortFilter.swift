// Selects among the ports of a query's agents.

internal import AgentRecords
package import Bytes
internal import Labels
internal import MetricCatalogue
package import QueryScope
package import Wire

package struct PortFilter: Equatable, Sendable {
    /// What the history knows about a port besides its counters.
    package enum Attribute: String, CaseIterable, Sendable { case iftype, ifname, ifindex, agent }

    /// Ports by their current ifIndex.
    package typealias List = [IPAddress: Set<UInt32>]

    package var attributes = RowFilter.none
    /// nil for all ports.
    package var list: List?
    /// The times at which scans of polls leave a port out, because a LAG and its members count the same packets. Ports
    /// have the agent address and the ifIndex of their time.
    package var repeated: [IPAddress: [UInt32: Intervals]] = [:]

    package static let none = PortFilter()

    var needsNames: Bool { attributes != .none }

    /// Whether the selected ports count all traffic of their agents.
    package var coversAllTraffic: Bool { attributes == .none && list == nil }

    func lists(_ port: PortID) -> Bool { list == nil || list?[port.agent]?.contains(port.ifIndex) == true }

    /// The agents that a scan has to read, of the selected ones; nil for all.
    package func agents(among selected: Set<IPAddress>?) -> Set<IPAddress>? {
        guard let list, list.count <= QueryLimits.agentsMax else { return selected }
        return selected?.intersection(list.keys) ?? Set(list.keys)
    }
}

extension PortFilter: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(attributes)
        writer.write(list?.mapValues { $0.ordered() })
        writer.write(repeated)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        attributes = try reader.value()
        list = try reader.value([IPAddress: [UInt32]]?.self)?.mapValues { Set($0) }
        repeated = try reader.value()
    }
}

extension AgentProfile {
    /// - Parameter filter: has at least one condition.
    func interfaces(matching filter: RowFilter, of agent: IPAddress, _ assigned: AssignedNames?) -> Set<UInt32> {
        let all = interfacesByType.values.joined()
        let each = filter.conditions.map { condition -> Set<UInt32> in
            func matches(_ text: String) -> Bool { condition.patterns.contains { $0.matches(.text(text)) } }
            switch PortFilter.Attribute(rawValue: condition.metric.name) {
            case .iftype: return Set(interfacesByType.filter { matches($0.key) }.values.joined())
            case .ifname:
                let renamed = all.filter {
                    assigned?.name(ofPort: $0, ownNames: [interfaceNames[$0]]).map(matches) ?? false
                }
                return Set(interfaceNames.entries.filter { matches($0.value) }.map(\.key)).union(renamed)
            case .ifindex: return Set(all.filter { matches("\($0)") })
            case .agent: return matches(agent.description) ? Set(all) : []
            case nil: return []
            }
        }
        return each.dropFirst().reduce(each.first ?? []) { $0.intersection($1) }
    }
}
