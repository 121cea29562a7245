// The machines that run an agent, and which of them has which NIC.

package import Bytes

package struct HostAgent: Sendable {
    package let address: IPAddress
    /// The name under which Weir shows it, and the one that it reports.
    package var name: String?, hostName: String?
    package var macs: [MACAddress] = []
    package var isServer = false
    /// The time of the agent's last datagram. Unit: nanoseconds since the Unix epoch.
    package var seen: Int64

    package init(address: IPAddress, seen: Int64) {
        self.address = address
        self.seen = seen
    }
}

package struct HostAgents: Sendable {
    package private(set) var byAddress: [IPAddress: HostAgent] = [:]
    private(set) var owners: [MACAddress: IPAddress] = [:]

    /// A server that has crashed is retained, because it is the one that users look for. Unit: nanoseconds.
    private static let retention: Int64 = 3_600_000_000_000
    /// Several polling intervals. An agent that has been silent for longer may have lost its NICs and its address.
    package static let silence: Int64 = 120_000_000_000
    /// Bounds the memory that forged agents take. It grows to the most agents that have reported at the same time.
    private var retainedMax = 50_000

    package init() {}

    package func owner(of mac: MACAddress) -> HostAgent? { owners[mac].flatMap { byAddress[$0] } }

    package var serverMACs: Set<MACAddress> { Set(owners.keys.lazy.filter { owner(of: $0)?.isServer == true }) }

    /// - Parameter current: all that the shards have now.
    func updated(with current: [HostAgent], at now: Int64) -> HostAgents {
        var new = HostAgents()
        new.retainedMax = max(retainedMax, current.count)
        for agent in current { new.byAddress[agent.address] = agent }
        let retained = byAddress.values.filter { old in
            let lacksNICs = new.byAddress[old.address]?.macs.isEmpty ?? true
            return lacksNICs && old.isServer && !old.macs.isEmpty && abs(now - old.seen) < Self.retention
        }
        for agent in retained.prefix(new.retainedMax) { new.byAddress[agent.address] = agent }
        var claimants: [MACAddress: [HostAgent]] = [:]
        for agent in new.byAddress.values {
            for mac in agent.macs where mac.bits != 0 && !mac.isMulticast { claimants[mac, default: []].append(agent) }
        }
        new.owners = claimants.compactMapValues(Self.owner(among:))
        return new
    }

    /// A NIC that was moved belongs to the machine that still reports it. Virtual adapters may have the same MAC
    /// address on many machines, and belong to none. A machine whose agent address has changed has kept its name.
    private static func owner(among claimants: [HostAgent]) -> IPAddress? {
        guard let latest = claimants.max(by: { ($0.seen, $0.address) < ($1.seen, $1.address) }) else { return nil }
        let rivals = claimants.filter { $0.address != latest.address && latest.seen - $0.seen <= silence }
        return rivals.allSatisfy { $0.hostName != nil && $0.hostName == latest.hostName } ? latest.address : nil
    }
}
