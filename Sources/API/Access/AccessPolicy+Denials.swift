// The responses to callers who lack a permission. Each says how to obtain it.

internal import Bytes
package import HTTPRouter
internal import ResponseCodes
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
            return HTTPProblem(
                403, "\(requirement), which notifications lack, and which scripts lack\(when)", code: .roleRequired,
                parameters: ["role": role.rawValue])
        }
        guard caller.authentication == .anonymous else {
            return HTTPProblem(
                403, "\(requirement); \(caller.name) has \(caller.role.map { "the role \($0.rawValue)" } ?? "no role")",
                code: .roleRequired, parameters: ["role": role.rawValue])
        }
        if route.isPage, request.http.headers["accept"]?.contains("text/html") == true {
            return HTTPProblem(
                302, "log in first",
                code: .unauthenticated, headers: ["location": AccessPolicy.loginLocation(from: request.http)])
        }
        return unauthorized("\(requirement): \(remedy(for: request.http, route: route, role: role))", request.http)
    }

    private func remedy(for request: HTTPRequest, route: Route, role: Role) -> String {
        let login = configuration.proxy == nil ? "log in" : "connect through the sign-on proxy"
        let usersOption = configuration.usersPath == nil ? "" : " --users-file FILE"
        let general =
            "\(login), or send a token as Authorization: Bearer TOKEN or as a Basic password. To create one, run "
            + "`weir token add NAME --role \(role.rawValue)\(usersOption)` on the server, as the user who runs it"
        let isInNamedNetwork: Bool = anonymousRole(of: clientAddress(of: request), isRelayed: false) == .write
        if isInNamedNetwork, role <= .write, let evidence = BrowserDetection.evidence(in: request) {
            return "\(general). anonymous.write excludes browsers, and so this request, because \(evidence)"
        }
        guard configuration.usersPath == nil, request.isFromOwnUser else { return general }
        guard let objection = objectionToOwner(request, for: route) else { return general }
        return "\(general). That user needs no credentials at localhost, but this request does, because \(objection)"
    }

    func unauthorized(_ message: String, _ request: HTTPRequest) -> HTTPProblem {
        var headers: HTTPHeaderFields = [:]
        // A Basic challenge would make the browser open its own password dialog on top of the console.
        if request.headers["x-requested-with"] == nil {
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
