// Authentication on the public port: finds out who makes a request and with which role. `Router` compares that role
// with the route's permission.

internal import Bytes
internal import Clocks
internal import ClusterStore
internal import DataFiles
package import HTTPRouter
package import Logging
package import Secrets
internal import Synchronization
package import Transport

package final class AccessPolicy: AccessControl {
    package struct Configuration: Sendable {
        package var usersPath: String?
        package var proxy: TrustedProxy?
        /// Whether requests without credentials may read although there are users.
        package var allowsAnonymousRead = false
        package var adminToken: Secret?
        /// Whether the server listens on a loopback address only.
        package var isLoopbackOnly = false
        package var isReadOnly = false
        package var usesTLS = false

        package init() {}

        /// Without users, everybody may read and write, and only BGP and mitigation are guarded.
        package var hasUsers: Bool { usersPath != nil || proxy != nil }
        /// Whether clients that connect directly are administrators without credentials.
        var trustsLocalClients: Bool { isLoopbackOnly && !hasUsers && adminToken == nil }
    }

    package let configuration: Configuration
    package let audit: AuditLog
    let sessionKey: SessionKey
    private let file: WatchedFile<UsersFile>?
    private let passwords = PasswordVerifier()
    private let logger: Logger
    private let logThrottle = Mutex(LogThrottle())

    /// Throws if the users file is unreadable or has a malformed line. After a reload such a line is only logged and
    /// ignored: the rest of the file, revocations included, must still take effect.
    package init(_ configuration: Configuration, sessionKey: SessionKey, logger: Logger) throws {
        self.configuration = configuration
        self.sessionKey = sessionKey
        self.logger = logger
        audit = AuditLog(logger: logger)
        file = try configuration.usersPath.map { path in
            if let problem = try UsersFile.read(path: path).problems.first {
                throw Credential.Invalid(description: "\(path): \(problem)")
            }
            return try WatchedFile(path: path, sizeMax: UsersFile.bytesMax) { bytes in
                let users = try UsersFile(bytes)
                for problem in users.problems.prefix(10) {
                    logger.error(
                        "Ignored a line of the users file", metadata: ["file": "\(path)", "error": "\(problem)"])
                }
                return users
            } onReload: { failure in
                guard let failure else {
                    return logger.notice("Reloaded the users file", metadata: ["file": "\(path)"])
                }
                logger.error(
                    "Failed to reload the users file; the previous users stay valid", metadata: ["error": "\(failure)"])
            }
        }
    }

    package var isReadOnly: Bool { configuration.isReadOnly }
    var users: UsersFile? { file?.value }

    package func record(_ change: AuditedChange) { audit.record(change) }

    // MARK: Identifying the caller

    package func identify(_ request: HTTPRequest, for route: Route) async throws(HTTPProblem) -> Caller {
        let caller = try await authenticate(request, for: route)
        return caller.limited(to: Caller.roleLimit(request.headers.values(Caller.roleLimitHeader)))
    }

    private func authenticate(_ request: HTTPRequest, for route: Route) async throws(HTTPProblem) -> Caller {
        if let caller = try configuration.proxy?.caller(of: request) { return caller }
        let address = clientAddress(of: request)
        let words = request.headers["authorization"]?.split(separator: " ", maxSplits: 1) ?? []
        let scheme = words.first?.lowercased()
        let value = words.dropFirst().first?.drop { $0 == " " } ?? ""
        if scheme == "bearer", configuration.adminToken?.matches(value) == true {
            return Caller(name: "admin-token", role: .admin, authentication: .token, address: address)
        }
        if configuration.trustsLocalClients, ProxyDetection.evidence(in: request) == nil {
            return .anonymous(role: .admin, address: address)
        }
        guard let users else { return .anonymous(role: anonymousRole, address: address) }
        func caller(_ credential: Credential, _ authentication: Caller.Authentication) -> Caller {
            Caller(name: credential.name, role: credential.role, authentication: authentication, address: address)
        }
        switch scheme {
        case "bearer":
            if let token = users.token(String(value)) { return caller(token, .token) }
            logFailure(address: address, user: nil)
            throw unauthorized("invalid token", request)
        case "basic":
            guard let pair = Base64.bytes(String(value), ignoresPadBits: true),
                let colon = pair.firstIndex(of: UInt8(ascii: ":"))
            else {
                throw unauthorized("malformed Basic credentials", request)
            }
            let name = String(decoding: pair[..<colon], as: UTF8.self)
            let password = String(decoding: pair[(colon + 1)...], as: UTF8.self)
            return caller(try await user(name, password: password, request), .password)
        default:
            if let user = try await sessionUser(of: request, for: route, in: users) { return caller(user, .session) }
            return .anonymous(role: anonymousRole, address: address)
        }
    }

    var anonymousRole: Role? {
        if configuration.hasUsers { return configuration.allowsAnonymousRead ? .read : nil }
        return .write
    }

    func user(_ name: String, password: String, _ request: HTTPRequest) async throws(HTTPProblem) -> Credential {
        guard let users else { throw .notFound("this server has no users: start it with --users-file FILE") }
        let address = clientAddress(of: request)
        let verdict = await passwords.verify(
            password, of: name, in: users, client: address ?? "", now: Double(monotonicNow) / 1e9)
        if verdict == .valid, let user = users.user(name) { return user }
        // An unknown name may be a password that was typed into the wrong field.
        logFailure(address: address, user: users.user(name)?.name)
        guard case .throttled(let seconds) = verdict else { throw unauthorized("wrong user name or password", request) }
        throw HTTPProblem(
            429, "too many failed logins: try again in \(seconds) s", headers: ["retry-after": "\(seconds)"])
    }

    private func sessionUser(of request: HTTPRequest, for route: Route, in users: UsersFile) async throws(HTTPProblem)
        -> Credential?
    {
        let cookies = SessionCookie.values(in: request.headers)
        // Links from other sites may open pages, but not the routes of applications, some of which act on a GET.
        guard !cookies.isEmpty, route.isPage || request.headers["sec-fetch-site"] != "cross-site" else { return nil }
        let key = try await signingKey()
        let now = Int(StateClock(.machine).now / 1_000_000_000)
        return cookies.compactMap { SessionCookie.user(of: $0, in: users, now: now, key: key) }.first
    }

    func signingKey() async throws(HTTPProblem) -> [UInt8] {
        do {
            return try await sessionKey.bytes()
        } catch {
            throw HTTPProblem(
                503, "sessions are unavailable because the cluster store cannot be read (\(error.reason.rawValue))")
        }
    }

    private func clientAddress(of request: HTTPRequest) -> String? {
        configuration.proxy?.clientAddress(of: request) ?? request.remoteAddress
    }

    private func logFailure(address: String?, user: String?) {
        let address = address ?? "unknown"
        guard let suppressed = logThrottle.withLock({ $0.admit(address, nowSeconds: Double(monotonicNow) / 1e9) })
        else { return }
        logger.warning(
            "Authentication failed",
            metadata: ["address": "\(address)", "user": "\(user ?? "-")", "suppressed": "\(suppressed)"])
    }
}
