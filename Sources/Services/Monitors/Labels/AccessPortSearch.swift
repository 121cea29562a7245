// Copies the access port and the VLAN of each host from the directory to the table of labels, a slice at a time.
//
// The port of a host that was seen at only one changes with a new observation, or with the links. While those stay the
// same, most passes in a large network skip such hosts.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import History
internal import HostLocation
internal import Labels
internal import NetworkModel

struct AccessPortSearch {
    private(set) var ports = AccessPorts()
    private(set) var hostVLANs = PersistentDictionary<IPAddress, NetworkSegment>()
    private(set) var sharedAddresses = PersistentDictionary<IPAddress, [VLANHost]>()
    /// The VLANs that have labels. Only their hosts are in `hostVLANs`, which saves memory.
    private var labeledVLANs: Set<NetworkSegment> = []
    /// Those without a known port are last, and are searched first.
    private var pending: [IPAddress] = []
    private var receiving = ReceivingHosts()
    private var nextPass = ContinuousClock.now
    /// Those that the current pass has found at no port, or at several.
    private var unsettled: [IPAddress] = []
    /// The end of the directory's samples when the current pass began.
    private var readUntil: Int64?
    private var partialPassesLeft = 0
    /// Tiers are inferred again after any change of the links.
    private var tierRevision: Int?

    private static let sliceLength = 20_000
    /// The mean rate of a complete pass in a large network.
    private static let addressesPerSecond = 2_000
    private static let partialPassesPerComplete = 7
    /// Samples can reach the directory this much later than others of their time. Unit: nanoseconds.
    private static let lateness: Int64 = 10_000_000_000

    /// Begins a complete pass if other VLANs have labels now.
    mutating func follow(labeledVLANs vlans: Set<NetworkSegment>) {
        guard exchange(&labeledVLANs, with: vlans) != vlans else { return }
        pending = []
        partialPassesLeft = 0
        nextPass = .now
    }

    mutating func advance(in directory: HostMonitor, _ survey: FabricSurvey) async {
        if exchange(&tierRevision, with: survey.tierRevision) != survey.tierRevision { partialPassesLeft = 0 }
        if pending.isEmpty, nextPass <= .now { await beginPass(in: directory) }
        if await directory.awaitsMissedSamples { partialPassesLeft = 0 }
        guard !pending.isEmpty else { return }
        let slice = Array(pending.suffix(Self.sliceLength))
        pending.removeLast(slice.count)
        // Releases the capacity.
        if pending.isEmpty { pending = [] }
        let found = await directory.read { table in slice.map { survey.access(of: $0, in: table) } }
        for (address, access) in zip(slice, found) {
            let port = access.port ?? receiving[address]
            if ports[address] != port { ports[address] = port }
            let vlan = access.vlan.flatMap { labeledVLANs.contains($0) ? $0 : nil }
            if hostVLANs[address] != vlan { hostVLANs[address] = vlan }
            if sharedAddresses[address] != access.sharingHosts { sharedAddresses[address] = access.sharingHosts }
            if !access.isOnlyPort { unsettled.append(address) }
        }
    }

    /// Waits for the end of a pass, after which the hosts that send have their ports.
    mutating func addReceivingHosts(by search: DeliverySearch, at now: Int64) async {
        if pending.isEmpty { pending = await receiving.update(by: search, except: ports, at: now) }
    }

    private mutating func beginPass(in directory: HostMonitor) async {
        let knownCount = ports.count
        let covered = await directory.covered
        let isLarge = knownCount > Self.addressesPerSecond
        if isLarge, partialPassesLeft > 0, let readUntil, readUntil <= covered?.upperBound ?? 0 {
            let new = await directory.read { $0.observations.addresses(newSince: readUntil - Self.lateness) }
            pending = unsettled.filter { !new.contains($0) } + new
            partialPassesLeft -= 1
        } else {
            pending =
                ports.addresses
                + (await directory.read { [ports] in $0.observations.addresses.filter { ports[$0] == nil } })
            partialPassesLeft = Self.partialPassesPerComplete
        }
        unsettled = []
        readUntil = covered?.upperBound
        nextPass = .now + .seconds(max(knownCount, pending.count) / Self.addressesPerSecond)
    }
}

/// Where an address is attached.
private struct HostAccess {
    var port: LabelTable.AccessPort?
    var isOnlyPort = false
    var vlan: NetworkSegment?
    /// nil unless hosts in several VLANs use the address.
    var sharingHosts: [VLANHost]?
}

extension FabricSurvey {
    /// Of several ports, one that is known to face a host: the others may be trunks that have no link yet.
    fileprivate func access(of address: IPAddress, in table: HostTable) -> HostAccess {
        func rank(_ port: HostPort) -> (Int, IPAddress, UInt32) {
            let facesHost = inventory.endpoint(port.agent, port.ifIndex).map(graph.kind) == .host
            return (facesHost ? 0 : 1, port.agent, port.ifIndex)
        }
        let observations = table.observations.matching(.address(address), in: 0..<historyTimeMax)
        var access = HostAccess()
        let best: HostPort?
        if observations.count == 1 {
            best = hostPort(of: observations[0].key).flatMap { HostLocator.accessPort(ofOnly: observations[0], at: $0) }
            access.vlan = best == nil ? nil : observations[0].vlan
        } else {
            let nearest = locator(of: .address(address)).nearest(in: table.observations, during: 0..<historyTimeMax)
            best = nearest.accessPorts.min { rank($0) < rank($1) }
            access.vlan = nearest.first { $0.port == best }?.observation.vlan
            let sharing = table.hostsInSeveralVLANs(among: nearest).compactMap(VLANHost.init)
            if !sharing.isEmpty { access.sharingHosts = sharing }
        }
        guard let best else { return access }
        access.port = LabelTable.AccessPort(agent: best.agent, ifIndex: best.ifIndex)
        let isAtOnePort = observations.allSatisfy { $0.key.agent == best.agent && $0.key.source == best.ifIndex }
        access.isOnlyPort = isAtOnePort && observations.allSatisfy { $0.key.vlan == observations[0].key.vlan }
        return access
    }
}

extension VLANHost {
    fileprivate init?(_ attachment: HostAttachment) {
        guard let vlan = attachment.observation.vlan else { return nil }
        let port = LabelTable.AccessPort(agent: attachment.port.agent, ifIndex: attachment.port.ifIndex)
        self.init(mac: attachment.observation.key.mac, vlan: vlan, port: port)
    }
}
