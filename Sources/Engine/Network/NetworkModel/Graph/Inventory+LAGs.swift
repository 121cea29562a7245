// Says which LAG a port belongs to now, and which members a LAG has. Link discovery, checks, counting, labels and pages
// all use this one table, and the dated facts record it.

package import AgentRecords
internal import Bytes
internal import Labels

extension Inventory {
    /// The LAG of a member. A member that is no longer reported has its last one, but is not among its `physicalPorts`.
    package func lag(of port: Endpoint) -> Endpoint? {
        lagTables[port.device].lag(of: port.ifIndex).map { Endpoint(device: port.device, ifIndex: $0) }
    }

    package func lag(of port: SwitchPort) -> SwitchPort? {
        endpoint(port.agent, port.ifIndex).flatMap { lag(of: $0) }.map(switchPort)
    }

    /// The port's LAG if that has several members, or else the port itself.
    package func logicalPort(_ port: Endpoint) -> Endpoint {
        guard let lag = lag(of: port), physicalPorts(lag).count > 1 else { return port }
        return lag
    }

    /// Whether a port has members, or the type of a LAG.
    package func isLAG(_ port: Endpoint) -> Bool {
        lags[port] != nil || devices[port.device].facts?.aggregates.contains(port.ifIndex) == true
    }

    /// The ifIndexes of a device for which `isLAG` holds.
    package func allLAGs(of device: Int) -> Set<UInt32> {
        Set(lagsOfDevice[device].map(\.ifIndex) + (devices[device].facts?.aggregates ?? []))
    }

    /// The members of a LAG, or else the port itself.
    package func physicalPorts(_ endpoint: Endpoint) -> [Endpoint] { lags[endpoint] ?? [endpoint] }

    /// The members of a LAG, or the LAG of a member.
    func relatives(of port: Endpoint) -> [Endpoint] { lags[port] ?? lag(of: port).map { [$0] } ?? [] }

    /// Whether a port is in the LAG only because it was before.
    func hasMemberWithoutRecord(_ lag: Endpoint) -> Bool {
        lagTables[lag.device].lagOfMember.contains { member, ifIndex in
            ifIndex == lag.ifIndex && self[Endpoint(device: lag.device, ifIndex: member)]?.aggregation == nil
        }
    }

    /// A port and its LAG, either of which its samples may name.
    package func portsInSamples(of port: SwitchPort) -> [SwitchPort] {
        guard let lag = lag(of: port) else { return [port] }
        return [port, lag]
    }

    /// For each LAG of a device, its own ifIndex and then those of its members. Until all ports have been polled, the
    /// members that are not reported count too.
    func portsOfLAGs(of device: Int) -> [[UInt32]] {
        let isPartial: Bool = devices[device].ports.isEmpty || !devices[device].hasPolledAllPorts
        return lagTables[device].members.ordered { $0.key < $1.key }.compactMap { lag, members in
            let counted: [UInt32] = members.filter { isPartial || devices[device].index(ofPort: $0) != nil }
            return counted.isEmpty ? nil : [lag] + counted
        }
    }

    /// - Parameter record: the device's entry in the stored inventory, which has the last LAG of each member.
    mutating func updateLAGs(of device: Int, from record: StoredInventory.Switch?, at now: Int64) {
        let stored: DeviceLAGs = record?.lags ?? DeviceLAGs()
        lagTables[device] = stored.following(devices[device], pollingInterval: record?.pollingInterval ?? 0, at: now)
        var found: [Endpoint: [Endpoint]] = [:]
        for (lag, members) in lagTables[device].members {
            let reported: [Endpoint] = members.map { Endpoint(device: device, ifIndex: $0) }.filter {
                index(of: $0) != nil
            }
            if !reported.isEmpty { found[Endpoint(device: device, ifIndex: lag)] = reported }
        }
        for lag in lagsOfDevice[device] + found.keys where lags[lag] != found[lag] { lags[lag] = found[lag] }
        lagsOfDevice[device] = found.keys.ordered()
    }
}
