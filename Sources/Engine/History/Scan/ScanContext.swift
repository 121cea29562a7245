// The dependencies of a scan, and the scan of datagrams that flow queries and captures share.

package import BGP
internal import Bytes
package import FlowLanguage
package import NetworkTopology
internal import Queries
package import ShardEngine

/// Groups, maps, the topology and routes are those of the time of the query.
package struct ScanContext: Sendable {
    let store: HistoryStore
    let environment: FlowEnvironment
    let topology: Topology
    let routes: AgentRoutes?
    let deviceNames: DeviceDirectory
    let profiles: [IPAddress: AgentProfile]
    let isCancelled: @Sendable () -> Bool

    package init(
        store: HistoryStore, environment: FlowEnvironment, topology: Topology, routes: AgentRoutes?, deviceNames: DeviceDirectory = [:],
        isCancelled: @escaping @Sendable () -> Bool
    ) {
        self.store = store
        self.environment = environment
        self.topology = topology
        self.routes = routes
        self.deviceNames = deviceNames
        self.isCancelled = isCancelled
        profiles = store.profiles.byAgent
    }

    /// The agents that a selector lists; nil if it does not list them.
    func addresses(_ selector: AgentSelector) -> Set<IPAddress>? {
        guard case .listed(let addresses, let names) = selector else { return nil }
        guard !names.isEmpty else { return addresses }
        let named = profiles.filter { agent, profile in
            guard let hostName = profile.hostName else { return false }
            return (AgentSelector.spellings(of: hostName) + topology.nodeNames(of: agent, hostName: hostName)).contains(
                where: names.contains)
        }
        return addresses.union(named.keys).union(names.compactMap { topology.node(named: $0)?.agent })
    }

    /// Calls `body` with each selected datagram's entry and payload, its agent, and the number of datagrams that it represents.
    func scanDatagrams(_ selection: Selection, _ body: (Entry, RawSpan, ScannedAgent, _ weight: Int) -> Void) -> ScanReport {
        var report = ScanReport()
        guard let bounds = selection.bounds else { return report }
        let snapshot = HistorySnapshot(store), pinnedParts = snapshot.pinnedParts(in: bounds, level: selection.level)
        let parts = snapshot.datagramParts(in: bounds, level: selection.level)
        let pinnable = pinnedParts.reduce(into: Intervals()) { $0.insert($1.interval) }
        let levelMax = parts.map(\.level).max() ?? 0, oneInMax = levelMax > 0 ? snapshot.oneIn(level: levelMax, in: bounds) : 1
        var agents = ScannedAgents(self, selection, pins: snapshot.metadata.pins), levelSeen = 0
        let listed = addresses(selection.agents)
        report.unreadable = snapshot.read(parts + pinnedParts, agents: listed, isCancelled: isCancelled) { entry, payload, part in
            guard let agent = agents[entry.agent], agent.times.contains(entry.arrival) else { return }
            let isPinned = agent.pins.contains(entry.arrival) && pinnable.contains(entry.arrival), level = max(part.level, entry.level)
            guard isPinned == (part.layer == Layer.pinned), entry.rank >= level else { return }
            let weight = Int(entry.weight) * Layer.oneIn(level: level, rarity: entry.rarity)
            // Downsampling may have left none of the agent's datagrams in the coarsest interval.
            let coarsest = Layer.oneIn(level: agent.coarsestLevel(among: parts, pinnable: pinnable), rarity: entry.rarity)
            report.coarsest = max(report.coarsest, weight, coarsest)
            levelSeen = max(levelSeen, isPinned ? levelMax : level)
            body(entry, payload, agent, weight)
        }
        // Downsampling may have left nothing, which must not look like a complete result.
        if levelSeen == 0 { report.coarsest = max(report.coarsest, oneInMax) }
        return report
    }
}
