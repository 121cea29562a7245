// The names that an agent has reported, as a value. The history needs them for `ifname:`, `link:`, `node:` and `host:`
// on other threads, and after the agent has expired or moved to another worker.

package import Bytes
package import Wire

package struct AgentProfile: Equatable, Sendable {
    package var hostName: String?
    package var interfaceNames = InterfaceNames()
    /// The ifIndexes of each `iftype`, in ascending order. `AgentProfiles` stores them apart from the encoding.
    package var interfacesByType: [String: [UInt32]] = [:]
    /// The interfaces of each LAG: the aggregate, then its members.
    package var lags: [[UInt32]] = []
    /// Attributes of the machine, and of the owner of each MAC address, by metric name.
    package var machine: [String: String] = [:]
    package var hosts: [UInt64: [String: String]] = [:]

    package init() {}

    package struct PortList: Equatable {
        let names: InterfaceNames
        let byType: [String: [UInt32]]
    }

    private static let recentPortListsMax = 16

    /// Switches of one model have equal ports, which then take memory only once.
    package mutating func sharePorts(with recent: inout [PortList]) {
        var ports = PortList(names: interfaceNames, byType: interfacesByType)
        if let index = recent.lastIndex(of: ports) { ports = recent.remove(at: index) }
        if recent.count == AgentProfile.recentPortListsMax { recent.removeFirst() }
        recent.append(ports)
        interfaceNames = ports.names
        interfacesByType = ports.byType
    }

    /// An estimate of the memory.
    package var byteCount: Int {
        let types = interfacesByType.values.reduce(0) { $0 + 64 + 4 * $1.count }
        return 300 + types + interfaceNames.byteCount + 64 * lags.count + 500
            * ((machine.isEmpty ? 0 : 1) + hosts.count)
    }

    package func host(with mac: MACAddress) -> [String: String]? { hosts[mac.bits] }

    /// Adds what has expired in the live tables since an earlier profile was taken.
    package func completed(from earlier: AgentProfile) -> AgentProfile {
        var profile = self
        profile.hostName = hostName ?? earlier.hostName
        if interfaceNames.count == 0, lags.isEmpty { profile.lags = earlier.lags }
        if machine.isEmpty { profile.machine = earlier.machine }
        if earlier.interfaceNames.count < Limits.sourcesPerAgent {
            profile.interfaceNames.complete(from: earlier.interfaceNames)
        }
        if earlier.hosts.count < Limits.adaptersPerAgent { profile.hosts.merge(earlier.hosts) { own, _ in own } }
        profile.completeTypes(from: earlier)
        return profile
    }

    private mutating func completeTypes(from earlier: AgentProfile) {
        guard interfacesByType != earlier.interfacesByType else { return }
        guard earlier.interfacesByType.values.joined().count < Limits.sourcesPerAgent else { return }
        let known = Set(interfacesByType.values.joined())
        for (type, ifIndexes) in earlier.interfacesByType {
            let missing = ifIndexes.filter { !known.contains($0) }
            if !missing.isEmpty { interfacesByType[type] = (interfacesByType[type, default: []] + missing).ordered() }
        }
    }
}

extension AgentProfile: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(hostName)
        writer.write(interfaceNames)
        writer.write(lags)
        writer.write(machine)
        writer.write(hosts)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        hostName = try reader.value()
        interfaceNames = try reader.value()
        lags = try reader.value()
        machine = try reader.value()
        hosts = try reader.value()
    }
}
