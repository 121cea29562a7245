// Load when leading, write behind. A service has its state in memory, loads it once per leader term, and stores its
// changes afterwards, so that a slow or failing store holds up only the callers that choose to wait for it.
//
// - Nothing is written before the load of the same term has succeeded, and no write begins after the term has ended.
// - Loads and writes never overlap. Each has its own task, which a caller's cancellation does not reach: an
//   interrupted write might still succeed, after a newer one.
// - Callers share a load, and a write that has not begun yet.

package import Clocks
package import Supervision

/// Only the extension below calls these functions.
package protocol PersistentService: Actor {
    var persistence: Persistence { get set }

    /// Reads the store without changing the state in memory.
    /// - Returns: the step that adopts what was read. It is skipped if the term has ended meanwhile.
    func readStored() async throws -> () -> Void

    /// A number that grows while a long `readStored` makes progress.
    func loadProgress() async -> Int

    /// Stores what has changed, including what an earlier call failed to store. Cancelled when the term ends.
    func writeChanges() async throws

    /// Forgets what the store is assumed to contain. Called when a term ends, and before each load.
    func unloadStorage() async
}

package struct Persistence: Sendable {
    /// The time for which one load is valid: a leader term, or the part of it until `endTerm`.
    package struct Term: Equatable, Sendable {
        fileprivate let leaderTerm: Int
        fileprivate let serial: Int
    }

    fileprivate struct TermState {
        let term: Term
        var isLoaded = false
        var error: (any Error)?
        var loadDeadline: Duration?
        var loadExtensions = 0
        var loading: Task<Void, any Error>?
        var runningWrite: Task<Void, any Error>?
        var nextWrite: Task<Void, any Error>?
    }

    /// The longest time for which a load can hold up a job, and how often that is repeated if it has made progress.
    fileprivate static let loadTimeout = Duration.seconds(10)
    fileprivate static let loadExtensionsMax = 2
    fileprivate static let notLeading = JobError("this coordinator is not the leader; try again")
    fileprivate static let interrupted = JobError("the leader has changed, or an earlier write has failed; try again")

    fileprivate let leader: LeaderStatus
    fileprivate let subject: String
    fileprivate var current: TermState?
    fileprivate var termCount = 0
    /// Ends with the last operation that was queued, in whichever term.
    fileprivate var queue: Task<Void, Never>?

    /// - Parameter subject: what is stored, for error messages.
    package init(of subject: String, leader: LeaderStatus) {
        self.subject = subject
        self.leader = leader
    }

    package var term: Term? { current?.term }
    package var isLoaded: Bool { current?.isLoaded ?? false }
    /// Whether the latest load or write of this term has failed.
    package var isFailing: Bool { current?.error != nil }

    /// False once the state is loaded, or `waitForLoad` has given up.
    package func isAwaitingLoad(on clock: JobClock) -> Bool {
        guard !isLoaded else { return false }
        guard let deadline = current?.loadDeadline else { return true }
        return clock.elapsed() < deadline
    }

    /// - Returns: false if no load is running, or it has had its time.
    fileprivate mutating func extendLoadDeadline(on clock: JobClock) -> Bool {
        guard let state = current, state.loading != nil, !Task.isCancelled else { return false }
        guard state.loadExtensions < Self.loadExtensionsMax else { return false }
        current?.loadExtensions += 1
        current?.loadDeadline = clock.elapsed() + Self.loadTimeout
        return true
    }

    fileprivate var failure: JobError {
        let cause = current?.error ?? JobError("the store does not respond")
        return JobError("failed to \(isLoaded ? "store" : "load") \(subject): \(cause)")
    }
}

extension PersistentService {
    // MARK: Loading

    package func loadProgress() async -> Int { 0 }

    /// Returns when the state is loaded for the current leader term.
    @discardableResult package func load() async throws -> Persistence.Term {
        let term = try await beginTerm()
        if !persistence.isLoaded { try await queueLoad(in: term).value }
        try confirm(term)
        return term
    }

    /// Begins a run of a job that matters more than its stored state. It throws while the state is not loaded, but only
    /// at first. Then the job runs without it, and each write tries the load again.
    package func waitForLoad(on clock: JobClock) async throws {
        let progress = persistence.isLoaded ? 0 : await loadProgress()
        let term = try await beginTerm()
        guard persistence.isAwaitingLoad(on: clock) else { return }
        let deadline = persistence.current?.loadDeadline ?? clock.elapsed() + Persistence.loadTimeout
        persistence.current?.loadDeadline = deadline
        _ = queueLoad(in: term)
        await clock.wait(for: persistence.queue, atMost: deadline - clock.elapsed())
        let hasProgressed = await loadProgress() > progress
        guard !persistence.isLoaded else { return }
        guard hasProgressed, persistence.extendLoadDeadline(on: clock) else { throw persistence.failure }
        try await waitForLoad(on: clock)
    }

