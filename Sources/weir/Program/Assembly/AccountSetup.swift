// Creates the initial accounts, says how to log in, and keeps the stored accounts current.

internal import Access
internal import ClusterStore
private import Glibc
internal import Logging
internal import Settings
internal import Supervision

actor AccountSetup {
    private let settings: Settings
    private let access: AccessPolicy
    /// nil if the accounts come from elsewhere.
    private let initial: InitialAccounts?
    private let logger: Logger
    /// The HTTP port, from the start of the server until the announcement.
    private var portToAnnounce: Int?

    private static let refreshInterval: Duration = .seconds(5)

    init(_ settings: Settings, access: AccessPolicy, logger: Logger) throws {
        self.settings = settings
        self.access = access
        self.logger = logger
        initial = try credentialSource(settings).map { InitialAccounts($0, store: access.accounts, logger: logger) }
    }

    nonisolated var jobs: [Job] {
        let refresh = Job("accounts", every: AccountSetup.refreshInterval) { _ in try await self.refresh() }
        return [refresh] + (access.accounts.watchJob.map { [$0] } ?? [])
    }

    /// A single server has its credentials when it is ready. A coordinator must start without its store too.
    func start(port: Int) async {
        portToAnnounce = port
        // The job reports errors.
        if settings.command == .serve { try? await refresh() }
    }

    private func refresh() async throws {
        do {
            try await access.accounts.storeUnstored()
            try await initial?.synchronize()
        } catch let fault as StoreFault {
            // The store reports its outage, and the known accounts remain valid meanwhile.
            if fault.isWorthAnotherTry { return }
            let secret: String? = settings.credentialsKubernetes
            let advice: String? = secret.map { "; the Secret \($0) must exist, and permit the verbs get and update" }
            throw JobError("cannot store the accounts: \(fault)\(advice ?? "")")
        }
        if let port = portToAnnounce.take(), let initial { await announce(initial, port: port) }
    }

    private func announce(_ initial: InitialAccounts, port: Int) async {
        if let location = await initial.passwordLocation {
            logger.notice("Log in as admin with the password in \(location)")
        } else {
            logger.notice("To set a password, run `weir user add NAME --role admin` as the user who runs this server")
        }
        if await initial.lacksReadToken {
            logger.notice(
                """
                The file read-token is not on this node. If no other has it, replace the token with \
                `weir token add read --role read`
                """)
        }
        // Only for a person who is watching: others may be able to read a journal.
        guard isatty(STDERR_FILENO) == 1, await initial.hasAdmin else { return }
        let page: String = "/html/login.html#code=\(access.loginCode.issue())"
        // A container's own name is of no use, but its published port is.
        let local: String = "\(settings.httpTLSCert == nil ? "http" : "https")://localhost:\(port)"
        let console: String = NotificationSettings.consoleURL(settings, port: port)
        let links: [String] = (console == local ? [local] : [console, local]).map { "    \($0)\(page)" }
        let title: String = "Login link, valid once within \(LoginCode.lifetimeMinutes) minutes:"
        complain(([title] + links).joined(separator: "\n"))
    }
}

/// Where the initial credentials are; nil if this process creates none. Throws if a file is unusable.
func credentialSource(_ settings: Settings) throws -> CredentialSource? {
    guard settings.usersFile == nil else { return nil }
    if let name = settings.credentialsKubernetes {
        let access: KubernetesAccess = try KubernetesAccess(environment: Weir.environment())
        let secrets: [(InitialCredential, KubernetesSecret)] = try InitialCredential.allCases.map {
            ($0, try KubernetesSecret(name: name, key: $0.rawValue, access: access))
        }
        return .kubernetes(Dictionary(uniqueKeysWithValues: secrets))
    }
    // A coordinator that cannot pass them on leaves it to another.
    guard let directory = dataDirectory(settings) else { return settings.command == .serve ? .memory : nil }
    let source: CredentialSource = .directory(directory)
    try source.checkFiles()
    return source
}
