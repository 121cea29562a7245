// The network as its operators describe it: switches, and the links between their ports.
//
// A topology is built when it is defined and never changes. It keeps the document as given, because GET returns it, unknown
// members included.

package import Bytes
package import JSON

package struct Topology: Sendable {
    package struct Port: Sendable {
        package let name: String
        /// nil: found by the interface's name.
        package let ifIndex: UInt32?
        package let tags: JSONObject
        /// What the operator states that it leads to.
        package let kind: String?
        /// Whether `ifIndex` applies only until the agent reports the name at another interface.
        package let followsName: Bool

        /// The values of `kind` that have a meaning.
        package static let kinds = ["fabric", "host", "external", "virtual", "lag", "unused", "unknown"]

        package init(name: String, ifIndex: UInt32?, tags: JSONObject, kind: String? = nil, followsName: Bool = false) {
            self.followsName = followsName
            self.kind = kind
            self.name = name
            self.ifIndex = ifIndex
            self.tags = tags
        }
    }

    package struct Node: Sendable {
        package let name: String
        /// nil: found by the agent's host name.
        package let agent: IPAddress?
        /// The ports listed under the node; ends of links may be missing here.
        package let ports: [Port]
        package let tags: JSONObject

        package init(name: String, agent: IPAddress?, ports: [Port], tags: JSONObject) {
            self.name = name
            self.agent = agent
            self.ports = ports
            self.tags = tags
        }
    }

    package struct LinkEnd: Hashable, Sendable {
        package let node: String
        package let port: String

        package init(node: String, port: String) {
            self.node = node
            self.port = port
        }
    }

    package struct Link: Sendable {
        package let name: String
        /// The end given by `node1` and `port1`.
        package let end1: LinkEnd
        /// The end given by `node2` and `port2`.
        package let end2: LinkEnd
        package let tags: JSONObject

        package init(name: String, end1: LinkEnd, end2: LinkEnd, tags: JSONObject) {
            self.name = name
            self.end1 = end1
            self.end2 = end2
            self.tags = tags
        }

        /// The other end as seen from a node; nil when the link does not touch that node.
        package func end(oppositeTo node: String) -> LinkEnd? {
            if end1.node == node { return end2 }
            return end2.node == node ? end1 : nil
        }
    }

    package static let empty = Topology(document: JSONObject(), nodes: [], links: [])

    /// Incremented by each accepted change; 0 before the first. Not compared by `==`.
    package var version: UInt64 = 0

    /// The document as given, without `version`.
    package let document: JSONObject

    /// The members of `nodes`, then nodes that only links mention, each in the given order.
    package let nodes: [Node]
    /// The links in the given order.
    package let links: [Link]

    private let index: TopologyIndex

    /// - Parameter listed: the members of `nodes`. Complexity: linear in nodes, ports and links.
    package init(document: JSONObject, nodes listed: [Node], links: [Link]) {
        self.document = document
        self.links = links
        nodes = listed + Topology.nodesOnlyInLinks(links, listed: listed)
        index = TopologyIndex(nodes: nodes, links: links)
    }

    private static func nodesOnlyInLinks(_ links: [Link], listed: [Node]) -> [Node] {
        var known = Set(listed.map(\.name))
        var nodes: [Node] = []
        for link in links {
            for end in [link.end1, link.end2] where known.insert(end.node).inserted {
                nodes.append(Node(name: end.node, agent: nil, ports: [], tags: JSONObject()))
            }
        }
        return nodes
    }

    // MARK: Look-up by name

    package var isEmpty: Bool { nodes.isEmpty && links.isEmpty }

    package func node(named name: String) -> Node? { index.nodes[name].map { nodes[$0] } }

    package func link(named name: String) -> Link? { index.links[name].map { links[$0] } }

    /// The links of a node in the given order; empty for an unknown node.
    package func links(of node: String) -> [Link] {
        index.nodes[node].map { index.linksOfNode[$0].map { links[$0] } } ?? []
    }

    // MARK: Look-up by agent

    /// The names of all nodes of an agent: those with its address, or else the one with its host name.
    package func nodeNames(of agent: IPAddress, hostName: String?) -> [String] {
        let named = index.nodesOfAgent[agent.unmapped] ?? []
        return (named.isEmpty ? nodePosition(hostName: hostName).map { [$0] } ?? [] : named).map { nodes[$0].name }
    }

    /// The node of an agent: the first with its address, or else the one with its host name, regardless of case and domain
    /// where that is unambiguous. nil: the agent is not in the topology.
    package func node(of agent: IPAddress, hostName: String?) -> Node? {
        (index.nodesOfAgent[agent.unmapped]?.first ?? nodePosition(hostName: hostName)).map { nodes[$0] }
    }

    /// The ports of an agent's node; if several nodes have the agent's address, the ports of all of them.
    package func ports(of agent: IPAddress, hostName: String?) -> NodePorts? {
        (index.portTableOfAgent[agent.unmapped] ?? nodePosition(hostName: hostName)).map { index.portTables[$0] }
    }

    private func nodePosition(hostName: String?) -> Int? {
        guard let hostName, !hostName.isEmpty, !nodes.isEmpty else { return nil }
        if let position = index.nodes[hostName] { return position }
        if let dot = hostName.firstIndex(of: "."), let position = index.nodes[String(hostName[..<dot])] { return position }
        let similar = index.nodesByHostName.closest(to: HostName(hostName))
        return similar.count == 1 ? similar[0] : nil
    }
}

extension Topology: Equatable {
    /// Compares the documents; versions do not count.
    package static func == (a: Topology, b: Topology) -> Bool { a.document == b.document }
}
