// Merges NetBox's cables into the configured topology.
//
// - Only cables between two switches become links, because only ports without a link are edge ports.
// - An imported link has the IDs of its devices in the member `netbox`. So it stays while its switches are silent, and
//   needs no storage of its own.
// - The cables of a virtual chassis belong to the member that identifies its agent.
// - All other links belong to users. They are never changed, and a cable at one of their ports is left out.

internal import Bytes
internal import JSON
internal import Labels
internal import NetworkTopology

struct KnownAgent: Equatable, Sendable {
    let address: IPAddress
    let hostName: String?
    let isSwitch: Bool
}

struct CableImport {
    private(set) var document: JSONObject
    private(set) var linkCount = 0
    /// The cables at ports that have a user's link.
    private(set) var overriddenCount = 0

    private let topology: Topology
    private var nodeOfDevice: [Int: String] = [:]
    private var reportingDevices: Set<Int> = []
    /// For nodes that no host name identifies.
    private var agentOfNewNode: [String: IPAddress] = [:]

    private static let marker = "netbox"

    /// - Parameter reportedPorts: for each node, its agent's name for the port of each link.
    init(
        _ inventory: NetBoxInventory, into topology: Topology, agents: [KnownAgent],
        reportedPorts: [String: [String: String]]
    ) {
        self.topology = topology
        document = topology.document
        let former = document["links"]?.object ?? JSONObject()
        var links = JSONObject()
        var usersPorts: [String: [String]] = [:]
        for link in topology.links {
            guard let json = former[link.name] else { continue }
            let ends = [link.end1, link.end2]
            let devices = json[Self.marker]?.elements.compactMap(\.integer) ?? []
            // A link whose ends were edited no longer has their name.
            if devices.count == ends.count, link.name == Self.name(ends) {
                for (device, end) in zip(devices, ends) { nodeOfDevice[device] = end.node }
            } else {
                links.set(link.name, json)
                for end in ends {
                    usersPorts[end.node, default: []].append(reportedPorts[end.node]?[link.name] ?? end.port)
                }
            }
        }
        identify(agents, in: inventory)

        let cables = externalCables(of: inventory).map { (cable: $0, ends: ends(of: $0)) }.filter { $0.ends.count == 2 }
        var occupied = Self.ends(among: cables.flatMap(\.ends), named: usersPorts)
        for (cable, ends) in cables {
            let name = Self.name(ends)
            guard occupied.isDisjoint(with: ends), links[name] == nil else {
                overriddenCount += 1
                continue
            }
            occupied.formUnion(ends)
            links.set(name, Self.link(cable, ends, retaining: former[name]))
            linkCount += 1
        }
        if links != former { document.set("links", .object(links)) }
        updateNodes(for: links)
    }

    // MARK: Nodes

    /// An address identifies a device, or else a name that only one device and one agent have.
    private mutating func identify(_ agents: [KnownAgent], in inventory: NetBoxInventory) {
        var byAddress: [IPAddress: Set<Int>] = [:]
        for (id, device) in inventory.devices {
            for address in device.addresses { byAddress[address, default: []].insert(id) }
        }
        let byName = HostNameIndex(
            inventory.devices.map { (name: $0.value.name, element: $0.key) } + inventory.chassisNames)
        let namesakes = Dictionary(grouping: agents, by: \.hostName)
        var claims: [Int: [(agent: KnownAgent, node: String?, hasAddress: Bool)]] = [:]
        for agent in agents {
            let hostName = namesakes[agent.hostName]?.count == 1 ? agent.hostName : nil
            let node = topology.node(of: agent.address, hostName: hostName)?.name ?? hostName
            let addressed = Array(byAddress[agent.address] ?? [])
            let named = [node, hostName].compactMap(\.self).map { byName.closest(to: HostName($0)) }
            guard let id = ([addressed] + named).first(where: { $0.count == 1 })?.first else { continue }
            claims[id, default: []].append((agent, node, addressed == [id]))
        }
        for (id, all) in claims.ordered(by: { $0.key < $1.key }) {
            guard let claim = all.count == 1 ? all[0] : all.first(where: \.hasAddress) else { continue }
            guard claim.agent.isSwitch else {
                nodeOfDevice[id] = nil
                continue
            }
            reportingDevices.insert(id)
            if let node = claim.node {
                nodeOfDevice[id] = node
                continue
            }
            let name = inventory.devices[id]?.name ?? ""
            let isUnique = !name.isEmpty && byName.closest(to: HostName(name)) == [id]
            let node = isUnique && !isUsersNode(name) ? name : claim.agent.address.description
            nodeOfDevice[id] = node
            agentOfNewNode[node] = claim.agent.address
        }
    }

