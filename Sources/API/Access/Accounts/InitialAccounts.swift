// Creates the user `admin` and the token `read` at the first start, and follows changes of their files or Secret.
// A file is deleted once its account has been replaced or removed.
//
// The store decides between coordinators that start at once: only the one whose hash it has writes the file.

internal import DataFiles
package import Logging

package actor InitialAccounts {
    package nonisolated let source: CredentialSource
    private let store: AccountStore
    private let logger: Logger
    /// Random at first, and later what the source has. A Secret that a deployment tool has emptied gets it back.
    private var secrets: [InitialCredential: String] = [:]
    /// Those that have been compared with the store, and need not be hashed again.
    private var settled: Set<InitialCredential> = []
    /// Those that the source has.
    private var published: Set<InitialCredential> = []
    /// Accounts that were replaced but still have the published secret, which need not be hashed again either.
    private var unchanged: [InitialCredential: Credential] = [:]

    package init(_ source: CredentialSource, store: AccountStore, logger: Logger) {
        self.source = source
        self.store = store
        self.logger = logger
    }

    /// Whether there is a user `admin`, as whom a login link logs in.
    package var hasAdmin: Bool { store.current?.users.user(InitialCredential.adminPassword.accountName) != nil }

    /// Where the password of `admin` is; nil if it is not there, or has been changed since.
    package var passwordLocation: String? {
        guard published.contains(.adminPassword), let accounts = store.current else { return nil }
        guard let initial = accounts.initial[.adminPassword], accounts.users.user(initial.name) == initial else {
            return nil
        }
        return source.location(of: .adminPassword)
    }

    /// Whether the source lacks the valid read token, although the account exists.
    package var lacksReadToken: Bool {
        guard source.location(of: .readToken) != nil, !published.contains(.readToken) else { return false }
        guard let accounts = store.current, let initial = accounts.initial[.readToken] else { return false }
        return accounts.users.credential(.token, named: initial.name) == initial
    }

    /// Calls must not overlap.
    package func synchronize() async throws {
        try await store.storeUnstored()
        for kind in InitialCredential.allCases {
            try await synchronize(kind)
            await removeFileIfOutdated(kind)
        }
    }

    private func synchronize(_ kind: InitialCredential) async throws {
        let known: String = secrets[kind] ?? kind.randomSecret()
        secrets[kind] = known
        var given: String? = try await source.read(kind, proposing: known)
        // Nobody competes with a single server, so it writes the file first, and no failure can lose the secret.
        if given == nil, !store.isShared, let accounts = store.current, accounts.initial[kind] == nil {
            try await source.writeFile(kind, secret: known)
            given = known
        }
        let secret: String = given ?? known
        if secret == known, settled.contains(kind) { return }
        try await apply(kind, secret: secret, isGiven: given != nil)
        published.remove(kind)
        if await isApplied(kind, secret: secret) {
            if given == nil { try await source.writeFile(kind, secret: secret) }
            published.insert(kind)
        }
        secrets[kind] = secret
        settled.insert(kind)
    }

    /// - Parameter isGiven: whether it comes from the source. A generated secret never replaces another.
    private func apply(_ kind: InitialCredential, secret: String, isGiven: Bool) async throws {
        let previous: Credential? = store.current?.initial[kind]
        if previous != nil, !isGiven { return }
        if await isApplied(kind, secret: secret) { return }
        if await isSuperseded(secret) {
            let location: String = source.location(of: kind) ?? kind.rawValue
            return logger.warning("Ignored \(location): it was replaced earlier. Delete it, or give it a new value")
        }
        let credential: Credential = try await onFileThread { try kind.credential(secret: secret) }
        try await store.update { accounts in
            // Another coordinator may have been faster.
            guard isGiven || accounts.initial[kind] == nil else { return }
            accounts.setInitial(kind, to: credential)
            // The operator may have added an account of that name while it could not be generated.
            guard isGiven || !accounts.users.contains(credential.kind, named: credential.name) else { return }
            try accounts.set(credential.kind, named: credential.name, to: credential)
        }
        guard previous != nil, let location = source.location(of: kind) else { return }
        logger.notice(
            "Applied a changed credential", metadata: ["account": "\(kind.accountName)", "from": "\(location)"])
    }

    /// The file does not get the new secret: a password that a person has chosen is never stored in clear text.
    private func removeFileIfOutdated(_ kind: InitialCredential) async {
        guard published.contains(kind), let secret = secrets[kind], let location = source.location(of: kind) else {
            return
        }
        guard await isRevoked(kind, secret: secret) else { return }
        published.remove(kind)
        let cause: String = "the account \(kind.accountName) was replaced or removed"
        do {
            let isRemoved: Bool = try await source.removeFile(kind, secret: secret)
            logger.notice(
                isRemoved ? "Deleted \(location): \(cause)" : "The value in \(location) is outdated: \(cause)")
        } catch {
            logger.warning("Failed to delete \(location), although \(cause)", metadata: ["error": "\(error)"])
        }
    }

    /// Whether the secret is the one that was last applied, and its account no longer accepts it.
    private func isRevoked(_ kind: InitialCredential, secret: String) async -> Bool {
        guard let accounts = store.current, let initial = accounts.initial[kind] else { return false }
        if let account = accounts.users.credential(initial.kind, named: initial.name) {
            if account == initial || account == unchanged[kind] { return false }
            let isAccepted: Bool = await onFileThread { () throws(Never) in account.matches(secret) }
            if isAccepted {
                unchanged[kind] = account
                return false
            }
        }
        return await onFileThread { () throws(Never) in initial.matches(secret) }
    }

    private func isSuperseded(_ secret: String) async -> Bool {
        let superseded: [Credential] = store.current?.superseded ?? []
        return await onFileThread { () throws(Never) in superseded.contains { $0.matches(secret) } }
    }

    private func isApplied(_ kind: InitialCredential, secret: String) async -> Bool {
        guard let initial = store.current?.initial[kind] else { return false }
        return await onFileThread { () throws(Never) in initial.matches(secret) }
    }
}
