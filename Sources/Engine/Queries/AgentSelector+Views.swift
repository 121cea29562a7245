// Applies agent selectors to the live state of shards.

internal import AgentRecords
internal import Bytes
internal import Labels
package import QueryScope
package import ShardEngine

extension AgentSelector {
    package func selects(_ view: AgentView) -> Bool {
        switch self {
        case .all: true
        case .restricted(let base, let restriction):
            restriction.ports(of: view.agent.address) != nil && base.selects(view)
        case .topology, .edge, .core: view.nodeName != nil
        case .listed(let addresses, let names):
            addresses.contains(view.agent.address) || !names.isEmpty && view.hasName(among: names)
        }
    }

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
}

extension AgentSelector {
    /// nil unless it selects by address only.
    fileprivate var addresses: Set<IPAddress>? {
        guard case .listed(let addresses, let names) = base, names.isEmpty else { return nil }
        return addresses
    }

    var listsFewAgents: Bool { addresses.map { $0.count <= 16 } ?? false }
}

extension AgentView {
    fileprivate func hasName(among names: Set<String>) -> Bool {
        func isListed(_ name: String?) -> Bool {
            name.map { AgentSelector.spellings(of: $0).contains(where: names.contains) } ?? false
        }
        return isListed(hostName) || isListed(assignedNames?.name) || nodeNames.contains(where: names.contains)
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
        // Each address is looked up in each shard, which for a long list takes longer than testing each agent.
        guard let addresses = selector.addresses, selector.listsFewAgents || addresses.count * count < queriedAgentCount
        else {
            return forEachView(at: instant, reading: parts) { if selector.selects($0) { body($0) } }
        }
        for address in addresses.ordered() {
            for shard in self {
                guard let agent = shard.queriedAgent(address) else { continue }
                let view = AgentView(agent, at: instant, of: shard)
                if view.isVisible, selector.selects(view) { body(view) }
                break
            }
        }
    }
}

extension PortRestriction {
    func selects(_ view: AgentView, source: Int) -> Bool {
        let isListed = ports(of: view.agent.address)?.contains(view.ifIndex(ofSource: source) ?? 0) ?? false
        let isLabeled = dated?[view.agent.address][view.ifIndex(ofSource: source) ?? 0].last ?? true
        return isListed && isLabeled && attributes.selects(view, source: source)
    }
}