    /// An imported node has only `agent` and the marker.
    private func isUsersNode(_ name: String) -> Bool {
        guard let node = topology.document["nodes"]?[name]?.object else { return false }
        return node[Self.marker] == nil || node.count != 2
    }

    private mutating func updateNodes(for links: JSONObject) {
        var linked: Set<String> = []
        for link in links.members {
            for case .string(let node)? in [link.value["node1"], link.value["node2"]] { linked.insert(node) }
        }
        let former = document["nodes"]?.object ?? JSONObject()
        var nodes = JSONObject()
        for node in former.members where linked.contains(node.name) || isUsersNode(node.name) {
            nodes.set(node.name, node.value)
        }
        for (name, agent) in agentOfNewNode.ordered(by: { $0.key < $1.key }) {
            guard linked.contains(name), !isUsersNode(name) else { continue }
            var node = JSONObject()
            node.set("agent", .string(agent.description))
            node.set(Self.marker, .bool(true))
            nodes.set(name, .object(node))
        }
        if nodes != former { document.set("nodes", .object(nodes)) }
    }

    // MARK: Links

    /// The cables with the members of each virtual chassis as one device, and without those inside a chassis.
    private func externalCables(of inventory: NetBoxInventory) -> [NetBoxInventory.Cable] {
        var owners: [Int: Int] = [:]
        for chassis in inventory.chassis.values {
            // A member that has an agent now takes precedence over one that only a stored link names.
            let known = chassis.members.filter { nodeOfDevice[$0] != nil }
            guard let owner = known.first(where: reportingDevices.contains) ?? known.first else { continue }
            let isOneNode = known.allSatisfy { nodeOfDevice[$0] == nodeOfDevice[owner] }
            guard isOneNode else { continue }
            for member in chassis.members { owners[member] = owner }
        }
        func merged(_ interface: NetBoxInventory.Interface) -> NetBoxInventory.Interface {
            NetBoxInventory.Interface(device: owners[interface.device] ?? interface.device, name: interface.name)
        }
        return inventory.cables.compactMap { cable -> NetBoxInventory.Cable? in
            let first = merged(cable.first)
            let second = merged(cable.second)
            let isStackingCable = first.device == second.device && cable.first.device != cable.second.device
            return isStackingCable ? nil : NetBoxInventory.Cable(first: first, second: second)
        }
    }

    /// Those at switches.
    private func ends(of cable: NetBoxInventory.Cable) -> [Topology.LinkEnd] {
        [cable.first, cable.second].compactMap { interface in
            nodeOfDevice[interface.device].map { Topology.LinkEnd(node: $0, port: interface.name) }
        }
    }

    /// - Parameter ports: by node, in any spelling.
    private static func ends(among all: [Topology.LinkEnd], named ports: [String: [String]]) -> Set<Topology.LinkEnd> {
        var found: Set<Topology.LinkEnd> = []
        for (node, ends) in Dictionary(grouping: all, by: \.node) {
            guard let names = ports[node] else { continue }
            let index = InterfaceIndex(ends.map { NamedInterface(ifIndex: 0, name: $0.port, otherNames: []) })
            for port in names.flatMap(index.interfaces(named:)).compactMap(\.name) {
                found.insert(Topology.LinkEnd(node: node, port: port))
            }
        }
        return found
    }

    /// The name of a link is a segment of URLs.
    private static func name(_ ends: [Topology.LinkEnd]) -> String {
        String(ends.map { "\($0.node):\($0.port)" }.joined(separator: "-").map { $0 == "/" ? "_" : $0 })
    }

    /// - Parameter former: a user may have added tags to it.
    private static func link(
        _ cable: NetBoxInventory.Cable, _ ends: [Topology.LinkEnd], retaining former: JSONValue?
    ) -> JSONValue {
        var link = former?.object ?? JSONObject()
        for (number, end) in zip(1..., ends) {
            link.set("node\(number)", .string(end.node))
            link.set("port\(number)", .string(end.port))
        }
        link.set(marker, .array([cable.first.device, cable.second.device].map { .number(Double($0)) }))
        return .object(link)
    }
}
