// The authentication token of an etcd user, shared by all requests of a store (etcd documentation, "gRPC gateway",
// "Authentication"). etcd does not say when a token expires, so it is replaced when a request is rejected because of
// it.

internal import Bytes
internal import Clocks
internal import DataFiles
internal import JSON

actor EtcdLogin {
    /// etcd hashes the password with bcrypt, which takes a tenth of a second on an idle machine.
    private static let deadline = Duration.seconds(2)
    /// For the same reason, a rejected password is not sent again for this long.
    private static let rejectionTime = Duration.seconds(2)
    private static let passwordBytesMax = 4096

    private let user: EtcdAddress.User
    private let web: StoreClient
    private let time: JobClock
    /// nil before the first login. No login happens while etcd has authentication disabled.
    private(set) var token: String?
    /// The login in progress, which concurrent requests share.
    private var pending: Task<Result<String?, StoreFault>, Never>?
    private var rejection: (fault: StoreFault, until: Duration)?

    /// Renewals of the leader lease need the token.
    nonisolated var unownedExecutor: UnownedSerialExecutor { ReservedExecutor.election.actorExecutor }

    /// - Throws: when the password file is unusable.
    init(_ user: EtcdAddress.User, web: StoreClient, time: JobClock) throws(StoreFault) {
        _ = try EtcdLogin.password(of: user)
        self.user = user
        self.web = web
        self.time = time
    }

    /// Whether etcd rejected a request because its token is missing, has expired, or predates a change of users or
    /// roles. Streaming calls report this with status 200.
    static func needsNewToken(_ response: WebAnswer, token: String?) -> Bool {
        // With client certificates, a request without a token has the permissions of the gateway's own certificate.
        if token == nil, response.mentions("permission denied") { return true }
        return ["invalid auth token", "user name is empty", "revision of auth store is old"].contains {
            response.mentions($0)
        }
    }

    /// Logs in, unless another request has already replaced the rejected token.
    func token(replacing rejected: String?, at server: String) async throws(StoreFault) -> String? {
        if let pending { return try await pending.value.get() }
        guard token == rejected else { return token }
        if let rejection, time.elapsed() < rejection.until { throw rejection.fault }
        let login = Task(executorPreference: ReservedExecutor.election) { await self.logIn(at: server) }
        pending = login
        return try await login.value.get()
    }

    private func logIn(at server: String) async -> Result<String?, StoreFault> {
        defer { pending = nil }
        do throws(StoreFault) {
            token = try await authenticate(at: server)
            return .success(token)
        } catch {
            if error.reason == .notPermitted { rejection = (error, time.elapsed() + EtcdLogin.rejectionTime) }
            return .failure(error)
        }
    }

    private func authenticate(at server: String) async throws(StoreFault) -> String? {
        let user = user
        let password = try await onFileThread { () throws(StoreFault) in try EtcdLogin.password(of: user) }
        let body = JSONValue.object(["name": .string(user.name), "password": .string(password)])
        let response = try await web.send(
            WebRequest(method: .post, server: server, path: "/v3/auth/authenticate", body: body.bytes(indent: 0)),
            within: EtcdLogin.deadline)
        if response.mentions("authentication is not enabled") { return nil }
        guard response.status == 200 else { throw StoreFault(etcd: response, of: server) }
        guard let token = try AnswerReader(response.body, source: server).text("token"), !token.isEmpty,
            token.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
        else { throw StoreFault(.damaged, "\(server) returned no valid authentication token") }
        return token
    }

    private static func password(of user: EtcdAddress.User) throws(StoreFault) -> String {
        switch user.password {
        case .text(let text): return text
        case .file(let path):
            let bytes: [UInt8]
            do throws(SystemError) {
                bytes = try Descriptor.file(path: path).readAll(sizeMax: passwordBytesMax)
            } catch {
                throw StoreFault(StoreError(cannot: "read the etcd password file \(path)", error))
            }
            var line = Array(bytes.prefix { $0 != UInt8(ascii: "\n") && $0 != UInt8(ascii: "\r") })
            do { line = try utf8Text(line) } catch { throw StoreFault(.rejected, "\(path): \(error)") }
            guard line.count <= passwordBytesMax, !line.isEmpty else {
                throw StoreFault(.rejected, "the first line of \(path) must be the etcd password")
            }
            return String(decoding: line, as: UTF8.self)
        }
    }
}
