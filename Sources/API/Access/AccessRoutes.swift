// Routes for logging in, and for the users and the audit log.

internal import Clocks
package import HTTPRouter
internal import JSON
internal import NIOCore
internal import Supervision
internal import Transport

package struct AccessRoutes: Sendable {
    private let policy: AccessPolicy
    private let auditStorage: AuditStorage?
    private let indent: Int

    private static let group = "Security"
    private static let loginBytesMax = 4096
    private static let objects = #"{"type":"array","items":{"type":"object"}}"#

    package init(_ policy: AccessPolicy, auditStorage: AuditStorage? = nil, indent: Int) {
        self.policy = policy
        self.auditStorage = auditStorage
        self.indent = indent
    }

    /// What the console needs; the pages of applications do too, even with the REST API off.
    package var sessionRoutes: [Route] { [login, logout, session] }
    package var apiRoutes: [Route] { [users, audit] }

    private var login: Route {
        Route(
            .post, "/login", needs: .noCredentials, group: AccessRoutes.group, summary: "Start a session",
            details:
                "Sets a cookie that is valid at every coordinator for \(SessionCookie.lifetimeSeconds / 3600) hours.",
            requestSchema: """
                {"type":"object","required":["user","password"],"properties":{"user":{"type":"string"},"password":{"type":"string"}}}
                """,
            answer: .nothing,
            problems: [
                400: "malformed body", 401: "wrong user name or password", 404: "no users file",
                429: "too many failed logins",
            ]
        ) { request in
            // The parser's own error could quote the password.
            let body = request.http.body.readableBytesView.prefix(AccessRoutes.loginBytesMax)
            guard let object = (try? RelaxedJSON.parse(Array(body), sizeMax: AccessRoutes.loginBytesMax))?.object,
                case .string(let name)? = object["user"], case .string(let password)? = object["password"]
            else { throw HTTPProblem.badRequest(#"expected {"user":"…","password":"…"}"#) }
            let user = try await policy.user(name, password: password, request.http)
            let expiry = Int(StateClock(.machine).now / 1_000_000_000) + SessionCookie.lifetimeSeconds
            return settingCookie(
                SessionCookie.value(for: user, expiry: expiry, key: try await policy.signingKey()), request)
        }
    }

    private var logout: Route {
        Route(
            .post, "/logout", needs: .noCredentials, group: AccessRoutes.group, summary: "Delete the session cookie",
            answer: .nothing
        ) {
            settingCookie(nil, $0)
        }
    }

    private func settingCookie(_ value: String?, _ request: RouteRequest) -> HTTPResponse {
        let isSecure = policy.configuration.usesTLS || request.http.headers["x-forwarded-proto"] == "https"
        return HTTPResponse(
            status: 204,
            headers: ["set-cookie": SessionCookie.header(value, isSecure: isSecure), "cache-control": "no-store"])
    }

    private var session: Route {
        Route(
            .get, "/session/json", needs: .read, group: AccessRoutes.group, summary: "Get the caller's name and role",
            details: "`login` is true if the server has a users file, `readOnly` if it refuses all changes.",
            answer: .json(schema: #"{"type":"object"}"#)
        ) { request in
            .json(indent: indent) { json in
                json.object { json in
                    AccessRoutes.write(request.caller, &json)
                    json.member("login", policy.configuration.usersPath != nil)
                    json.member("readOnly", policy.isReadOnly)
                }
            }
        }
    }

    private var users: Route {
        Route(
            .get, "/users/json", needs: .admin, group: AccessRoutes.group, summary: "List users and tokens",
            details: "Names and roles from this node's users file.", answer: .json(schema: AccessRoutes.objects)
        ) { _ in
            list(policy.users?.credentials ?? []) { credential, json in
                json.member("name", credential.name)
                json.member("kind", credential.kind.rawValue)
                json.member("role", credential.role.rawValue)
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

    private func list<Item>(_ items: [Item], members: (Item, inout JSONWriter) -> Void) -> HTTPResponse {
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
