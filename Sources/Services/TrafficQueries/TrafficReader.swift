// Runs the queries of one request or job, all in its context. It knows nothing of HTTP: its errors are `QueryError`,
// `HistoryError` and `HostUnavailable`.

package import CountingScans
internal import Definitions
internal import FlowLanguage
package import History
internal import Monitors
package import QueryDistribution
package import QueryScope

package struct TrafficReader: Sendable {
    let service: TrafficService
    /// For live queries that need no model of the network.
    package let queries: QueryCoordinator

    init(_ service: TrafficService, _ queries: QueryCoordinator) {
        self.service = service
        self.queries = queries
    }

    /// For queries of the past that need no counting rules.
    package var history: HistoryCoordinator { queries.history }

    var fabric: FabricMonitor { service.model.fabric }
    var labels: LabelMonitor { service.model.labels }
    var counting: CountingMonitor { service.model.counting }

    func definitions() -> DefinitionSet { queries.definitions() }

    func traits(for definitions: [FlowDefinition], in interval: Range<Int64>) async throws -> TrafficTraits? {
        try await service.model.traits.traits(for: definitions, in: interval, queries)
    }

    /// The roles of ports in the last minutes.
    package func roles(at agents: AgentSelector = .all) async throws -> RoleSurvey {
        try await counting.roles(in: CountingScope(agents: agents), queries)
    }

    // MARK: Variants

    /// For an auxiliary query, whose gaps do not make the result partial.
    package var ignoringGaps: TrafficReader { changing { $0.completeness = nil } }

    /// For results that stand beside those of the live tables, which know only the present.
    package var withCurrentFacts: TrafficReader { changing { $0.facts = nil } }

    var downloading: TrafficReader { changing { $0.queryClass = .download } }

    private func changing(_ change: (inout QueryContext) -> Void) -> TrafficReader {
        var context: QueryContext = queries.context
        change(&context)
        return TrafficReader(service, queries.with(context))
    }
}
