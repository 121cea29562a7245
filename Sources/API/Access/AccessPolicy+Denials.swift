// The responses to callers who lack a permission. Each says how to obtain it.

internal import Bytes
package import HTTPRouter
internal import Transport

extension AccessPolicy {
    package func denial(of request: RouteRequest, needing role: Role, for route: Route) -> HTTPProblem {
        let caller = request.caller
        let cause = role == .protect ? route.permission.protectCondition.map { " because \($0)" } ?? "" : ""
        let requirement = "this request needs the role \(role.rawValue)\(cause)"
        if caller.authentication == .script
            || role > Caller.roleLimit(request.http.headers.values(Caller.roleLimitHeader))
        {
            let when = role == .protect ? " with --apps-bgp no and while they serve a user without it" : ""
            return HTTPProblem(403, "\(requirement), which notifications lack, and which scripts lack\(when)")
        }
        guard caller.authentication == .anonymous else {
            return HTTPProblem(
                403, "\(requirement); \(caller.name) has \(caller.role.map { "the role \($0.rawValue)" } ?? "no role")")
        }
        if configuration.usersPath != nil, route.isPage, request.http.headers["accept"]?.contains("text/html") == true {
            return HTTPProblem(
                302, "log in first", headers: ["location": AccessPolicy.loginLocation(from: request.http)])
        }
        if configuration.usersPath != nil {
            return unauthorized("\(requirement): log in, or send a password or token", request.http)
        }
        if configuration.proxy != nil {
            return unauthorized("\(requirement): connect through the sign-on proxy", request.http)
        }
        if configuration.adminToken != nil {
            return unauthorized(
                "\(requirement): send the server's admin token as Authorization: Bearer TOKEN", request.http)
        }
        if configuration.trustsLocalClients, let evidence = ProxyDetection.evidence(in: request.http) {
            return HTTPProblem(
                403,
                "\(requirement), which only direct clients on this machine have without credentials. This one "
                    + "seems to come from a proxy, webhook or script, because \(evidence): connect to localhost "
                    + "directly, or start the server with --users-file FILE, --admin-token-file FILE or --auth-proxy "
                    + "ADDRESS")
        }
        return HTTPProblem(
            403,
            "\(requirement): start the server with --users-file FILE or --admin-token-file FILE, or on loopback only "
                + "(--http-hostname 127.0.0.1)")
    }

    func unauthorized(_ message: String, _ request: HTTPRequest) -> HTTPProblem {
        var headers: HTTPHeaderFields = [:]
        // A Basic challenge would make the browser open its own password dialog on top of the console.
        if configuration.usersPath != nil, request.headers["x-requested-with"] == nil {
            headers.add("www-authenticate", #"Basic realm="Weir", charset="UTF-8""#)
        }
        headers.add("www-authenticate", "Bearer")
        return HTTPProblem(401, message, headers: headers)
    }

    /// Relative, so that it is correct behind any path prefix.
    private static func loginLocation(from request: HTTPRequest) -> String {
        let up = String(repeating: "../", count: max(0, request.path.utf8.count { $0 == UInt8(ascii: "/") } - 1))
        let target = request.path.dropFirst() + (request.query.map { "?" + $0 } ?? "")
        return "./\(up)html/login.html?next=\(PercentCoding.encode(target))"
    }
}
