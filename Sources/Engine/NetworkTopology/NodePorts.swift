/// The interfaces of one agent in a topology, and which of them are ends of links. A separate table per agent, so that its node
/// is looked up once and each sample then needs only two small look-ups.
package struct NodePorts: Sendable {
    package struct Place: Hashable, Sendable {
        package let node: String
        package let port: String
        /// The link that ends here; nil for an edge port.
        package let link: String?
    }

    private var byIfIndex: [UInt32: Place] = [:]
    private var byName: [String: Place] = [:]
    /// The ports that have no ifIndex, and the interfaces that `match` has found for them.
    private var unnumbered: [String] = [], matched: [UInt32: Place] = [:]
    /// The ifIndexes of the ports that follow their names.
    private var provisional: Set<UInt32> = []

    /// - Parameter ends: the ends of links at this node.
    init(_ node: Topology.Node, ends: [Topology.LinkEnd], linkOfEnd: [Topology.LinkEnd: String]) {
        for port in node.ports {
            let link = linkOfEnd[Topology.LinkEnd(node: node.name, port: port.name)]
            let place = Place(node: node.name, port: port.name, link: link)
            byName[port.name] = place
            if port.ifIndex == nil { unnumbered.append(port.name) }
            // If two ports have the same ifindex, an end of a link is preferred, then the first one.
            if let ifIndex = port.ifIndex, byIfIndex[ifIndex]?.link == nil, link != nil || byIfIndex[ifIndex] == nil {
                byIfIndex[ifIndex] = place
                if port.followsName { provisional.insert(ifIndex) } else { provisional.remove(ifIndex) }
            }
        }
        for end in ends where byName[end.port] == nil {
            byName[end.port] = Place(node: end.node, port: end.port, link: linkOfEnd[end])
            unnumbered.append(end.port)
        }
    }

    /// Adds the ports of another node with the same agent; existing ones are kept.
    mutating func add(_ other: NodePorts) {
        provisional.formUnion(other.provisional.filter { byIfIndex[$0] == nil })
        byIfIndex.merge(other.byIfIndex) { known, _ in known }
        unnumbered += other.unnumbered.filter { byName[$0] == nil }
        byName.merge(other.byName) { known, _ in known }
    }

    package var dependsOnNames: Bool { !unnumbered.isEmpty || !provisional.isEmpty }

    /// Whether the interface is a port of the topology, whatever the agent calls it.
    package func isFixed(_ ifIndex: UInt32) -> Bool { byIfIndex[ifIndex] != nil && !provisional.contains(ifIndex) }

    /// A port that was only renamed retains its ifIndex. Once a name has moved, names take precedence.
    private mutating func followRenumbering(_ interfaces: [NamedInterface]) {
        let names = Set(provisional.compactMap { byIfIndex[$0]?.port })
        let differing = interfaces.filter { $0.name != nil && $0.name != byIfIndex[$0.ifIndex]?.port }
        guard differing.compactMap(\.name).contains(where: names.contains) else { return }
        for interface in differing where provisional.contains(interface.ifIndex) { byIfIndex[interface.ifIndex] = nil }
    }

    /// Finds the interfaces of the ports that the topology names differently from the agent. An interface is at most one port.
    /// - Returns: the ports that have neither an ifIndex nor an interface.
    @discardableResult package mutating func match(_ interfaces: @autoclosure () -> [NamedInterface]) -> [Place] {
        guard dependsOnNames else { return [] }
        let interfaces = interfaces(), names = Set(interfaces.compactMap(\.name))
        followRenumbering(interfaces)
        let missing = unnumbered.filter { !names.contains($0) }
        guard !missing.isEmpty else { return [] }
        let index = InterfaceIndex(interfaces), matches = missing.map(index.match)
        var found: Set<String> = []
        for likeness in InterfaceIndex.Likeness.allCases {
            for case (let name, let match?) in zip(missing, matches) where match.likeness == likeness {
                guard match.interfaces.allSatisfy({ place(ifIndex: $0.ifIndex, ifName: $0.name) == nil }) else { continue }
                for interface in match.interfaces { matched[interface.ifIndex] = byName[name] }
                found.insert(name)
            }
        }
        return missing.filter { !found.contains($0) }.compactMap { byName[$0] }
    }

    /// The port to which the topology gives this ifIndex.
    package func place(numbered ifIndex: UInt32) -> Place? { byIfIndex[ifIndex] }

    /// The port of an interface, found by its ifIndex if the topology has one, or else by its name. nil: the topology does not
    /// mention the interface, so it is an edge port.
    package func place(ifIndex: UInt32?, ifName: String?) -> Place? {
        if let ifIndex, let place = byIfIndex[ifIndex] { return place }
        return ifName.flatMap { byName[$0] } ?? ifIndex.flatMap { matched[$0] }
    }

    /// The link that ends at an interface; nil when there is none.
    package func linkName(ifIndex: UInt32?, ifName: String?) -> String? {
        place(ifIndex: ifIndex, ifName: ifName)?.link
    }

    /// The link of each aggregate and member, by ifIndex, for LAGs that have one: that of the LAG's first interface with a link.
    package func links(ofLAGs lags: [[UInt32]], name: (_ ifIndex: UInt32) -> String?) -> [UInt32: String] {
        var links: [UInt32: String] = [:]
        for interfaces in lags {
            guard let link = interfaces.compactMap({ linkName(ifIndex: $0, ifName: name($0)) }).first else { continue }
            // LAGs overlap only if the agent is wrong; the result must still not depend on their order.
            for ifIndex in interfaces { links[ifIndex] = min(links[ifIndex] ?? link, link) }
        }
        return links
    }
}
