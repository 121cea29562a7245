// The `{agents}` part of a query: selects agents, and some of their rows.

package import Bytes
internal import NetworkTopology

package enum AgentSelector: Hashable, Sendable {
    case all
    /// Agents by address, by host name, or by the name of their node in the topology.
    case listed(addresses: Set<IPAddress>, names: Set<String>)
    /// Agents or ports in the topology; without a topology they select nothing.
    case topology, edge, core
    /// Made by ``restricted(to:)``, so it is never nested.
    indirect case restricted(AgentSelector, PortRestriction)

    /// Parses `ALL`, `TOPOLOGY`, `EDGE`, `CORE`, or addresses and host names separated by `;` or `,`.
    package init(_ text: String) throws(QueryError) {
        let parts = text.split(whereSeparator: { $0 == ";" || $0 == "," }).map(String.init)
        guard let first = parts.first else {
            throw QueryError("no agent specified: use an address, a host name, a list, or ALL")
        }
        guard parts.count <= QueryLimits.agentsMax else {
            throw QueryError("too many agents (\(parts.count)); the limit is \(QueryLimits.agentsMax)")
        }
        if parts.count == 1, let selector = AgentSelector.words[first] {
            self = selector
            return
        }
        // As the name of an agent the word would silently select nothing.
        if let word = parts.first(where: { AgentSelector.words[$0] != nil }) {
            throw QueryError("\(word) cannot be part of an agent list; query it separately")
        }
        self.init(listing: parts)
    }

    private static let words: [String: AgentSelector] = ["ALL": .all, "TOPOLOGY": .topology, "EDGE": .edge, "CORE": .core]

    package init(listing parts: [String]) {
        var addresses: Set<IPAddress> = [], names: Set<String> = []
        for part in parts {
            if let address = IPAddress(part) { addresses.insert(address.unmapped) } else { names.insert(part) }
        }
        self = .listed(addresses: addresses, names: names)
    }

    /// Whether selecting an agent selects all of its rows.
    package var selectsAllSources: Bool { base != .edge && base != .core && restriction.isOfAgentsOnly }

    /// Whether it selects by the links of the topology, which change over time.
    package var dependsOnLinks: Bool { [.topology, .edge, .core].contains(base) }

    /// The names that select an agent with this host name.
    package static func spellings(of hostName: String) -> [String] {
        let name = HostName(hostName)
        return [hostName, String(hostName.prefix { $0 != "." }), name.text, name.label]
    }
}
