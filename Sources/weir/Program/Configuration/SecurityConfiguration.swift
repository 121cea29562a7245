// Turns the security settings into the parts that enforce them. Everything here only reads files.

internal import Access
internal import Bytes
internal import ClusterStore
internal import DataFiles
internal import HTTPRouter
internal import Ingest
internal import Logging
internal import RecordStorage
internal import Secrets
internal import Settings

/// - Parameter store: where coordinators share their accounts; nil in a single process.
func accessPolicy(_ settings: Settings, store: (any ClusterStore)?, logger: Logger) throws -> AccessPolicy {
    var configuration = AccessPolicy.Configuration()
    configuration.usersPath = settings.usersFile
    configuration.proxy = trustedProxy(settings)
    configuration.allowsAnonymousRead = settings.anonymousRead || isOpenDemo(settings)
    configuration.anonymousWriters = settings.anonymousWrite
    configuration.adminToken = try settings.adminTokenFile.map { try token(at: $0, "admin token") }
    configuration.isReadOnly = settings.httpReadonly
    configuration.allowedOrigin = settings.httpCors
    let records: RecordBackend = dataDirectory(settings).map(RecordBackend.directory) ?? .none
    let accounts = AccountStore(store.map(AccountStore.Backend.cluster) ?? .records(records))
    return try AccessPolicy(configuration, accounts: accounts, logger: logger)
}

/// Simulated traffic is no secret, unless the settings say who may read.
private func isOpenDemo(_ settings: Settings) -> Bool {
    guard settings.command == .serve, settings.demo != .no else { return false }
    // These may have the data of a real network.
    guard dataDirectory(settings) == nil, settings.historyDir == nil, settings.historyBucket == nil else {
        return false
    }
    return settings.usersFile == nil && settings.authProxy.isEmpty && settings.properties["anonymous.read"] == nil
}

private func trustedProxy(_ settings: Settings) -> TrustedProxy? {
    guard !settings.authProxy.isEmpty else { return nil }
    let groupRoles = settings.authProxyRoles.compactMap { text -> (group: String, role: Role)? in
        guard let equals = text.lastIndex(of: "="), let role = Role(rawValue: String(text[equals...].dropFirst()))
        else { return nil }
        return (String(text[..<equals]), role)
    }
    return TrustedProxy(
        addresses: settings.authProxy, userHeader: settings.authProxyUserHeader,
        groupsHeader: settings.authProxyGroupsHeader, groupsSeparator: settings.authProxyGroupsSeparator,
        groupRoles: groupRoles, defaultRole: Role(rawValue: settings.authProxyDefaultRole))
}

func allowLists(_ settings: Settings) -> AllowLists {
    AllowLists(
        sources: settings.sflowAllow, agents: settings.sflowAllowAgents,
        isListening: settings.replay == nil && settings.demo == .no)
}

/// - Parameter advice: for a malformed token that another system issues, which a random one cannot replace.
func token(at path: String, _ purpose: String, advice: String? = nil) throws -> Secret {
    do {
        let secrets = try Secret.list(in: try Descriptor.file(path: path).readAll(sizeMax: Secret.fileBytesMax))
        guard secrets.count == 1 else { throw CommandError("expected one line, found \(secrets.count)") }
        return secrets[0]
    } catch {
        var cause: String = (error as? SystemError)?.text ?? "\(error)"
        if error is Secret.Malformed, let advice { cause = "it is too short or has invalid characters; \(advice)" }
        throw CommandError("cannot read the \(purpose) from \(path): \(cause)")
    }
}
