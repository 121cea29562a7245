// Adds warnings about unknown names in a query. The answer is empty then, as it is before the first data arrives, so
// the warning suggests what was probably meant.

internal import Bytes
internal import Definitions
package import HTTPRouter
internal import MetricCatalogue
package import Queries
package import QueryScope

extension APIContext {
    /// Number of names checked per request.
    private static let namesMax = 8

    /// - Parameter metrics: the query's metrics. An unknown one that resembles no other may be a custom metric that has
    ///   not arrived yet.
    package func warnIfUnknown(metrics: [String], in request: RouteRequest) {
        let absent = metrics.filter { names.columns(named: $0).isEmpty }
        guard !absent.isEmpty else { return }
        let flows = definitions().flows
        for name in absent.prefix(APIContext.namesMax) where flows[name] == nil {
            guard let meant = slip(of: name, among: names.names + flows.keys.ordered()) else { continue }
            request.warnings.add("unknown metric '\(name)'\(didYouMean([meant]))")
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
        return try RowFilter(filters.map { (name: $0.name, pattern: $0.value) }, in: names)
    }

    /// Query parameters are filters where there are metrics. One that names no metric, such as `n=30`, lets nothing
    /// pass: so the client is told why its answer is empty.
    package func warnAboutFilters(in request: RouteRequest, except others: [String] = []) async {
        let flows = definitions().flows
        let others = others + [RowFilter.agent]
        let absent = request.query.map(\.name).filter {
            !others.contains($0) && names.columns(named: $0).isEmpty && flows[$0] == nil
        }
        guard !absent.isEmpty else { return }
        let seen = await seenNames(forThresholds: true)
        for name in absent.prefix(APIContext.namesMax)
        where !seen.contains(name) && slip(of: name, among: names.names + flows.keys.ordered()) == nil {
            request.warnings.add(
                """
                query parameters are filters on this endpoint: no data source has the metric '\(name)', so nothing \
                matches
                """
            )
        }
    }

    /// - Parameter definitions: names of flow definitions or thresholds.
    func warnIfUnknown(_ definitions: some Sequence<String>, of kind: DefinitionKind, in request: RouteRequest) {
        let known = self.definitions().names(of: kind)
        for name in definitions.prefix(APIContext.namesMax) where !known.contains(name) {
            request.warnings.add("unknown \(kind.noun) '\(name)'\(didYouMean(closest(to: name, among: known)))")
        }
    }
}

extension RowQuery.Columns {
    var listedNames: [String] {
        switch self {
        case .all: []
        case .anyOf(let metrics): metrics.map(\.metric.name)
        case .table(let columns): columns.map(\.reference.metric.name)
        }
    }
}
