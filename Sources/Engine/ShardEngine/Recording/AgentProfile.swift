// The names that an agent has reported, as a value. The history needs them for `ifname:`, `link:`, `node:` and `host:`
// on other threads, and after the agent has expired or moved to another worker.

package import Bytes
package import Wire

package struct AgentProfile: Equatable, Sendable {
    package private(set) var hostName: String?
    package private(set) var interfaceNames = InterfaceNames()
    /// The interfaces of each LAG: the aggregate, then its members.
    package private(set) var lags: [[UInt32]] = []
    /// Attributes of the machine, and of the owner of each MAC address, by metric name.
    package private(set) var machine: [String: String] = [:]
    private var hosts: [UInt64: [String: String]] = [:]

    package init() {}

    package init(_ view: AgentView) {
        hostName = view.hostName
        var names: [String?] = []
        var entries: [(key: UInt32, value: String)] = []
        view.readInterfaceNames(into: &names)
        for source in names.isEmpty ? [] : view.agent.sortedSources {
            if let name = names[source], let ifIndex = view.ifIndex(ofSource: source) {
                entries.append((ifIndex, name))
            }
        }
        interfaceNames = InterfaceNames(ordered: entries)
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

    /// An estimate of the memory.
    package var byteCount: Int {
        300 + interfaceNames.byteCount + 64 * lags.count + 500 * ((machine.isEmpty ? 0 : 1) + hosts.count)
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
        return profile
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
