// Lets equal requests for an expensive result share one computation, as when several people have the same page open.
// Nothing is cached: a response is always computed after its request has arrived.

internal import HTTPRouter
internal import NIOCore
internal import ResponseCodes
internal import Supervision
internal import Synchronization
internal import Transport

extension Route {
    /// Their responses do not depend on the caller, and they never wait for an event.
    private static let sharedPrefixes = [
        "/fabric/", "/history/flows/", "/history/metric/", "/history/compare/", "/agents/", "/inventory/", "/setup/",
        "/history/usage/", "/jobs/", "/job/", "/labels/", "/topology/discovered/", "/topology/links/",
        "/topology/nodes/",
        "/topology/ports/", "/topology/hosts/", "/topology/status/",
    ]

    var sharingEqualRequests: Route {
        guard method == .get, case .json = answer, Self.sharedPrefixes.contains(where: path.hasPrefix) else {
            return self
        }
        var route = self
        let requests = EqualRequests()
        route.handler = { [handler] in try await requests.respond(to: $0, by: handler) }
        return route
    }
}

private final class EqualRequests: Sendable {
    /// A response that can be sent more than once.
    private struct Result {
        var response: HTTPResponse
        var pieces: [ByteBuffer] = []
        let warnings: [ResponseWarning]
    }

    private final class Group: Sendable {
        let computation = SharedComputation<Bool>()
        let latest = Mutex<Result?>(nil)
    }

    /// Those that change the response.
    private static let significantHeaders: [String] = ["weir-require", "cache-control"]

    private let groups = Mutex<[[String?]: (group: Group, requestCount: Int)]>([:])

    func respond(to request: RouteRequest, by handler: @escaping Route.Handler) async throws -> HTTPResponse {
        let key = [request.http.path, request.http.query] + Self.significantHeaders.map { request.http.headers[$0] }
        let group = groups.withLock { groups in
            let (group, count) = groups[key] ?? (Group(), 0)
            groups[key] = (group, count + 1)
            return group
        }
        defer {
            groups.withLock { groups in
                groups[key]?.requestCount -= 1
                if groups[key]?.requestCount == 0 { groups[key] = nil }
            }
        }
        try await group.computation.run(true) {
            var result = Result(response: try await handler(request), warnings: request.warnings.all)
            if case .stream(let stream) = result.response.body {
                while let piece = try await stream.next() { result.pieces.append(piece) }
            }
            group.latest.withLock { [result] in $0 = result }
        }
        guard var result = group.latest.withLock({ $0 }) else {
            preconditionFailure("BUG: a computation has no result")
        }
        for warning in result.warnings { request.warnings.add(warning) }
        if case .stream = result.response.body { result.response.body = .pieces(result.pieces) }
        return result.response
    }
}
