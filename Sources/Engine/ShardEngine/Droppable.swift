// What shards drop when the process is short of memory, the least useful state first.

internal import Bytes
package import QueryScope

/// Kinds of state to drop, in this order.
package enum Droppable: CaseIterable, Sendable {
    /// Agents that have sent a single datagram, as forged ones do.
    case agentsHeardOnce
    case agentsSilentForMinutes, agentsSilentForAMinute
    /// For each definition, the flows of the half of the agents with the smallest flows.
    case smallFlows
    /// The tenth of the agents that appeared last.
    case newestAgents
}

/// Minimum age of agents with a single datagram: others send their second one by then. Unit: nanoseconds.
private let patience: Int64 = 2_000_000_000
private let minute: Int64 = 60_000_000_000

extension [Shard] {
    /// Drops state of the shards of one thread.
    /// - Parameter instant: the latest arrival time. Unit: nanoseconds since the Unix epoch.
    package func drop(_ what: Droppable, at instant: Int64) -> Dropped {
        switch what {
        case .agentsHeardOnce:
            return dropAgents { $0.statistics.datagrams <= 1 && instant - $0.lastArrival > patience }
        case .agentsSilentForMinutes: return dropAgents { instant - $0.lastArrival > 5 * minute }
        case .agentsSilentForAMinute: return dropAgents { instant - $0.lastArrival > minute }
        case .smallFlows: return dropSmallFlows(at: instant)
        case .newestAgents:
            let agents = flatMap { $0.agents.values }.ordered {
                ($0.firstArrival, $0.address) < ($1.firstArrival, $1.address)
            }
            let newest = Set(agents.suffix((agents.count + 9) / 10).map(\.address))
            return dropAgents { newest.contains($0.address) }
        }
    }

    private func dropAgents(where isDropped: (Agent) -> Bool) -> Dropped {
        reduce(into: Dropped()) { $0.add($1.dropAgents(where: isDropped)) }
    }

    private func dropSmallFlows(at instant: Int64) -> Dropped {
        var dropped = Dropped()
        for flow in 0..<(first?.flows.count ?? 0) {
            let largest = flatMap { $0.agents.values.compactMap { $0.flow(flow)?.largest(at: instant) } }.ordered()
            guard !largest.isEmpty else { continue }
            let median = largest[largest.count / 2]
            for shard in self { dropped.add(shard.dropFlows(flow) { $0.largest(at: instant) <= median }) }
        }
        return dropped
    }
}

extension Shard {
    fileprivate func dropAgents(where isDropped: (Agent) -> Bool) -> Dropped {
        let leaving = agents.values.filter(isDropped)
        guard !leaving.isEmpty else { return Dropped() }
        for agent in leaving { closeLogs(of: agent) }
        let addresses = Set(leaving.map(\.address))
        agents = agents.filter { !addresses.contains($0.key) }
        resting = RestingCounters()
        return note(Dropped(agents: UInt64(leaving.count)))
    }

    fileprivate func dropFlows(_ flow: Int, where isDropped: (FlowState) -> Bool) -> Dropped {
        var count = 0
        for agent in agents.values {
            guard let state = agent.flow(flow), isDropped(state) else { continue }
            count += state.flowCount
            closeLog(of: state, agent)
            agent.dropFlows(flow)
        }
        return note(Dropped(flows: UInt64(count)))
    }

    private func note(_ dropped: Dropped) -> Dropped {
        self.dropped.add(dropped)
        return dropped
    }
}

extension FlowState {
    fileprivate var flowCount: Int { sources.reduce(0) { $0 + table.places(of: $1).count } }

    fileprivate func largest(at instant: Int64) -> Double {
        sources.compactMap { top(source: $0, at: instant)?.value }.max() ?? 0
    }
}
