// The names that an agent has reported, as a value. The history needs them for `ifname:`, `link:`, `node:` and `host:`
// on other threads, and after the agent has expired or moved to another worker.

package import Bytes
package import Wire

package struct AgentProfile: Equatable, Sendable {
    package private(set) var hostName: String?
    package private(set) var interfaceNames = InterfaceNames()
    /// The ifIndexes of each `iftype`, in ascending order. Not part of the encoding, which earlier releases read.
    package var interfacesByType: [String: [UInt32]] = [:]
    /// The interfaces of each LAG: the aggregate, then its members.
    package private(set) var lags: [[UInt32]] = []
    /// Attributes of the machine, and of the owner of each MAC address, by metric name.
    package private(set) var machine: [String: String] = [:]
    private var hosts: [UInt64: [String: String]] = [:]

    package init() {}

    /// `AgentView.profileDigest` must cover all that this reads.
    init(_ view: AgentView) {
        hostName = view.hostName
        var names: [String?] = []
        var entries: [(key: UInt32, value: String)] = []
        view.readInterfaceNames(into: &names)
        view.removeSuperseded(from: &names)
        for source in names.isEmpty ? [] : view.agent.sortedSources {
            if let name = names[source], let ifIndex = view.ifIndex(ofSource: source) {
                entries.append((ifIndex, name))
            }
        }
        interfaceNames = InterfaceNames(ordered: entries)
        interfacesByType = view.interfacesByType
        lags = view.lags.ordered { $0.lexicographicallyPrecedes($1) }
        var attributes: [Int: [String: String]] = [:]
        for (name, metric) in SampleNames.hostAttributes {
            view.forEachReading(of: metric) { source, reading in
                if case .text(let text) = reading.value { attributes[source, default: [:]][name] = text }
            }
        }
        machine = view.agent.source(named: .machine).flatMap { attributes[$0] } ?? [:]
        let owners = view.agent.adapters.owners
        let now = view.agent.lastArrival
        owners.forEach(at: now, lifetime: view.expiry.maximum) { mac, _ in
            hosts[mac.bits] = owners.value(of: mac, at: now, lifetime: view.expiry.maximum).flatMap { attributes[$0] }
        }
    }

    struct PortList: Equatable {
        let names: InterfaceNames
        let byType: [String: [UInt32]]
    }

    private static let recentPortListsMax = 16

    /// Switches of one model have equal ports, which then take memory only once.
    mutating func sharePorts(with recent: inout [PortList]) {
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

extension AgentView {
    fileprivate var interfacesByType: [String: [UInt32]] {
        var found: [String: [UInt32]] = [:]
        // Most ports have the type of the previous one, which saves hashing it.
        var run: (type: String, ifIndexes: [UInt32]) = ("", [])
        func endRun() {
            if !run.ifIndexes.isEmpty { found[run.type, default: []] += run.ifIndexes }
        }
        forEachReading(of: .interfaceType) { source, reading in
            guard case .text(let type) = reading.value, let ifIndex = ifIndex(ofSource: source) else { return }
            if type != run.type {
                endRun()
                run = (type, [])
            }
            run.ifIndexes.append(ifIndex)
        }
        endRun()
        return found.mapValues { $0.ordered() }
    }

    /// A name that has moved to another ifIndex also remains at the former one, until that expires.
    fileprivate func removeSuperseded(from names: inout [String?]) {
        var older: [Int] = []
        var newer: [Int] = []
        forEachReading(of: .interfaceName) { source, reading in
            if reading.arrival < agent.namesSince { older.append(source) } else { newer.append(source) }
        }
        guard !older.isEmpty, !names.isEmpty else { return }
        let current = Set(newer.map { names[$0] })
        for source in older where current.contains(names[source]) { names[source] = nil }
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
