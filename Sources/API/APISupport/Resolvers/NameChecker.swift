// Adds warnings about unknown names in a query. The answer is empty then, as it is before the first data arrives, so
// the warning suggests what was probably meant.

internal import Bytes
package import Definitions
package import HTTPRouter
internal import MetricCatalogue
package import Queries
internal import QueryDistribution
package import QueryScope
internal import ResponseCodes
package import TrafficQueries

package struct NameChecker: Sendable {
    private let traffic: TrafficService

    /// Number of names checked per request.
    private static let namesMax = 8

    package init(_ traffic: TrafficService) { self.traffic = traffic }

    private var catalogue: Catalogue { traffic.catalogue }

    /// - Parameter metrics: the query's metrics. An unknown one that resembles no other may be a custom metric that has
    ///   not arrived yet.
    package func warnIfUnknown(metrics: [String], in request: RouteRequest) {
        let absent = metrics.filter { catalogue.columns(named: $0).isEmpty }
        guard !absent.isEmpty else { return }
        let flows = traffic.definitions().flows
        for name in absent.prefix(Self.namesMax) where flows[name] == nil {
            guard let meant = slip(of: name, among: catalogue.names + flows.keys.ordered()) else { continue }
            request.warnings.add(.unknownMetric, "unknown metric '\(name)'\(didYouMean([meant]))", ["name": name])
        }
    }

    package func warnIfUnknown(_ columns: RowQuery.Columns, in request: RouteRequest) {
        warnIfUnknown(metrics: columns.listedNames, in: request)
    }

    /// The query string as a row filter, whose names are metrics.
    /// - Parameter others: parameters that are no filters.
    package func filter(_ request: RouteRequest, except others: [String] = []) throws -> RowFilter {
        let filters = request.query.filter { !others.contains($0.name) }
        warnIfUnknown(metrics: filters.map(\.name), in: request)
        return try RowFilter(filters.map { (name: $0.name, pattern: $0.value) }, in: catalogue)
    }

    /// Query parameters are filters where there are metrics. One that names no metric, such as `n=30`, lets nothing
    /// pass: so the client is told why its answer is empty.
    package func warnAboutFilters(in request: RouteRequest, except others: [String] = []) async {
        let flows = traffic.definitions().flows
        let others = others + [RowFilter.agent]
        let absent = request.query.map(\.name).filter {
            !others.contains($0) && catalogue.columns(named: $0).isEmpty && flows[$0] == nil
        }
        guard !absent.isEmpty else { return }
        let seen = await traffic.queries(for: request).seenNames(forThresholds: true)
        for name in absent.prefix(Self.namesMax)
        where !seen.contains(name) && slip(of: name, among: catalogue.names + flows.keys.ordered()) == nil {
            request.warnings.add(
                .unknownMetric,
                """
                query parameters are filters on this endpoint: no data source has the metric '\(name)', so nothing \
                matches
                """,
                ["name": name])
        }
    }

    /// - Parameter definitions: names of flow definitions or thresholds.
    package func warnIfUnknown(_ definitions: some Sequence<String>, of kind: DefinitionKind, in request: RouteRequest)
    {
        let known = traffic.definitions().names(of: kind)
        for name in definitions.prefix(Self.namesMax) where !known.contains(name) {
            request.warnings.add(
                .unknownDefinition, "unknown \(kind.noun) '\(name)'\(didYouMean(closest(to: name, among: known)))",
                ["kind": String(kind.path.dropFirst()), "name": name])
        }
    }
}

extension RowQuery.Columns {
    package var listedNames: [String] {
        switch self {
        case .all: []
        case .anyOf(let metrics): metrics.map(\.metric.name)
        case .table(let columns): columns.map(\.reference.metric.name)
        }
    }
}

extension QueryCoordinator {
    /// Names that agents have sent and that definitions may use. Empty if no shard answers.
    package func seenNames(forThresholds: Bool) async -> Set<String> {
        do {
            return try await Set(
                forThresholds
                    ? gather(MetricArrivalQuery(), at: now).byName.keys
                    : gather(KeyArrivalQuery(), at: now).byName.keys)
        } catch {
            return []
        }
    }
}
