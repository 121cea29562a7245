// Logged and exported flows: those that end become records in the outbox.

internal import Bytes
internal import FlowLanguage

extension Shard {
    /// Advances time, and reports flows that have been silent too long. The records do not depend on when this is called, as
    /// long as no datagram with an earlier arrival follows.
    package func advance(to instant: Int64) {
        guard !loggedFlows.isEmpty else { return }
        for agent in agents.values {
            for place in loggedFlows {
                guard let state = agent.flow(place) else { continue }
                state.log?.advance(to: max(0, instant), into: &endedFlows)
                reportEnded(state, of: agent)
            }
        }
    }

    /// Adds the current sample to the log.
    func log(_ match: FlowMatch, _ state: FlowState, source: Int, of agent: Agent, arrival: Int64) {
        state.log?.add(match, source: source, at: arrival, into: &endedFlows)
        reportEnded(state, of: agent)
    }

    /// Reports all open flows, because no other process will continue them.
    package func closeLogs() {
        for agent in agents.values { closeLogs(of: agent) }
    }

    /// Reports the open flows of an agent that is removed.
    func closeLogs(of agent: Agent) {
        for place in loggedFlows {
            if let state = agent.flow(place) { closeLog(of: state, agent) }
        }
    }

    /// Ends the open flow records of one definition.
    func closeLog(of state: FlowState, _ agent: Agent) {
        state.log?.close(into: &endedFlows)
        reportEnded(state, of: agent)
    }

    private func reportEnded(_ state: FlowState, of agent: Agent) {
        guard !endedFlows.isEmpty else { return }
        for flow in endedFlows {
            outbox.add(
                FlowRecord(
                    name: state.flow.name, agent: agent.address, source: agent.sources[flow.source],
                    flowKey: state.flow.keyText(flow.key), value: flow.value, values: flow.furtherValues,
                    start: flow.start, end: flow.end, isLogged: state.flow.compiled.definition.log,
                    exported: state.flow.exportLayout.map { ExportedFlow(layout: $0, key: flow.key) }))
        }
        endedFlows.removeAll(keepingCapacity: true)
    }
}
