// What the router needs in order to enforce permissions. The module Access implements it for the public port.

package import JSON
internal import ResponseCodes
package import Transport

package protocol AccessControl: Sendable {
    /// Whether all changes are refused, except those of scripts.
    var isReadOnly: Bool { get }

    /// Throws if the request has credentials and they are wrong.
    func identify(_ request: HTTPRequest, for route: Route) async throws(HTTPProblem) -> Caller

    /// The response for a caller whose role is too low.
    func denial(of request: RouteRequest, needing role: Role, for route: Route) -> HTTPProblem

    func record(_ change: AuditedChange)
}

/// A request that has changed something, or that may have.
package struct AuditedChange: Sendable {
    package var caller: Caller
    package var method: String
    package var path: String
    package var status: Int
    package var role: Role
    /// The resource before and after the request (``Route/state``); nil if the route has no such state.
    package var previous: JSONValue?, current: JSONValue?
}

/// For routers that only trusted callers reach: benchmarks, tests, and the probes of the cluster port.
package struct NoAuthentication: AccessControl {
    package let isReadOnly: Bool

    package init(isReadOnly: Bool = false) { self.isReadOnly = isReadOnly }

    package func identify(_ request: HTTPRequest, for route: Route) -> Caller {
        .anonymous(role: .admin, address: request.remoteAddress)
    }

    package func denial(of request: RouteRequest, needing role: Role, for route: Route) -> HTTPProblem {
        HTTPProblem(
            403, "this request needs the role \(role.rawValue)", code: .roleRequired,
            parameters: ["role": role.rawValue])
    }

    package func record(_ change: AuditedChange) {}
}
