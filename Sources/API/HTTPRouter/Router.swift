// Serves a request: finds its route, checks the route's permission, and runs the handler. Permissions are checked here and nowhere
// else, for clients, forwarded requests and scripts alike.

internal import Bytes
internal import JSON
package import Logging
internal import NIOCore
internal import ResponseCodes
package import Transport

package struct Router: HTTPResponder {
    /// Has another node serve a permitted request; returns nil if this one serves it.
    package typealias Relay = @Sendable (RouteRequest, Route) async -> HTTPResponse?
    private typealias Entry = (route: Route, parameterNames: [String])

    package var relay: Relay?
    private let access: any AccessControl
    private let locks = ResourceLocks()
    private let tree: PathTree<Entry>
    private let logger: Logger
    private let warningLog: ResponseWarningLog
    /// Value of `Access-Control-Allow-Origin`; nil for none.
    private let allowedOrigin: String?
    private let logsRequests: Bool

    package init(_ routes: [Route], access: any AccessControl, allowedOrigin: String? = nil, logsRequests: Bool = false, logger: Logger) {
        self.access = access
        self.logger = logger
        warningLog = ResponseWarningLog(logger)
        self.allowedOrigin = allowedOrigin
        self.logsRequests = logsRequests
        tree = routes.reduce(into: PathTree()) { $0.insert(($1, PathTree<Route>.parameterNames(of: $1.path)), at: $1.path) }
    }

    package func respond(to request: HTTPRequest) async -> HTTPResponse { await dispatch(request, as: nil).response }

    /// - Parameter caller: a caller that is already authenticated, such as a script; nil to authenticate the request.
    /// - Returns: also the role that the request needed, if it was permitted.
    package func dispatch(_ request: HTTPRequest, as caller: Caller?) async -> (response: HTTPResponse, role: Role?) {
        let warnings = ResponseWarnings()
        var role: Role?
        var response = await answer(request, as: caller, warnings, permitted: &role)
        for warning in warnings.all {
            ResponseWarnings.append(warning, to: &response.headers)
            warningLog.log(warning.text, about: request)
        }
        if let allowedOrigin {
            response.headers.add("access-control-allow-origin", allowedOrigin)
            // Without this, scripts of other sites could not see that an answer is partial.
            response.headers.add(
                "access-control-expose-headers",
                "weir-shards, weir-warming, weir-missing-ingest, weir-wrong-clocks, weir-dropped, weir-count, warning, "
                    + "weir-warning, weir-error")
        }
        if logsRequests {
            logger.info(
                "request",
                metadata: [
                    "method": "\(request.method)", "path": "\(request.path)", "status": "\(response.status)",
                    "from": "\(request.remoteAddress ?? "-")",
                ])
        }
        return (response, role)
    }

    private func answer(_ request: HTTPRequest, as caller: Caller?, _ warnings: ResponseWarnings, permitted: inout Role?) async
        -> HTTPResponse
    {
        do {
            let (entries, values) = try find(request.path)
            if request.method == "OPTIONS" { return preflight(entries) }
            guard let (route, names) = entries.last(where: { $0.route.method.rawValue == request.method }) else {
                throw HTTPProblem(
                    405, "method \(request.method) is not allowed; use \(Router.methods(of: entries))",
                    headers: ["allow": Router.methods(of: entries)])
            }
            let parameters = Dictionary(zip(names, values), uniquingKeysWith: { first, _ in first })
            var caller = caller
            if caller == nil, route.permission.role != nil { caller = try await access.identify(request, for: route) }
            let understood = try RouteRequest(
                request, caller: caller ?? .anonymous(role: nil, address: request.remoteAddress), parameters: parameters, warnings: warnings
            )
            permitted = try authorize(understood, for: route)
            try understood.validate(for: route)
            if let response = await relay?(understood, route) { return response }
            understood.warnAboutUnknownParameters(of: route)
            guard let role = permitted, Router.isChange(route, role) else { return try await route.handler(understood) }
            return await audit(understood, route, role, resource: [route.path] + values)
        } catch {
            return response(for: error, request)
        }
    }

    private func authorize(_ request: RouteRequest, for route: Route) throws(HTTPProblem) -> Role? {
        guard let role = route.permission.role(for: request) else { return nil }
        guard request.caller.has(role) else { throw access.denial(of: request, needing: role, for: route) }
        if access.isReadOnly, Router.isChange(route, role), request.caller.authentication != .script {
            throw HTTPProblem(403, "this server is read-only (http.readonly=yes)", code: .readOnly)
        }
        return role
    }

    private static func isChange(_ route: Route, _ role: Role) -> Bool { route.method != .get && role > .read }

    private func audit(_ request: RouteRequest, _ route: Route, _ role: Role, resource: [String]) async -> HTTPResponse {
        if route.state != nil { await locks.lock(resource) }
        let previous = route.state?(request), response: HTTPResponse
        do { response = try await route.handler(request) } catch { response = self.response(for: error, request.http) }
        request.auditedParts.all.forEach(access.record)
        // After a server error the change may have been made all the same.
        if !(400..<500).contains(response.status) {
            access.record(
                AuditedChange(
                    caller: request.caller, method: request.http.method, path: request.http.path, status: response.status, role: role,
                    previous: previous, current: route.state?(request)))
        }
        if route.state != nil { await locks.unlock(resource) }
        return response
    }

    private func response(for error: any Error, _ request: HTTPRequest) -> HTTPResponse {
        if let problem = error as? HTTPProblem { return problem.response }
        if error is CancellationError { return HTTPProblem(503, "the request was cancelled").response }
        logger.error("Request failed", metadata: ["path": "\(request.path)", "error": "\(error)"])
        return HTTPProblem(500, "internal error; see the server's log").response
    }

    private func find(_ path: String) throws(HTTPProblem) -> (values: [Entry], parameters: [String]) {
        do throws(MalformedPath) {
            if let found = try tree.find(path) { return found }
        } catch {
            throw .badRequest("invalid percent-encoding in path segment '\(error.segment)': encode % as %25")
        }
        throw HTTPProblem(404, "no endpoint at \(path); see /api-docs", code: .unknownEndpoint)
    }

    /// The answer to a browser's preflight request: which methods another site's page may use.
    private func preflight(_ entries: [Entry]) -> HTTPResponse {
        var headers: HTTPHeaderFields = ["allow": Router.methods(of: entries)]
        if allowedOrigin != nil {
            headers.add("access-control-allow-methods", Router.methods(of: entries))
            headers.add("access-control-allow-headers", "authorization, content-type, weir-require")
        }
        return HTTPResponse(status: 204, headers: headers)
    }

    private static func methods(of entries: [Entry]) -> String {
        var methods = Set(entries.map(\.route.method.rawValue)).ordered()
        if methods.contains("GET") { methods.append("HEAD") }
        return (methods + ["OPTIONS"]).joined(separator: ", ")
    }
}