    // MARK: Writing

    /// Stores the changes in the background.
    package func writeBehind() { _ = try? queueWrite() }

    /// Ends a run of a job: throws if the latest load or write has failed. Only a replay waits for those in progress.
    package func reportStoreFailure(on clock: JobClock) async throws {
        if clock.isStepped { await persistence.queue?.value }
        if persistence.isFailing { throw persistence.failure }
    }

    /// Returns when all changes before the call are stored.
    package func flush() async throws { try await queueWrite().value }

    /// The same with a time limit, after which the write continues in the background.
    package func flush(limitedBy clock: JobClock) async throws {
        let term = persistence.term
        let write = try queueWrite()
        do {
            try await clock.withStoreLimit { try await write.value }
        } catch {
            if persistence.term == term { persistence.current?.error = error }
            throw error
        }
    }

    // MARK: Terms

    /// Throws if the term has ended, and with it the changes that were only in memory.
    package func confirm(_ term: Persistence.Term) throws {
        guard persistence.term == term else { throw Persistence.interrupted }
    }

    /// Stops writing. The next load reads the store again.
    package func endTerm() {
        guard let ended = persistence.current.take() else { return }
        ended.loading?.cancel()
        ended.runningWrite?.cancel()
        let previous = persistence.queue
        persistence.queue = Task {
            await unloadStorage()
            await previous?.value
        }
    }

    /// For `Job.onStandby`, which may be called after a request has begun the next term.
    package func endOutdatedTerm() async {
        let leaderTerm = await persistence.leader.term()
        if persistence.term?.leaderTerm != leaderTerm { endTerm() }
    }

    private func beginTerm() async throws -> Persistence.Term {
        guard let leaderTerm = await persistence.leader.term() else { throw Persistence.notLeading }
        if let term = persistence.term, term.leaderTerm == leaderTerm { return term }
        endTerm()
        persistence.termCount += 1
        let term = Persistence.Term(leaderTerm: leaderTerm, serial: persistence.termCount)
        persistence.current = Persistence.TermState(term: term)
        return term
    }

    // MARK: Operations

    private func queueLoad(in term: Persistence.Term) -> Task<Void, any Error> {
        if let loading = persistence.current?.loading { return loading }
        let loading = enqueue(in: term) { service in
            defer { if service.persistence.term == term { service.persistence.current?.loading = nil } }
            try await service.restore(in: term)
        }
        persistence.current?.loading = loading
        return loading
    }

    private func queueWrite() throws -> Task<Void, any Error> {
        guard let term = persistence.term else { throw Persistence.notLeading }
        if let next = persistence.current?.nextWrite { return next }
        let next = enqueue(in: term) { try await $0.runNextWrite(in: term) }
        persistence.current?.nextWrite = next
        return next
    }

    private func enqueue(
        in term: Persistence.Term, _ operation: @escaping @Sendable (isolated Self) async throws -> Void
    ) -> Task<Void, any Error> {
        let previous = persistence.queue
        let task = Task(executorPreference: ReservedExecutor.ofStep) {
            await previous?.value
            try await self.perform(in: term, operation)
        }
        persistence.queue = Task(executorPreference: ReservedExecutor.ofStep) { _ = await task.result }
        return task
    }

    private func perform(
        in term: Persistence.Term, _ operation: @Sendable (isolated Self) async throws -> Void
    ) async throws {
        do {
            try confirm(term)
            try await operation(self)
            try confirm(term)
            persistence.current?.error = nil
        } catch {
            if persistence.term == term { persistence.current?.error = error }
            throw error is CancellationError ? Persistence.interrupted : error
        }
    }

    private func restore(in term: Persistence.Term) async throws {
        guard !persistence.isLoaded else { return }
        await unloadStorage()
        let adopt = try await readStored()
        try confirm(term)
        adopt()
        persistence.current?.isLoaded = true
    }

    private func runNextWrite(in term: Persistence.Term) async throws {
        let write = persistence.current?.nextWrite.take()
        persistence.current?.runningWrite = write
        try await restore(in: term)
        // A leader that was suspended may have been replaced, or replaced and elected again.
        guard await persistence.leader.term() == term.leaderTerm else { throw Persistence.interrupted }
        try confirm(term)
        try await writeChanges()
    }
}
