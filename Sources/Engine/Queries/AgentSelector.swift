// The `{agents}` part of a query: selects agents, and some of their rows.

package import Bytes
internal import Labels
internal import NetworkTopology
package import ShardEngine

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

    package func selects(_ view: AgentView) -> Bool {
        switch self {
        case .all: true
        case .restricted(let base, let restriction): restriction.ports(of: view.agent.address) != nil && base.selects(view)
        case .topology, .edge, .core: view.nodeName != nil
        case .listed(let addresses, let names):
            addresses.contains(view.agent.address)
                || !names.isEmpty
                    && (view.hostName.map { AgentSelector.spellings(of: $0).contains(where: names.contains) } == true
                        || view.nodeNames.contains(where: names.contains))
        }
    }

    /// Whether selecting an agent selects all of its rows.
    package var selectsAllSources: Bool { base != .edge && base != .core && restriction.isOfAgentsOnly }

    /// Whether a row of a selected agent is part of the answer.
    package func selects(_ view: AgentView, source: Int) -> Bool {
        switch self {
        case .all, .listed, .topology: true
        case .edge: view.portClass(source) == .edge
        case .core: view.portClass(source) == .core
        case .restricted(let base, let restriction):
            base.selects(view, source: source) && restriction.selects(view, source: source)
        }
    }

    /// The names that select an agent with this host name.
    package static func spellings(of hostName: String) -> [String] {
        let name = HostName(hostName)
        return [hostName, String(hostName.prefix { $0 != "." }), name.text, name.label]
    }
}

extension [Shard] {
    /// The selected agents that are visible at the instant.
    package func views(of selector: AgentSelector, at instant: Instant) -> [AgentView] {
        var views: [AgentView] = []
        forEachView(of: selector, at: instant) { views.append($0) }
        return views
    }

    /// Calls `body` with each of them, without creating a list.
    /// - Parameter parts: the data that `body` will read, for prefetching.
    package func forEachView(
        of selector: AgentSelector, at instant: Instant, reading parts: AgentParts = .none, _ body: (AgentView) -> Void
    ) {
        guard case .listed(let addresses, let names) = selector.base, names.isEmpty else {
            return forEachView(at: instant, reading: parts) { if selector.selects($0) { body($0) } }
        }
        for address in addresses.ordered() {
            for shard in self {
                guard let agent = shard.agents[address] else { continue }
                let view = AgentView(agent, at: instant, of: shard)
                if view.isVisible, selector.selects(view) { body(view) }
                break
            }
        }
    }
}
