// Reports in response headers how many shards contributed to a result, so that a partial result never looks complete.

package import HTTPRouter
internal import QueryScope
internal import ResponseCodes
internal import Transport

extension Route {
    package var reportingCompleteness: Route {
        var route = self
        let takesLabelTime = queryParameters.contains { $0.name == Parameter.labelTime.name }
        route.handler = { [handler] request in
            if takesLabelTime { _ = try request.factTime }
            return try await Route.respond(to: request, by: handler)
        }
        return route.sharingEqualRequests
    }

    private static func respond(to request: RouteRequest, by handler: Handler) async throws -> HTTPResponse {
        var response = try await handler(request)
        let completeness = request.completeness
        guard let share = completeness.share else { return response }
        guard share.all > 0 else {
            throw HTTPProblem(503, "no worker has joined the cluster yet; try again", code: .notReady)
        }
        let header = "\(share.answered)/\(share.all)"
        let requirement = request.http.headers["weir-require"]
        if !share.isComplete, requirement == "complete" || requirement == "warm" {
            throw HTTPProblem(
                503, "only \(header) shards are available, but the request requires a complete result",
                code: .incomplete, parameters: ["cause": "shards"],
                headers: ["weir-shards": header])
        }
        let missingIngest = completeness.missingIngestNodes
        if missingIngest > 0, requirement == "complete" || requirement == "warm" {
            throw HTTPProblem(
                503,
                "the datagrams of an ingest node do not reach the workers, but the request requires a complete result",
                code: .incomplete, parameters: ["cause": "ingest"],
                headers: ["weir-shards": header, "weir-missing-ingest": "\(missingIngest)"])
        }
        if share.warming > 0, requirement == "warm" {
            throw HTTPProblem(
                503,
                """
                \(share.warming) shards lost their state recently, but the request requires a warm \
                result
                """,
                code: .incomplete, parameters: ["cause": "warming"],
                headers: ["weir-shards": header, "weir-warming": "\(share.warming)"])
        }
        response.headers.add("weir-shards", header)
        if share.warming > 0 { response.headers.add("weir-warming", "\(share.warming)") }
        if missingIngest > 0 { response.headers.add("weir-missing-ingest", "\(missingIngest)") }
        if share.wrongClocks > 0 { response.headers.add("weir-wrong-clocks", "\(share.wrongClocks)") }
        if let dropped = completeness.droppedText { response.headers.add("weir-dropped", dropped) }
        return response
    }
}
