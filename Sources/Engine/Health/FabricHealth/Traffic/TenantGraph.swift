// Finds what belongs to one tenant on a path whose addresses several tenants use. A host's VLAN ends at its switch, and
// a VNI or another VLAN continues. Samples connect them where a switch delivers a tunnel's packets to a host's port.

package import Bytes
package import FlowLanguage
package import HostLocation
package import Labels
internal import NetworkModel

/// The samples of a path that agree in their ports and in all that can identify a tenant.
package struct TenantSamples: Sendable {
    /// The end of the path that has sent the packets.
    package let sender: PacketEnd
    package let agent: IPAddress
    /// 0 if unknown.
    package var input: UInt32 = 0, output: UInt32 = 0
    /// The source MAC address and the VLAN tag of the outer frame.
    package var mac: MACAddress?, tag: NetworkSegment?
    /// The tunnel that has the packets, and their own source MAC address and TTL.
    package var vni: NetworkSegment?, innerMAC: MACAddress?, ttl: Int?

    package init(sender: PacketEnd, agent: IPAddress) {
        self.sender = sender
        self.agent = agent
    }

    var receiver: PacketEnd { sender == .source ? .destination : .source }
}

extension HostObservation {
    package var vlan: NetworkSegment? { key.vlan.flatMap { NetworkSegment(.vlan, $0) } }
}

extension [HostAttachment] {
    /// Whether hosts in different VLANs have used one address.
    package var areInSeveralVLANs: Bool {
        let senders = filter { $0.isOfAttachedSender && $0.observation.key.vlan != nil }
        return senders.contains { one in
            senders.contains {
                $0.observation.key.address == one.observation.key.address && $0.isInOtherVLAN(than: one)
            }
        }
    }
}

struct TenantGraph {
    enum Node: Hashable {
        case host(PacketEnd, MACAddress)
        case vni(NetworkSegment)
    }

    private let survey: FabricSurvey
    private(set) var hosts: [PacketEnd: [Node: [HostAttachment]]] = [:]
    /// The hosts that have sent or received the path's packets, and the VNIs that have carried them.
    private(set) var active: Set<Node> = []
    private var neighbors: [Node: Set<Node>] = [:]

    /// - Parameter deliveries: samples of any packets to the two addresses.
    init(
        _ locations: [PacketEnd: [HostAttachment]], samples: [TenantSamples], deliveries: [TenantSamples],
        _ survey: FabricSurvey
    ) {
        self.survey = survey
        for (end, attachments) in locations {
            hosts[end] = Dictionary(grouping: attachments.filter(\.isOfAttachedSender)) {
                Node.host(end, $0.observation.key.mac)
            }
        }
        for one in samples {
            let nodes = [one.vni.map(Node.vni), sender(of: one), receiver(of: one)].compactMap(\.self)
            active.formUnion(nodes)
            for node in nodes { connect(node, nodes[0]) }
        }
        for one in deliveries {
            guard let vni = one.vni, active.contains(.vni(vni)), let host = receiver(of: one) else { continue }
            connect(host, .vni(vni))
        }
        // Switches can reuse a VLAN ID, so it identifies a host only if no other one has it.
        for vlan in Set(hosts[.source, default: [:]].keys.flatMap(vlans(of:))) {
            guard let source = onlyHost(at: .source, in: vlan), let peer = onlyHost(at: .destination, in: vlan) else {
                continue
            }
            connect(source, peer)
        }
    }

    private mutating func connect(_ one: Node, _ other: Node) {
        neighbors[one, default: []].insert(other)
        neighbors[other, default: []].insert(one)
    }

    /// All that belongs to the same tenant as these nodes.
    func tenant(of nodes: some Sequence<Node>) -> Set<Node> {
        var found = Set(nodes)
        var pending = Array(found)
        while let node = pending.popLast() {
            pending += neighbors[node, default: []].filter { found.insert($0).inserted }
        }
        return found
    }

    func attachments(of node: Node) -> [HostAttachment] {
        guard case .host(let end, _) = node else { return [] }
        return hosts[end]?[node] ?? []
    }

    func vlans(of node: Node) -> [NetworkSegment] { attachments(of: node).compactMap(\.observation.vlan).ordered() }

    private func onlyHost(at end: PacketEnd, where matches: (HostAttachment) -> Bool) -> Node? {
        let matching = hosts[end, default: [:]].filter { $0.value.contains(where: matches) }
        return matching.count == 1 ? matching.keys.first : nil
    }

    private func onlyHost(at end: PacketEnd, in vlan: NetworkSegment) -> Node? {
        onlyHost(at: end) { $0.observation.vlan == vlan }
    }

    /// The host whose MAC address the packets have, or from whose switch their tunnel comes.
    func sender(of samples: TenantSamples) -> Node? {
        let mac = samples.vni == nil ? samples.mac : samples.innerMAC
        if let mac, hosts[samples.sender]?[.host(samples.sender, mac)] != nil { return .host(samples.sender, mac) }
        guard samples.vni != nil, let previous = survey.neighbor(of: samples.agent, samples.input) else { return nil }
        return onlyHost(at: samples.sender) { $0.port.agent == previous }
    }

    /// The host to whose port the packets go.
    func receiver(of samples: TenantSamples) -> Node? {
        // Either may be a LAG.
        func members(_ ifIndex: UInt32) -> Set<UInt32> {
            let ports = survey.inventory.endpoint(samples.agent, ifIndex).map(survey.inventory.physicalPorts)
            return Set(ports?.map(\.ifIndex) ?? [ifIndex])
        }
        let outputs = members(samples.output)
        return onlyHost(at: samples.receiver) {
            $0.port.agent == samples.agent && !outputs.isDisjoint(with: members($0.port.ifIndex))
        }
    }
}
