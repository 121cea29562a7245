// Turns the cables of a file into a topology document.

internal import Bytes
package import JSON
package import NetworkTopology

extension TopologyFile {
    /// - Parameters:
    ///   - base: its links stay, unless the file connects one of their ports differently.
    ///   - interfaces: those that a node's agent reports.
    ///   - skipsConflicts: whether a second cable at a port is left out. Until the names are resolved, it may be the
    ///     same cable.
    ///   - isExcluded: whether the cables of a node are left out.
    package func document(
        addingTo base: Topology, interfaces: (_ node: String) -> [NamedInterface] = { _ in [] },
        skipsConflicts: Bool = false,
        excluding isExcluded: (String) -> Bool
    ) throws -> JSONValue {
        if let ownDocument { return try document(of: ownDocument, addingTo: base, excluding: isExcluded) }
        var names = NodeNames(base.nodes.map(\.name))
        var byEnd: [Topology.LinkEnd: Cable] = [:]
        var accepted: [Cable] = []
        var ports = PortNames()
        for var cable in cables where !isExcluded(cable.ends.0.node) && !isExcluded(cable.ends.1.node) {
            if hasReportedNames {
                cable.ends = (names.resolve(cable.ends.0), names.resolve(cable.ends.1))
                ports.resolve(&cable, interfaces)
            }
            let (a, b) = cable.ends
            guard a != b else { throw ImportError(cable.origin, "\(a.text) is connected to itself") }
            // Many files list each cable from both sides.
            if let known = byEnd[a]?.ends, known == (a, b) || known == (b, a) { continue }
            if skipsConflicts, byEnd[a] != nil || byEnd[b] != nil { continue }
            for end in [a, b] {
                guard let other = byEnd.updateValue(cable, forKey: end) else { continue }
                throw ImportError(
                    cable.origin,
                    """
                    \(end.text) is already connected (\(other.origin)); correct the file, or leave out patch panels \
                    with exclude=NAME
                    """
                )
            }
            accepted.append(cable)
        }
        guard !accepted.isEmpty else {
            throw ImportError(nil, (["found no links"] + warnings.prefix(3)).joined(separator: "; "))
        }

        var links = JSONObject()
        var unchanged: Set<Topology.LinkEnd> = []
        let baseLinks = base.document["links"]
        for link in base.links {
            let known = (byEnd[link.end1] ?? byEnd[link.end2])?.ends ?? (link.end1, link.end2)
            guard known == (link.end1, link.end2) || known == (link.end2, link.end1), let json = baseLinks?[link.name]
            else { continue }
            links.set(link.name, json)
            unchanged.formUnion([link.end1, link.end2])
        }
        var counts: [String: Int] = [:]
        for (a, b) in accepted.map(\.ends) where !unchanged.contains(a) {
            let pair = "\(a.node)-\(b.node)"
            var name = pair
            var link = JSONObject()
            while links[name] != nil {
                counts[pair, default: 1] += 1
                name = "\(pair)-\(counts[pair, default: 1])"
            }
            for (member, text) in [("node1", a.node), ("port1", a.port), ("node2", b.node), ("port2", b.port)] {
                link.set(member, .string(text))
            }
            links.set(name, .object(link))
        }
        var document = base.document
        if accepted.contains(where: { $0.ifIndex != nil }) { document.set("nodes", nodes(of: base, adding: accepted)) }
        let replaced = base.links.flatMap { [$0.end1, $0.end2] }.filter { !unchanged.contains($0) && byEnd[$0] == nil }
        for end in replaced { removeNumberedPort(end, from: &document) }
        document.set("links", .object(links))
        return .object(document)
    }

    /// An earlier import may have known a port only by its ifIndex. That entry would hide the link that names it now.
    private func removeNumberedPort(_ end: Topology.LinkEnd, from document: inout JSONObject) {
        guard UInt32(end.port) != nil, var nodes = document["nodes"]?.object, var node = nodes[end.node]?.object,
            let ports = node["ports"]?.object, let port = ports[end.port]?.object, port.count == 1,
            port["ifindex"] == .string(end.port)
        else { return }
        node.set("ports", .object(ports.without(end.port)))
        nodes.set(end.node, .object(node))
        document.set("nodes", .object(nodes))
    }

    /// Adds the ports that are known by their ifIndex.
    private func nodes(of base: Topology, adding cables: [Cable]) -> JSONValue {
        var nodes = base.document["nodes"]?.object ?? JSONObject()
        let numbered = Dictionary(grouping: cables.filter { $0.ifIndex != nil }, by: \.ends.1.node)
        for (name, cables) in numbered.ordered(by: { $0.key < $1.key }) {
            var node = nodes[name]?.object ?? JSONObject()
            var ports = node["ports"]?.object ?? JSONObject()
            for cable in cables where ports[cable.ends.1.port] == nil {
                var port = JSONObject()
                port.set("ifindex", .string(String(cable.ifIndex ?? 0)))
                ports.set(cable.ends.1.port, .object(port))
            }
            node.set("ports", .object(ports))
            nodes.set(name, .object(node))
        }
        return .object(nodes)
    }
}

/// Gives a port the name that its agent reports. A device and its neighbor may name it differently, which would make
/// two links of one cable.
private struct PortNames {
    private var nodes: [String: (index: InterfaceIndex, names: [UInt32: String?])] = [:]

    mutating func resolve(_ cable: inout Cable, _ interfaces: (String) -> [NamedInterface]) {
        cable.ends.0 = resolve(cable.ends.0, ifIndex: nil, interfaces) ?? cable.ends.0
        guard let end = resolve(cable.ends.1, ifIndex: cable.ifIndex, interfaces) else { return }
        cable.ends.1 = end
        cable.ifIndex = nil
    }

    private mutating func resolve(_ end: Topology.LinkEnd, ifIndex: UInt32?, _ interfaces: (String) -> [NamedInterface])
        -> Topology
        .LinkEnd?
    {
        if nodes[end.node] == nil {
            let all = interfaces(end.node)
            nodes[end.node] = (InterfaceIndex(all), Dictionary(all.map { ($0.ifIndex, $0.name) }) { first, _ in first })
        }
        guard let (index, names) = nodes[end.node],
            let name = index.interfaces(named: end.port).first?.name ?? ifIndex.flatMap({ names[$0] ?? nil })
        else { return nil }
        return Topology.LinkEnd(node: end.node, port: name)
    }
}

/// Gives a device one name where some sources have its domain or capital letters and others do not.
private struct NodeNames {
    private var exact: [HostName: String] = [:]
    private var byLabel: [String: [String]] = [:]

    init(_ names: [String]) { for name in names { register(name) } }

    mutating func resolve(_ end: Topology.LinkEnd) -> Topology.LinkEnd {
        let name = HostName(end.node)
        let isAddress = IPAddress(end.node) != nil
        let similar =
            name.domain.isEmpty
            ? byLabel[name.label].flatMap { $0.count == 1 ? $0[0] : nil } : exact[name.withoutDomain]
        if let known = exact[name] ?? (isAddress ? nil : similar) {
            return Topology.LinkEnd(node: known, port: end.port)
        }
        register(end.node)
        return end
    }

    private mutating func register(_ text: String) {
        exact[HostName(text)] = text
        byLabel[HostName(text).label, default: []].append(text)
    }
}

extension Topology.LinkEnd {
    fileprivate var text: String { "port \(JSONValue.quotedPrefix(of: port)) of \(JSONValue.quotedPrefix(of: node))" }
}
