// Gives a request its reader. Every query of the API passes through here.

internal import History
package import HTTPRouter
package import QueryDistribution
package import TrafficQueries

extension TrafficService {
    /// What its results lack is reported in the headers of the response.
    package func reader(for request: RouteRequest) -> TrafficReader {
        // Only a route that has the parameter refuses other values. Elsewhere it may be a filter.
        let facts: FactTime = (try? request.factTime) ?? .dated
        return reader(
            as: .request, facts: facts, completeness: request.completeness, warn: { request.warnings.add($0) })
    }

    /// For live queries that need no model of the network.
    package func queries(for request: RouteRequest) -> QueryCoordinator { reader(for: request).queries }
}

extension Route.Parameter {
    package static let labelTime = Route.Parameter(
        "labels", "`dated` (default) uses the labels, links and hosts of each time, and `current` those of today.",
        example: "current")
}

extension RouteRequest {
    var factTime: TrafficService.FactTime {
        get throws {
            guard let text = text(Route.Parameter.labelTime.name) else { return .dated }
            guard let time = TrafficService.FactTime(rawValue: text) else {
                throw HTTPProblem.invalidParameter("labels", "labels=\(text): expected dated or current")
            }
            return time
        }
    }
}
