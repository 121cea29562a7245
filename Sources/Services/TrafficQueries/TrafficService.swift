// Runs all queries about traffic that need the network model, for routes, thresholds and exports alike. It has no state
// and knows nothing of HTTP: its errors are `QueryError`, `HistoryError` and `HostUnavailable`.

package import BGPSpeaker
package import Bytes
internal import Definitions
internal import FlowLanguage
internal import History
package import Monitors
package import QueryDistribution

package struct TrafficService: Sendable {
    let queries: QueryCoordinator
    // The parts of the model. Without one, the results that need it are not available.
    package var fabric: FabricMonitor?
    package var counting: CountingMonitor?
    package var labels: LabelMonitor?
    package var traitMonitor: TraitMonitor?
    package var speaker: Speaker?
    package var hasWorkloads: @Sendable () -> Bool = { false }
    /// Whether workloads share a host in an interval.
    package var hasSharedHost: @Sendable (Range<Int64>) -> Bool = { _ in false }
    package var accuracy: AccuracyCache?
    package var hasForwardingLoop: @Sendable () -> Bool = { false }
    /// By agent address: when each switch was silent. Unit: nanoseconds since the Unix epoch.
    package var silences: @Sendable () -> [IPAddress: [Range<Int64>]] = { [:] }

    package init(_ queries: QueryCoordinator) { self.queries = queries }

    var history: HistoryCoordinator { queries.history }

    func definitions() -> DefinitionSet { queries.definitions() }

    func traits(for definitions: [FlowDefinition], in interval: Range<Int64>) async throws -> TrafficTraits? {
        try await traitMonitor?.traits(for: definitions, in: interval)
    }

    package func countingMonitor() throws -> CountingMonitor {
        guard let counting else { throw HistoryError.disabled }
        return counting
    }
}
