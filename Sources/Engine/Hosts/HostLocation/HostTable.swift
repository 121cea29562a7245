// The directory of hosts. Packets that no router has forwarded pair an IP address with a MAC address and a port, and
// agents and LLDP name the owners of MAC addresses.

package import Bytes

package struct KnownHost: Equatable, Sendable {
    package enum NameSource: String, Sendable { case agent, lldp, dns }

    /// Never empty; IPv4 first.
    package fileprivate(set) var addresses: [IPAddress]
    /// The addresses that were sampled at the host's NICs and at no other host's. The first is its primary address,
    /// which stands for it in flows: that of an agent is often on a management network.
    package fileprivate(set) var sampledAddresses: [IPAddress] = []
    /// The sampled addresses that no other host has used before either. Only they are grouped, since queries about the
    /// past use the same groups.
    package fileprivate(set) var groupedAddresses: [IPAddress] = []
    package var name: String?, nameSource: NameSource?
    package fileprivate(set) var agent: IPAddress?

    package init(_ address: IPAddress) { addresses = [address] }
}

package struct HostTable: Sendable {
    package private(set) var observations = ObservationIndex()
    package private(set) var agents = HostAgents()
    private var lldpNames: [MACAddress: String] = [:]
    /// For each address that is not the primary one of its host.
    package private(set) var primaryAddresses = PersistentDictionary<IPAddress, IPAddress>()
    /// The agents whose observations were refused for lack of room since the last expiry.
    package private(set) var crowdedAgents: Set<IPAddress> = []

    /// The limit on the addresses of one NIC. IPv6 hosts have several temporary addresses.
    private static let addressesMax = 8
    /// A NIC has given up an address when it has used only others for this long. Unit: nanoseconds.
    private static let addressLifetime: Int64 = 900_000_000_000
    /// A host that has gone quiet is the one that users look for.
    private static let retention: Int64 = 86_400_000_000_000

    package init() {}

    // MARK: Hosts

    package subscript(address: IPAddress) -> KnownHost? {
        if let agent = agents.byAddress[address] { return host(of: agent) }
        guard let mac = latestUse(of: address)?.key.mac, let host = self[mac] else { return nil }
        return host.addresses.contains(address) ? host : nil
    }

    package subscript(mac: MACAddress) -> KnownHost? {
        if let agent = agent(of: mac) { return host(of: agent) }
        return host(with: [mac], agent: nil)
    }

    /// A host is listed once for each of its names that matches.
    package func hosts(named matches: (String) -> Bool) -> [(name: String, host: KnownHost)] {
        var found: [(name: String, host: KnownHost)] = []
        for agent in agents.byAddress.values {
            for case let name? in Set([agent.name, agent.hostName]) where matches(name) {
                if let host = host(of: agent) { found.append((name, host)) }
            }
        }
        for (mac, name) in lldpNames where matches(name) {
            if let host = self[mac], host.nameSource == .lldp { found.append((name, host)) }
        }
        return found
    }

    /// An agent need not report its NICs, but may use its address on one.
    private func agent(of mac: MACAddress) -> HostAgent? {
        agents.owner(of: mac) ?? addresses(of: mac).compactMap { agents.byAddress[$0] }.first
    }

    private func host(of agent: HostAgent) -> KnownHost? {
        let candidates = Set(agent.macs + observations.macs(of: agent.address))
        return host(with: candidates.filter { self.agent(of: $0)?.address == agent.address }.ordered(), agent: agent)
    }

    private func host(with macs: [MACAddress], agent: HostAgent?) -> KnownHost? {
        let sampled = macs.flatMap(addresses(of:)).filter { $0 == agent?.address || agents.byAddress[$0] == nil }
        var all = Set(sampled)
        if let agent { all.insert(agent.address) }
        guard let any = all.first else { return nil }
        var host = KnownHost(any)
        host.addresses = all.ordered { ($0.isIPv6 ? 1 : 0, $0) < ($1.isIPv6 ? 1 : 0, $1) }
        let own = sampled.filter { !isShared($0) }.ordered { ($0.rank, $0) < ($1.rank, $1) }
        let grouped = own.filter { usesByOtherHosts(of: $0).isEmpty }
        host.groupedAddresses = grouped
        host.sampledAddresses = grouped + own.filter { !grouped.contains($0) }
        host.agent = agent?.address
        if let name = agent?.name {
            (host.name, host.nameSource) = (name, .agent)
        } else if let name = macs.compactMap({ lldpNames[$0] }).first {
            (host.name, host.nameSource) = (name, .lldp)
        }
        return host
    }

    /// Empty for a tunnel endpoint or a firewall that preserves the TTL: the addresses are those of hosts behind it.
    private func addresses(of mac: MACAddress) -> [IPAddress] {
        let uses = observations[mac].filter { $0.key.evidence == .initialTTL }
        let latest = uses.map(\.last).max() ?? 0
        var recent: [IPAddress] = []
        for use in uses where latest - use.last <= Self.addressLifetime {
            guard let address = use.key.address, !recent.contains(address) else { continue }
            guard recent.count < Self.addressesMax else { return [] }
            recent.append(address)
        }
        let own = recent.filter { latestUse(of: $0)?.key.mac == mac }
        let isOneHost = agents.owner(of: mac)?.isServer ?? (own.count { !$0.isIPv6 } <= 1)
        return isOneHost ? own.ordered() : []
    }

    private func uses(of address: IPAddress) -> [HostObservation] {
        observations[address].filter { $0.key.evidence == .initialTTL }
    }

    private func latestUse(of address: IPAddress) -> HostObservation? {
        uses(of: address).max { ($0.last, $0.key.mac, $0.resumed) < ($1.last, $1.key.mac, $1.resumed) }
    }

    /// Whether several hosts use it at the same time, as with anycast.
    private func isShared(_ address: IPAddress) -> Bool {
        guard observations.hasSeveralMACs(address), let latest = latestUse(of: address) else { return false }
        let since = max(latest.resumed, latest.last - Self.addressLifetime)
        return usesByOtherHosts(of: address).contains { $0.last >= since }
    }

    /// By others than the host that has used it last.
    private func usesByOtherHosts(of address: IPAddress) -> [HostObservation] {
        guard observations.hasSeveralMACs(address), let latest = latestUse(of: address) else { return [] }
        let owner = agents.owners[latest.key.mac]
        return uses(of: address).filter { use in
            let isSameHost = use.key.mac == latest.key.mac || owner != nil && agents.owners[use.key.mac] == owner
            return !isSameHost
        }
    }

    // MARK: Changes

    package mutating func add(_ new: [HostObservation]) {
        var changed: [HostObservation] = []
        for observation in new {
            if let previous = observations.extend(with: observation) {
                // More samples change a host only if they take an address from another, or outdate one of its own.
                let isContested = observation.key.address.map { observations.hasSeveralMACs($0) } ?? false
                let isReviewDue = observation.last / HostObservation.pause > previous / HostObservation.pause
                if isContested || isReviewDue { changed.append(observation) }
            } else if observations.isExcess(observation) {
                continue
            } else if observations.hasRoom(at: observation.key.agent) {
                changed += observations.insert(observation)
                changed.append(observation)
            } else {
                crowdedAgents.insert(observation.key.agent)
            }
        }
        regroup(after: changed)
    }

    /// - Parameters:
    ///   - current: all agents.
    ///   - lldpNames: the system names of all LLDP neighbors.
    package mutating func update(agents current: [HostAgent], lldpNames: [MACAddress: String], at now: Int64) {
        let old = agents
        agents = old.updated(with: current, at: now)
        self.lldpNames = lldpNames
        var macs: Set<MACAddress> = []
        var addresses: Set<IPAddress> = []
        for (one, other) in [(old, agents), (agents, old)] {
            for (address, agent) in one.byAddress {
                let hasSameNICs = agent.macs.allSatisfy { one.owners[$0] == other.owners[$0] }
                guard !hasSameNICs || agent.isServer != other.byAddress[address]?.isServer else { continue }
                macs.formUnion(agent.macs)
                addresses.insert(address)
            }
        }
        regroup(macs, addresses)
    }

    /// Where room is short, quiet hosts give way early.
    /// - Parameter retentionStart: that of the history. Hosts that were last seen before it are removed too.
    package mutating func removeExpired(at now: Int64, retentionStart: Int64 = 0) {
        let crowded = crowdedAgents
        crowdedAgents = []
        let removed = observations.removeAll {
            let lifetime = crowded.contains($0.key.agent) ? HostObservation.pause : Self.retention
            return now - $0.last > lifetime || $0.last < retentionStart
        }
        regroup(after: removed)
    }

    private mutating func regroup(after changed: [HostObservation]) {
        let keys = changed.map(\.key).filter { $0.evidence == .initialTTL && mayBeGrouped($0.mac, $0.address) }
        regroup(Set(keys.map(\.mac)), Set(keys.compactMap(\.address)))
    }

    /// Most hosts have one NIC with one address, and no agent.
    private func mayBeGrouped(_ mac: MACAddress, _ address: IPAddress?) -> Bool {
        guard let address, primaryAddresses[address] == nil else { return true }
        guard agents.owners[mac] == nil, agents.byAddress[address] == nil else { return true }
        return observations.macs(of: address).contains { $0 != mac }
            || observations[mac].contains { $0.key.address != address }
    }

    /// Updates the primary addresses of the hosts that have, or had, these NICs and addresses.
    private mutating func regroup(_ macs: Set<MACAddress>, _ addresses: Set<IPAddress>) {
        func neighbors(of macs: Set<MACAddress>) -> [IPAddress] {
            macs.flatMap { observations[$0].map(\.key.address) + [agents.owners[$0]] }.compactMap(\.self)
        }
        var pending = addresses.union(neighbors(of: macs))
        pending.formUnion(neighbors(of: Set(pending.flatMap(observations.macs(of:)))))
        var done: Set<IPAddress> = []
        for address in pending where !done.contains(address) {
            let host = self[address] ?? KnownHost(address)
            for member in host.addresses {
                let primary = host.primaryAddress(for: member)
                if primaryAddresses[member] != primary { primaryAddresses[member] = primary }
            }
            done.formUnion(host.addresses)
        }
    }
}

extension KnownHost {
    /// nil if the address stands for itself.
    func primaryAddress(for address: IPAddress) -> IPAddress? {
        let isExclusive = address == agent || groupedAddresses.contains(address)
        return isExclusive && address != groupedAddresses.first ? groupedAddresses.first : nil
    }
}

extension IPAddress {
    /// IPv4 first, and link-local addresses last: fe80::/10 and 169.254.0.0/16.
    fileprivate var rank: Int {
        let isOnLink = isIPv6 ? high >> 54 == 0xFE80 >> 6 : low >> 16 == 0xA9FE
        if isOnLink { return 2 }
        return isIPv6 ? 1 : 0
    }
}
