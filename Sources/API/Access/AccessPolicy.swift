// Authentication on the public port: finds out who makes a request and with which role. `Router` compares that role
// with the route's permission.

package import Bytes
internal import Clocks
internal import DataFiles
package import HTTPRouter
package import Logging
internal import ResponseCodes
package import Secrets
internal import Synchronization
package import Transport

package final class AccessPolicy: AccessControl {
    package struct Configuration: Sendable {
        package var usersPath: String?
        package var proxy: TrustedProxy?
        /// Whether requests without credentials may read.
        package var allowsAnonymousRead = false
        /// Networks from which requests without credentials may write.
        package var anonymousWriters: [AddressPrefix] = []
        package var adminToken: Secret?
        package var isReadOnly = false
        /// The origin of another site whose pages may do what the console may.
        package var allowedOrigin: String?

        package init() {}
    }

    package let configuration: Configuration
    package let audit: AuditLog
    /// With a users file, only its sessions are used.
    package let accounts: AccountStore
    package let loginCode = LoginCode()
    private let file: WatchedFile<UsersFile>?
    private let passwords = PasswordVerifier()
    private let logger: Logger
    private let logThrottle = Mutex(LogThrottle())

    /// Throws if the users file is unreadable, is empty or has a malformed line. After a reload the last two are only
    /// logged, because revocations must still take effect.
    package init(_ configuration: Configuration, accounts: AccountStore, logger: Logger) throws {
        self.configuration = configuration
        self.accounts = accounts
        self.logger = logger
        audit = AuditLog(logger: logger)
        file = try configuration.usersPath.map { path in
            try AccessPolicy.checkUsersFile(at: path)
            return try WatchedFile(path: path, sizeMax: UsersFile.bytesMax) { bytes in
                let users = try UsersFile(bytes)
                for problem in users.problems.prefix(10) {
                    logger.error(
                        "Ignored a line of the users file", metadata: ["file": "\(path)", "error": "\(problem)"])
                }
                if users.credentials.isEmpty {
                    logger.error("The users file has no user or token; all are revoked", metadata: ["file": "\(path)"])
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

    private static func checkUsersFile(at path: String) throws {
        let users: UsersFile = try UsersFile.read(path: path)
        if let problem = users.problems.first { throw Credential.Invalid(description: "\(path): \(problem)") }
        guard users.credentials.isEmpty else { return }
        throw Credential.Invalid(
            description: "\(path) has no user or token: run `weir user add NAME --role admin --users-file \(path)`, "
                + "or omit users.file")
    }

    package var isReadOnly: Bool { configuration.isReadOnly }
    /// nil until the store has been read.
    var users: UsersFile? { file?.value ?? accounts.current?.users }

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
        switch scheme {
        case "bearer":
            if let caller = try await find({ tokenCaller(String(value), address: address) }) { return caller }
            logFailure(address: address, user: nil)
            throw unauthorized("invalid token; `weir token add` on the server creates one", request)
        case "basic":
            return try await basicCaller(String(value), request)
        default:
            if let user = await sessionUser(of: request, for: route) { return Caller(user, .session, address: address) }
            return callerWithoutCredentials(request, for: route, address: address)
        }
    }

    /// Looks for something that another coordinator may have stored a moment ago.
    private func find<Found>(_ lookup: () -> Found?) async throws(HTTPProblem) -> Found? {
        if let found = lookup() { return found }
        if file == nil { await accounts.catchUp() }
        guard users != nil else {
            throw HTTPProblem(503, "cannot verify credentials, because the store cannot be read; see the server's log")
        }
        return lookup()
    }

    private func tokenCaller(_ token: String, address: String?) -> Caller? {
        if configuration.adminToken?.matches(token) == true {
            return Caller(name: "admin-token", role: .admin, authentication: .token, address: address)
        }
        return users?.token(token).map { Caller($0, .token, address: address) }
    }

    /// A token is a valid password for any user name.
    private func basicCaller(_ encoded: String, _ request: HTTPRequest) async throws(HTTPProblem) -> Caller {
        guard let pair = Base64.bytes(encoded, ignoresPadBits: true), let colon = pair.firstIndex(of: UInt8(ascii: ":"))
        else { throw unauthorized("malformed Basic credentials", request) }
        let name = String(decoding: pair[..<colon], as: UTF8.self)
        let password = String(decoding: pair[(colon + 1)...], as: UTF8.self)
        let address = clientAddress(of: request)
        if let caller = tokenCaller(password, address: address) { return caller }
        if Credential.isGeneratedToken(password) {
            if let caller = try await find({ tokenCaller(password, address: address) }) { return caller }
        }
        return Caller(try await user(name, password: password, request), .password, address: address)
    }

    func user(_ name: String, password: String, _ request: HTTPRequest) async throws(HTTPProblem) -> Credential {
        let users = try await find { self.users } ?? UsersFile()
        let address = clientAddress(of: request)
        let verdict = await passwords.verify(
            password, of: name, in: users, client: address ?? "", now: Double(monotonicNow) / 1e9)
        if verdict == .valid, let user = users.user(name) { return user }
        // An unknown name may be a password that was typed into the wrong field.
        logFailure(address: address, user: users.user(name)?.name)
        guard case .throttled(let seconds) = verdict else { throw unauthorized("wrong user name or password", request) }
        throw HTTPProblem(
            429, "too many failed logins: try again in \(seconds) s",
            code: .loginThrottled, headers: ["retry-after": "\(seconds)"])
    }

    func clientAddress(of request: HTTPRequest) -> String? {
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

extension Caller {
    fileprivate init(_ credential: Credential, _ authentication: Authentication, address: String?) {
        self.init(name: credential.name, role: credential.role, authentication: authentication, address: address)
    }
}
