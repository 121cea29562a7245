// What all queries about traffic share: the shards, the model of the network, and the results of expensive checks. It
// runs no query itself. Each request and job gets a `TrafficReader` from it.

package import BGP
package import Definitions
package import History
package import MetricCatalogue
package import Monitors
internal import PacketCounting
package import QueryDistribution
package import QueryScope
package import ResponseCodes
package import ShardEngine
internal import Supervision

package final class TrafficService: Sendable {
    /// Which labels, links and hosts the queries of a reader use.
    package enum FactTime: String, Sendable {
        /// Those of the time of each sample.
        case dated
        case current
    }

    let model: NetworkMonitors
    /// nil for a neighbor that is unknown, and while BGP is disabled.
    let neighborStatus: @Sendable (_ name: String) async -> NeighborStatus?
    let hasForwardingLoop: @Sendable () -> Bool
    let matchingInference: MatchingInference
    let checks: BackgroundChecks<AccuracyCheck> = BackgroundChecks()
    let balances: ResultCache<BalanceCheck.Subject, [UnsampledTraffic.Imbalance]> = ResultCache(countMax: 256)
    let endpointChoices: ResultCache<EndpointChoice, Bool> = ResultCache(countMax: 256)
    let publicAddresses: ResultCache<TranslationSearch, [String]> = ResultCache(countMax: 64)
    private let queries: QueryCoordinator

    /// For the checks on which a response depends, and for which it waits.
    static let checkReuse: Reuse = Reuse(factor: 100, atMost: .seconds(60))

    package init(
        _ queries: QueryCoordinator, model: NetworkMonitors,
        neighborStatus: @escaping @Sendable (_ name: String) async -> NeighborStatus? = { _ in nil },
        hasForwardingLoop: @escaping @Sendable () -> Bool = { false }
    ) {
        self.queries = queries
        self.model = model
        self.neighborStatus = neighborStatus
        self.hasForwardingLoop = hasForwardingLoop
        matchingInference = MatchingInference(model.counting)
    }

    /// The instant for which a new query is evaluated.
    package var now: Instant { queries.now }
    package var catalogue: Catalogue { queries.catalogue }

    package func definitions() -> DefinitionSet { queries.definitions() }

    /// - Parameters:
    ///   - completeness: receives what the results lack; nil if nobody needs to know.
    ///   - warn: receives what the dated facts lack.
    package func reader(
        as queryClass: QueryClass, facts: FactTime = .dated, completeness: Completeness?,
        warn: @escaping @Sendable (ResponseWarning) -> Void = { _ in }
    ) -> TrafficReader {
        let dated: DatedFacts? = facts == .dated ? DatedFacts(labels: model.labels, warn: warn) : nil
        return TrafficReader(self, queries.with(QueryContext(queryClass, facts: dated, completeness: completeness)))
    }
}
