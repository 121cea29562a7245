// The switches, ports and stations of the campus network.
//
//     spine1 swp47 ---- swp47 spine2 swp48 ---- external servers
//       swpN                   swpN
//         \                    /
//         swp49    leafN    swp50        hosts from swp1, alternately in VLANs 10 and 20; swp47 and swp48 are spare

internal import Bytes

/// A host, a virtual machine or an external server.
struct Station: Sendable {
    var mac: MACAddress
    var address: IPAddress
    let vlan: UInt16
    /// The switch port behind which it is.
    var port: Int
}

struct CampusLayout: Sendable {
    struct Port: Sendable {
        let node: Int
        let ifIndex: UInt32
        let speedBitsPerSecond: Int
        /// The other end of a trunk; nil for an access port.
        var peer: Int?

        var name: String { "swp\(ifIndex)" }
    }

    static let spines = 2
    /// The VRRP address of the default gateway (RFC 9568 section 7.3).
    static let gatewayMAC = MACAddress(0x0000_5E00_0101)
    /// The spines route to each other in the first VLAN, and spine2 to the external servers in the second.
    static let transitVLAN: UInt16 = 99, externalVLAN: UInt16 = 900

    /// Nodes have the numbers, names and addresses of the leaf-spine fabric.
    let nodes: FabricLayout
    private(set) var ports: [Port] = []

    var leaves: Int { nodes.leaves }
    var hostsPerLeaf: Int { nodes.hostsPerLeaf }
    var switchCount: Int { CampusLayout.spines + leaves }

    init(_ configuration: FabricConfiguration) {
        nodes = FabricLayout(configuration)
        let (access, trunk) = (configuration.hostSpeedBitsPerSecond, configuration.linkSpeedBitsPerSecond)
        for node in 0..<switchCount {
            let isSpine = node < CampusLayout.spines
            let numbers = isSpine ? Array(1...leaves) + [47, 48] : Array(1...hostsPerLeaf) + [47, 48, 49, 50]
            ports += numbers.map {
                Port(node: node, ifIndex: UInt32($0), speedBitsPerSecond: isSpine || $0 > 48 ? trunk : access)
            }
        }
        for (first, second) in trunks {
            ports[first].peer = second
            ports[second].peer = first
        }
    }

    var trunks: [(Int, Int)] {
        let uplinks = (0..<leaves).flatMap { leaf in
            (0..<CampusLayout.spines).map { (uplink(of: leaf, to: $0), downlink(of: $0, to: leaf)) }
        }
        return uplinks + [(peerPort(of: 0), peerPort(of: 1))]
    }

    func ports(ofNode node: Int) -> Range<Int> {
        let (perSpine, perLeaf) = (leaves + 2, hostsPerLeaf + 4)
        guard let leaf = leaf(ofNode: node) else { return node * perSpine..<(node + 1) * perSpine }
        let first = CampusLayout.spines * perSpine + leaf * perLeaf
        return first..<first + perLeaf
    }

    /// nil for a spine.
    func leaf(ofNode node: Int) -> Int? { node < CampusLayout.spines ? nil : node - CampusLayout.spines }
    func leaf(of station: Station) -> Int? { leaf(ofNode: ports[station.port].node) }

    func downlink(of spine: Int, to leaf: Int) -> Int { ports(ofNode: spine).lowerBound + leaf }
    func peerPort(of spine: Int) -> Int { ports(ofNode: spine).upperBound - 2 }
    var borderPort: Int { ports(ofNode: 1).upperBound - 1 }
    func uplink(of leaf: Int, to spine: Int) -> Int { ports(ofNode: nodes.leafNode(leaf)).upperBound - 2 + spine }
    func sparePort(_ number: Int, of leaf: Int) -> Int { ports(ofNode: nodes.leafNode(leaf)).upperBound - 4 + number }

    /// The address is 10.VLAN.leaf.port. Numbers wrap around, so that any offset from a host is a host.
    func host(_ number: Int) -> Station {
        let host = number % nodes.hostCount
        let (leaf, slot) = host.quotientAndRemainder(dividingBy: hostsPerLeaf)
        let vlan = slot.isMultiple(of: 2) ? 10 : 20
        let address: Int = 10 << 24 | vlan << 16 | (leaf + 1) << 8 | (slot + 1)
        return Station(
            mac: nodes.mac(ofNode: nodes.hostNode(host)), address: IPAddress(v4: UInt32(address)), vlan: UInt16(vlan),
            port: ports(ofNode: nodes.leafNode(leaf)).lowerBound + slot)
    }

    /// The server that all hosts use, and the one whose route can be lost. Both are behind the provider's router.
    var webServer: Station { external(0xCB00_7150) }
    var logServer: Station { external(0xC633_6407) }

    private func external(_ address: UInt32) -> Station {
        Station(
            mac: MACAddress(0x0203_0000_0101), address: IPAddress(v4: address), vlan: CampusLayout.externalVLAN,
            port: borderPort)
    }
}
