// The accounts in the data directory or the cluster store. Every coordinator authenticates by itself, so each has a
// copy in memory, which stays valid during an outage of the store, and each may write, by compare-and-swap.

internal import Clocks
package import ClusterStore
package import RecordStorage
package import Supervision
internal import Synchronization

package actor AccountStore {
    package enum Backend: Sendable {
        /// Of a single server.
        case records(RecordBackend)
        case cluster(any ClusterStore)
    }

    private struct State {
        var accounts: Accounts?
        /// Logins and logouts that the store has not confirmed yet. They are valid at this node meanwhile.
        var unstoredSessions: [String: Accounts.Session?] = [:]

        /// Includes one whose logout is not stored yet.
        func knowsSession(_ identifier: String) -> Bool {
            unstoredSessions.keys.contains(identifier) || accounts?.sessions[identifier] != nil
        }
    }

    private static let key: String = "accounts"
    private static let attemptsMax: Int = 10
    /// Anyone can send an unknown token, and must not flood the store that way.
    private static let catchUpInterval: Duration = .milliseconds(200)
    private static let catchUpTimeout: Duration = .seconds(1)

    private let backend: Backend
    private let state = Mutex(State())
    /// Each operation waits for its predecessor, so an older copy never replaces a newer one.
    private var lastOperation: Task<Void, any Error>?
    /// The read that requests are waiting for, until it begins.
    private var nextCatchUp: Task<Void, Never>?
    private var lastCatchUp: ContinuousClock.Instant?
    /// Whether the store is known to have the document.
    private var isStored: Bool = false

    package init(_ backend: Backend) { self.backend = backend }

    /// Whether other processes write too.
    nonisolated var isShared: Bool { if case .cluster = backend { true } else { false } }

    /// nil until the store has been read.
    nonisolated var current: Accounts? { state.withLock { $0.accounts } }

    nonisolated func session(_ identifier: String) -> Accounts.Session? {
        state.withLock { $0.unstoredSessions[identifier] ?? $0.accounts?.sessions[identifier] }
    }

    /// In a cluster, the job that follows the changes of other coordinators.
    package nonisolated var watchJob: Job? {
        guard case .cluster(let store) = backend else { return nil }
        return Job(continuous: "accounts-watch") { _ in
            for await case .value in store.watch(AccountStore.key) { try await self.reload() }
        }
    }

    // MARK: Changes

    /// - Parameter change: is repeated if another coordinator has written meanwhile.
    func update(_ change: @escaping @Sendable (inout Accounts) throws -> Void) async throws {
        try await serialized { store in
            for _ in 1..<AccountStore.attemptsMax {
                do {
                    return try await store.attempt(change)
                } catch let fault as StoreFault where fault.reason == .conflict {
                    continue
                }
            }
            try await store.attempt(change)
        }
    }

    /// Takes effect here even if the store is unavailable; `storeUnstored` then tries again.
    func addSession(_ identifier: String, _ session: Accounts.Session) async {
        state.withLock { state in
            guard state.unstoredSessions.count < Accounts.sessionsMax else { return }
            state.unstoredSessions[identifier] = session
        }
        // A lost login costs only another one.
        try? await JobClock.machine.withStoreLimit { try await self.storeUnstored() }
    }

    /// Takes effect here in any case, but throws while the store may have one of them: a restart would revive it.
    func removeSessions(_ identifiers: [String]) async throws {
        let mayBeStored: Bool = state.withLock { state in
            let known: [String] = identifiers.filter(state.knowsSession)
            for identifier in known { state.unstoredSessions.updateValue(nil, forKey: identifier) }
            return !known.isEmpty
        }
        guard mayBeStored else { return }
        try await JobClock.machine.withStoreLimit { try await self.storeUnstored() }
    }

    /// Reads the accounts if that has not succeeded yet, and writes what the store lacks.
    package func storeUnstored() async throws {
        let hasUnstoredSessions: Bool = state.withLock { !$0.unstoredSessions.isEmpty }
        if hasUnstoredSessions || current == nil || !isStored { try await update { _ in } }
    }

    private func attempt(_ change: @Sendable (inout Accounts) throws -> Void) async throws {
        let revision: Revision? = try await read()
        let sessions: [String: Accounts.Session?] = state.withLock { $0.unstoredSessions }
        let old: Accounts = current ?? Accounts()
        var new: Accounts = old
        for (identifier, session) in sessions { new.setSession(identifier, to: session) }
        try change(&new)
        let bytes: [UInt8] = new.stored
        if bytes != (isStored ? old : Accounts()).stored { try await write(bytes, expecting: revision) }
        isStored = true
        state.withLock { [new] state in
            state.accounts = new
            state.unstoredSessions = state.unstoredSessions.filter { sessions[$0.key] != .some($0.value) }
        }
    }

    // MARK: Reading

    /// Waits briefly for a read that begins after this call. A failure leaves the copy as it is.
    func catchUp() async {
        guard case .cluster = backend else { return }
        let task: Task<Void, Never> =
            nextCatchUp
            ?? Task {
                if let lastCatchUp { try? await Task.sleep(until: lastCatchUp + AccountStore.catchUpInterval) }
                _ = await lastOperation?.result
                nextCatchUp = nil
                lastCatchUp = .now
                try? await reload()
            }
        nextCatchUp = task
        await JobClock.machine.wait(for: task, atMost: AccountStore.catchUpTimeout)
    }

    private func reload() async throws { try await serialized { _ = try await $0.read() } }

    /// If the store has lost the document, the copy remains, and is written again.
    private func read() async throws -> Revision? {
        let bytes: [UInt8]?
        var revision: Revision?
        switch backend {
        case .records(let records):
            bytes = try await records.read(AccountStore.key)
        case .cluster(let store):
            let value: StoredValue? = try await store.read(AccountStore.key)
            bytes = value?.bytes
            revision = value?.revision
        }
        let accounts: Accounts = try bytes.map(Accounts.init(stored:)) ?? current ?? Accounts()
        isStored = bytes != nil
        state.withLock { $0.accounts = accounts }
        return revision
    }

    private func write(_ bytes: [UInt8], expecting revision: Revision?) async throws {
        switch backend {
        case .records(let records): try await records.write(AccountStore.key, bytes)
        case .cluster(let store): _ = try await store.write(AccountStore.key, bytes, expecting: revision)
        }
    }

    private func serialized(_ operation: @escaping @Sendable (isolated AccountStore) async throws -> Void) async throws
    {
        let previous: Task<Void, any Error>? = lastOperation
        let task = Task {
            _ = await previous?.result
            try await operation(self)
        }
        lastOperation = task
        try await task.value
    }
}
