// How many agents a query reads at a time, before the shards' thread may do other work.

internal import QueryScope

/// The thread adapts the size to the time that the previous slice took. That is a poor estimate where small agents
/// precede large ones, so the maximum depends on what an agent can cost. Unit: agents.
package struct SliceSize: Sendable {
    /// nil for a single slice.
    package private(set) var agentsMax: Int?
    private let limit: Int

    /// For work that does not grow with the number of agents.
    package static let undivided = SliceSize(limit: nil)
    /// For tens of nanoseconds per data source. Each slice has its own result, and few of those merge faster.
    package static let large = SliceSize(limit: 16_384)
    /// For filters and long lists, which take microseconds per data source.
    package static let small = SliceSize(limit: 256)

    private init(limit: Int?) {
        self.limit = limit ?? 0
        agentsMax = limit.map { $0 / 16 }
    }

    init(for selector: AgentSelector, isExpensive: Bool) {
        let hasFilter = !selector.restriction.attributes.conditions.isEmpty
        self = isExpensive || hasFilter ? .small : selector.listsFewAgents ? .undivided : .large
    }

    /// - Parameter share: the time of the previous slice, as a share of the intended time.
    package mutating func adapt(toShare share: Double) {
        guard let previous = agentsMax else { return }
        // A slice also has a fixed cost, which no smaller size would save.
        agentsMax = max(limit / 64, Int(min(Double(previous) / share, Double(limit))))
    }
}

extension MetricQuery {
    package var sliceSize: SliceSize {
        SliceSize(for: agents, isExpensive: !filter.conditions.isEmpty || measured.count > 8)
    }
}

extension ActiveFlowsQuery {
    package var sliceSize: SliceSize { SliceSize(for: agents, isExpensive: keyFilter != nil) }
}
