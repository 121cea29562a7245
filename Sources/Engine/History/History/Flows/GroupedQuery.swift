// The flow queries that Weir itself makes, whose rows have typed keys.

package import FlowLanguage
package import QueryScope

/// A flow of a result with the values of its keys.
package typealias FlowRow<Key> = (key: Key, flow: HistoryFlow)

/// A ``HistoryFlowsQuery`` that can read the keys of its rows. It has the same options, such as `mode` and `count`.
@dynamicMemberLookup
package struct GroupedQuery<Key>: Sendable {
    private let grouping: Grouping<Key>
    package private(set) var flowsQuery: HistoryFlowsQuery

    package init(
        by grouping: Grouping<Key>, counting value: FlowValue = .frames, where filter: SampleFilter? = nil,
        dropped: Bool = false, at agents: AgentSelector = .all, in interval: Range<Int64>
    ) {
        let definition = FlowDefinition(by: grouping, counting: value, where: filter, dropped: dropped)
        self.grouping = grouping
        flowsQuery = HistoryFlowsQuery(definition, agents: agents, interval: interval)
    }

    package subscript<Option>(dynamicMember option: WritableKeyPath<HistoryFlowsQuery, Option>) -> Option {
        get { flowsQuery[keyPath: option] }
        set { flowsQuery[keyPath: option] = newValue }
    }

    /// The flows of this query's result for which its grouping has a key, in the same order.
    package func rows(in result: HistoryFlows) -> [FlowRow<Key>] {
        result.flows.compactMap { flow in grouping.key(from: flow.components).map { ($0, flow) } }
    }
}

extension HistoryCoordinator {
    /// - Throws: ``HistoryError``.
    package func flows<Key>(_ query: GroupedQuery<Key>) async throws -> HistoryFlows {
        try await flows(query.flowsQuery)
    }

    /// The largest first.
    /// - Throws: ``HistoryError``.
    package func rows<Key>(of query: GroupedQuery<Key>) async throws -> [FlowRow<Key>] {
        query.rows(in: try await flows(query))
    }
}
