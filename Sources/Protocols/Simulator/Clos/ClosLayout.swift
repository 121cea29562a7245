// The structure of a routed three-tier Clos fabric, as arithmetic on indices.
//
// Switches are numbered pod by pod, leaves before spines, and the core switches follow. Each leaf has a link to each
// spine of its pod. Spine n of all pods belongs to plane n, and has as many uplinks as a leaf, which are dealt to the
// plane's core switches in turn. Ports are numbered from 0, downlinks first; port n has ifIndex n + 1.

internal import Bytes

struct ClosLayout: Sendable {
    struct Port: Equatable {
        let node: Int, position: Int

        var ifIndex: UInt32 { UInt32(position + 1) }
        var name: String { "swp\(ifIndex)" }
    }

    enum Tier { case leaf, spine, core }

    let pods: Int
    /// Per pod.
    let leaves: Int, spines: Int
    let hostsPerLeaf: Int

    private static let corePortsMax = 64

    private var podSize: Int { leaves + spines }
    private var firstCore: Int { pods * podSize }
    private var uplinksPerPlane: Int { pods * spines }
    private var coresPerPlane: Int { (uplinksPerPlane - 1) / ClosLayout.corePortsMax + 1 }

    var nodeCount: Int { firstCore + spines * coresPerPlane }
    var hostCount: Int { pods * leaves * hostsPerLeaf }
    var linkCount: Int { pods * spines * podSize }

    func tier(of node: Int) -> Tier { node >= firstCore ? .core : node % podSize < leaves ? .leaf : .spine }
    func pod(of node: Int) -> Int { node / podSize }
    func indexInPod(of node: Int) -> Int { node % podSize }

    func portCount(of node: Int) -> Int {
        switch tier(of: node) {
        case .leaf: hostsPerLeaf + spines
        case .spine: leaves + spines
        case .core: (uplinksPerPlane - 1 - (node - firstCore) % coresPerPlane) / coresPerPlane + 1
        }
    }

    func ports(of node: Int) -> [Port] { (0..<portCount(of: node)).map { Port(node: node, position: $0) } }

    func port(ofHost host: Int) -> Port {
        let rack = host / hostsPerLeaf
        return Port(node: rack / leaves * podSize + rack % leaves, position: host % hostsPerLeaf)
    }

    /// nil for a port with a host.
    func peer(of port: Port) -> Port? {
        let (pod, index) = port.node.quotientAndRemainder(dividingBy: podSize)
        switch tier(of: port.node) {
        case .leaf:
            guard port.position >= hostsPerLeaf else { return nil }
            return Port(node: pod * podSize + leaves + port.position - hostsPerLeaf, position: index)
        case .spine:
            let plane = index - leaves
            guard port.position >= leaves else {
                return Port(node: pod * podSize + port.position, position: hostsPerLeaf + plane)
            }
            let uplink = pod * spines + port.position - leaves
            return Port(
                node: firstCore + plane * coresPerPlane + uplink % coresPerPlane, position: uplink / coresPerPlane)
        case .core:
            let (plane, core) = (port.node - firstCore).quotientAndRemainder(dividingBy: coresPerPlane)
            let uplink = port.position * coresPerPlane + core
            return Port(node: uplink / spines * podSize + leaves + plane, position: leaves + uplink % spines)
        }
    }

    func name(of node: Int) -> String {
        switch tier(of: node) {
        case .leaf: "pod\(pod(of: node) + 1)-leaf\(indexInPod(of: node) + 1)"
        case .spine: "pod\(pod(of: node) + 1)-spine\(indexInPod(of: node) - leaves + 1)"
        case .core: "core\(node - firstCore + 1)"
        }
    }

    func agent(of node: Int) -> IPAddress { IPAddress(v4: 0x0A00_0001 + UInt32(node)) }

    /// Each rack has a /25 in 10.128.0.0/9.
    func address(ofHostAt port: Port) -> IPAddress {
        IPAddress(v4: 0x0A80_0001 + UInt32(port.node << 7 | port.position))
    }

    func mac(of port: Port) -> MACAddress { MACAddress(0x0201 << 32 | UInt64(port.node << 8 | port.position)) }
    func mac(ofHostAt port: Port) -> MACAddress { MACAddress(0x0200 << 32 | UInt64(port.node << 8 | port.position)) }
}
