// Flows in queries: as metrics (a data source's largest flow), and individually.

internal import MetricCatalogue

extension AgentView {
    /// The data sources that have flows of a definition, given by its index in the shard's `flows`.
    package func flowSources(_ flow: Int) -> [Int] { agent.flow(flow)?.sources ?? [] }

    /// Whether a data source has a visible flow of any definition.
    package func hasFlows(source: Int) -> Bool { agent.flows.contains { $0?.top(source: source, at: instant.nanoseconds) != nil } }

    /// The largest visible flows of a data source, as many as answers show, in descending order.
    package func flows(_ flow: Int, source: Int) -> [FlowReading] {
        guard let state = agent.flow(flow) else { return [] }
        return state.shown(source: source, at: instant.nanoseconds).map { state.whole($0, at: instant.nanoseconds) }
    }

    /// The largest flows of a data source with the texts of their keys; nil if the metric is not a flow definition's.
    package func topKeys(ofFlow name: String, source: Int) -> [TopKey]? {
        guard let flow = shard.flow(named: name) else { return nil }
        return flows(flow, source: source).map { reading in
            TopKey(key: shard.flows[flow].keyText(reading.key), value: reading.value, arrival: reading.arrival)
        }
    }

    func flowReading(of metric: MetricName, source: Int) -> Reading? {
        guard let flow = shard.flow(named: metric.name) else { return nil }
        return agent.flow(flow)?.top(source: source, at: instant.nanoseconds).map {
            Reading(value: .number($0.value), arrival: $0.arrival)
        }
    }

    /// - Parameter flow: the index of a definition.
    func forEachFlowReading(of flow: Int, _ body: (_ source: Int, Reading) -> Void) {
        guard let state = agent.flow(flow) else { return }
        for source in state.sources {
            if let top = state.top(source: source, at: instant.nanoseconds) {
                body(source, Reading(value: .number(top.value), arrival: top.arrival))
            }
        }
    }

    func forEachFlowMetric(source: Int, _ body: (_ name: String, Reading) -> Void) {
        for (place, flow) in shard.flows.enumerated() {
            guard let top = agent.flow(place)?.top(source: source, at: instant.nanoseconds) else { continue }
            body(flow.name, Reading(value: .number(top.value), arrival: top.arrival))
        }
    }
}

extension FlowState {
    /// The reading with the flow's key and all of its values.
    func whole(_ reading: Reading, at instant: Int64) -> FlowReading {
        FlowReading(
            key: key(reading), value: reading.value, ingressShare: reading.ingressShare, arrival: reading.arrival,
            values: furtherValues(reading, at: instant))
    }
}
