// Says which LAG a port belonged to at a time. It is a view of the dated facts, so only the leader can make one, and a
// query takes it to the workers. Ports have the agent address and the ifIndex of each time, as in the history.

package import Bytes
package import Wire

package struct DatedLAGs: Sendable {
    /// Only the agents that have had a LAG have an entry.
    private let roles: [IPAddress: PortTimelines<LAGRole?>]

    package init(_ roles: [IPAddress: PortTimelines<LAGRole?>] = [:]) { self.roles = roles }

    package var isEmpty: Bool { roles.isEmpty }

    /// The agents that have had a LAG, each with an upper estimate of the number of its LAGs.
    package var lagCounts: [IPAddress: Int] { roles.mapValues(\.groups.count) }

    package func limited(to isIncluded: (IPAddress) -> Bool) -> DatedLAGs {
        DatedLAGs(roles.filter { isIncluded($0.key) })
    }

    /// The role of a port at each time; nil if its agent has never had a LAG.
    package func role(of ifIndex: UInt32, at agent: IPAddress) -> Dated<LAGRole?>? { roles[agent]?[ifIndex] }

    /// Deselects each LAG while only some of its members are selected, because it also counts the others.
    package func removingSharedLAGs(from selection: DatedSelection) -> DatedSelection {
        selection.ports.keys.reduce(into: selection) { result, agent in
            guard let roles = roles[agent] else { return }
            let selected: PortTimelines<Bool> = selection[agent]
            let used: PortTimelines<Bool> = roles.lags(withMemberAmong: selected)
            guard used != .never else { return }
            let unselected: PortTimelines<Bool> = selected.mapTimelines { $0.map { !$0 } }
            let shared: PortTimelines<Bool> = used.intersection(roles.lags(withMemberAmong: unselected))
            result[agent] = selected.combined(with: shared) { isSelected, isShared in isSelected && !isShared }
        }
    }
}

extension PortTimelines<LAGRole?> {
    /// When each LAG has a member among some ports.
    fileprivate func lags(withMemberAmong ports: PortTimelines<Bool>) -> PortTimelines<Bool> {
        let memberships: PortTimelines<UInt32?> = combined(with: ports) { role, isAmongPorts in
            isAmongPorts && role?.isMember == true ? role?.lag : nil
        }
        var lags: [UInt32: Dated<Bool>] = [:]
        for membership in memberships.groups.keys {
            for case let lag? in Set(membership.values) {
                lags[lag] = lags[lag, default: Dated(false)].combined(with: membership) { $0 || $1 == lag }
            }
        }
        return PortTimelines<Bool>(device: Dated(false), ports: lags)
    }
}

extension DatedLAGs: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(roles) }
    package init(from reader: inout WireReader) throws(WireError) { roles = try reader.value() }
}
