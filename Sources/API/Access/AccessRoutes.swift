// Routes for logging in, and for the audit log.

internal import Clocks
package import HTTPRouter
internal import JSON
internal import NIOCore
internal import Supervision
internal import Transport

package struct AccessRoutes: Sendable {
    let policy: AccessPolicy
    private let auditStorage: AuditStorage?
    let indent: Int

    static let group = "Security"
    private static let bodyBytesMax = 4096
    static let objects = #"{"type":"array","items":{"type":"object"}}"#

    package init(_ policy: AccessPolicy, auditStorage: AuditStorage? = nil, indent: Int) {
        self.policy = policy
        self.auditStorage = auditStorage
        self.indent = indent
    }

    /// What the console needs; the pages of applications do too, even with the REST API off.
    package var sessionRoutes: [Route] { [login, logout, session] }
    package var apiRoutes: [Route] { accountRoutes + [audit] }

    private var login: Route {
        Route(
            .post, "/login", needs: .noCredentials, group: AccessRoutes.group, summary: "Start a session",
            details:
                "Sets a cookie that is valid at every coordinator for \(SessionCookie.lifetimeSeconds / 3600) hours. "
                + "The `code` of a login link replaces `user` and `password`.",
            requestSchema: """
                {"type":"object","properties":{"user":{"type":"string"},"password":{"type":"string"},"code":{"type":"string"}}}
                """,
            answer: .nothing,
            problems: [400: "malformed body", 401: "wrong user name or password", 429: "too many failed logins"]
        ) { request in
            let user = try await user(loggingInWith: request)
            return settingCookie(await policy.beginSession(of: user), request)
        }
    }

    private func user(loggingInWith request: RouteRequest) async throws(HTTPProblem) -> Credential {
        let members = AccessRoutes.texts(in: request)
        if let code = members["code"] { return try policy.user(redeeming: code, request.http) }
        guard let name = members["user"], let password = members["password"] else {
            throw .badRequest(#"expected {"user":"…","password":"…"}"#)
        }
        return try await policy.user(name, password: password, request.http)
    }

    /// The body's members that are strings. The parser's own error could quote a password.
    static func texts(in request: RouteRequest) -> [String: String] {
        let body = Array(request.http.body.readableBytesView.prefix(bodyBytesMax))
        let members = (try? StrictJSON.parse(body, sizeMax: bodyBytesMax))?.object?.members ?? []
        return members.reduce(into: [:]) { texts, member in
            if case .string(let text) = member.value { texts[member.name] = text }
        }
    }

    private var logout: Route {
        Route(
            .post, "/logout", needs: .noCredentials, group: AccessRoutes.group, summary: "End the session",
            answer: .nothing, problems: [503: "the logout could not be stored, so the session may remain valid"]
        ) { request in
            do {
                try await policy.endSessions(of: request.http)
                return settingCookie(nil, request)
            } catch {
                // The browser must forget the cookie all the same. Anyone may get this, so the cause is only logged.
                let message: String =
                    "failed to store the logout, so the session may remain valid; see the server's log"
                return settingCookie(nil, request, in: HTTPProblem(503, message).response)
            }
        }
    }

    private func settingCookie(
        _ value: String?, _ request: RouteRequest, in response: HTTPResponse = HTTPResponse(status: 204)
    ) -> HTTPResponse {
        let isSecure = request.http.connection?.isTLS == true || request.http.headers["x-forwarded-proto"] == "https"
        var response: HTTPResponse = response
        response.headers["set-cookie"] = SessionCookie.header(value, isSecure: isSecure)
        response.headers["cache-control"] = "no-store"
        return response
    }

    private var session: Route {
        Route(
            .get, "/session/json", needs: .read, group: AccessRoutes.group, summary: "Get the caller's name and role",
            details: "`readOnly` is true if the server refuses all changes. `login` is always true.",
            answer: .json(schema: #"{"type":"object"}"#)
        ) { request in
            .json(indent: indent) { json in
                json.object { json in
                    AccessRoutes.write(request.caller, &json)
                    json.member("login", true)
                    json.member("readOnly", policy.isReadOnly)
                }
            }
        }
    }

    private var audit: Route {
        Route(
            .get, "/audit/json", needs: .protect, group: AccessRoutes.group, summary: "Get the audit log",
            details: """
                Recent changes, the latest first, with the `previous` and the new `value` (null if there is none). \
                Entries are stored \
                in the data directory or the cluster store, and begin at the time in the header `Weir-Audit-Since` \
                (milliseconds). The \
                server's log has all of them.
                """,
            answer: .json(schema: AccessRoutes.objects)
        ) { _ in
            // While the store is unavailable, the header shows that older entries are missing.
            try? await JobClock.machine.withStoreLimit { try await auditStorage?.completeLog() }
            var response = list(policy.audit.entries) { entry, json in
                json.member("id", entry.id)
                json.member("timestamp", entry.timestamp)
                AccessRoutes.write(entry.caller, &json)
                json.member("method", entry.method)
                json.member("path", entry.path)
                json.member("status", entry.status)
                if let previous = entry.previous { json.member("previous") { $0.raw(previous) } }
                if let current = entry.current { json.member("value") { $0.raw(current) } }
            }
            response.headers.add("weir-audit-since", "\(policy.audit.since)")
            return response
        }
    }

    func list<Item>(_ items: [Item], members: (Item, inout JSONWriter) -> Void) -> HTTPResponse {
        .json(indent: indent) { json in
            json.array { json in for item in items { json.element { $0.object { members(item, &$0) } } } }
        }
    }

    private static func write(_ caller: Caller, _ json: inout JSONWriter) {
        json.member("user", caller.name)
        if let role = caller.role { json.member("role", role.rawValue) }
        json.member("authentication", caller.authentication.rawValue)
        if let address = caller.address { json.member("address", address) }
    }
}
