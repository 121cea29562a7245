// Loading and writing while the store fails or hangs, and the leader changes.

import Clocks
import FairWaiting
import RecordStorage
import SimulatedTime
import Supervision
import Synchronization
import Testing

private final class Store: Sendable {
    struct State {
        var term: Int? = 1
        var values: Set<Int> = [0]
        var operations: [String] = []
        var isDown = false
        var hangs = false
        var progress = 0
    }

    private let state = Mutex(State())
    private let changes = ChangeSignal()

    var now: State { state.withLock { $0 } }

    func change(_ body: (inout State) -> Void) {
        state.withLock { body(&$0) }
        changes.notify()
    }

    func perform(_ operation: String) async throws {
        change { $0.operations.append(operation) }
        // Like a write to a file, it cannot be cancelled.
        _ = await Task { await changes.wait(atMost: .seconds(600)) { !now.hangs } }.value
        if now.isDown { throw JobError("unavailable") }
    }

    func wait(for operations: String...) async throws {
        try #require(try await comesTrue { now.operations == operations })
    }
}

private actor Service: PersistentService {
    var persistence: Persistence
    private(set) var values: Set<Int> = []
    private let store: Store

    init(_ store: Store) {
        self.store = store
        persistence = Persistence(of: "the values", leader: LeaderStatus { store.now.term })
    }

    func add(_ value: Int) {
        values.insert(value)
        writeBehind()
    }

    func readStored() async throws -> () -> Void {
        let stored = store.now.values
        try await store.perform("read")
        return { self.values.formUnion(stored) }
    }

    func writeChanges() async throws {
        let written = values
        try await store.perform("write")
        try Task.checkCancellation()
        store.change { $0.values = written }
    }

    func loadProgress() async -> Int { store.now.progress }
    func unloadStorage() {}
}

@Suite struct PersistentServiceTests {
    private let store = Store()
    private let time = SimulatedTime()
    private let service: Service

    init() { service = Service(store) }

    /// What a job would report after the queued operations.
    private func failure() async -> String? {
        do {
            try await service.reportStoreFailure(on: time.clock.stepped(to: time.now))
            return nil
        } catch {
            return "\(error)"
        }
    }

    @Test func eachTermLoadsOnce() async throws {
        async let first = service.load()
        let term = try await service.load()
        #expect(try await first == term)
        store.change { $0.term = 2 }
        try await service.load()
        await service.endOutdatedTerm()
        try await service.load()
        #expect(store.now.operations == ["read", "read"])
        await #expect(throws: JobError.self) { try await service.confirm(term) }
    }

    @Test func aFollowerNeitherLoadsNorWrites() async {
        store.change { $0.term = nil }
        await #expect(throws: JobError.self) { try await service.load() }
        await #expect(throws: JobError.self) { try await service.flush() }
        #expect(store.now.operations.isEmpty)
    }

    @Test(arguments: [nil, 2]) func theStateOfAnEarlierTermIsNotWritten(term: Int?) async throws {
        try await service.load()
        store.change { $0.term = term }
        await #expect(throws: JobError.self) { try await service.flush() }
        #expect(store.now.operations == ["read"])
    }

    @Test func changesDuringAWriteShareTheNextOne() async throws {
        try await service.load()
        store.change { $0.hangs = true }
        await service.add(1)
        try await store.wait(for: "read", "write")
        for value in 2...9 { await service.add(value) }
        store.change { $0.hangs = false }
        #expect(await failure() == nil)
        #expect(store.now.operations == ["read", "write", "write"])
        #expect(store.now.values == Set(0...9))
    }

    @Test func aFailedWriteIsReportedUntilOneSucceeds() async throws {
        try await service.load()
        store.change { $0.isDown = true }
        await service.add(1)
        #expect(await failure() == "failed to store the values: unavailable")
        store.change { $0.isDown = false }
        try await service.flush()
        #expect(await failure() == nil)
        #expect(store.now.values == [0, 1])
    }

    @Test func aJobContinuesWithoutTheStoreAndOverwritesNothing() async throws {
        store.change { $0.isDown = true }
        await #expect(throws: JobError.self) { try await service.waitForLoad(on: time.clock) }
        time.advance(seconds: 10)
        try await service.waitForLoad(on: time.clock)
        await service.add(1)
        #expect(await failure() == "failed to load the values: unavailable")
        #expect(!store.now.operations.contains("write"))
        store.change { $0.isDown = false }
        try await service.flush()
        #expect(store.now.values == [0, 1])
    }

    /// - Parameter pages: how many the load reads in each ten seconds.
    @Test(arguments: [[0], [1, 0], [1, 1, 1]]) func aJobWaitsLongerForALoadThatProgresses(pages: [Int]) async throws {
        store.change { $0.hangs = true }
        defer { store.change { $0.hangs = false } }
        let waiting = Task { try await service.waitForLoad(on: time.clock) }
        for count in pages {
            try #require(try await comesTrue { time.sleepers == [.seconds(10)] })
            store.change { $0.progress += count }
            time.advance(seconds: 10)
        }
        await #expect(throws: JobError.self) { try await waiting.value }
        #expect(await !service.persistence.isAwaitingLoad(on: time.clock))
    }

    @Test func aLoadThatOutlastsItsTermIsDiscarded() async throws {
        store.change { $0.hangs = true }
        let loading = Task { try await service.load() }
        try await store.wait(for: "read")
        await service.endTerm()
        store.change { state in
            state.values = [7]
            state.hangs = false
        }
        await #expect(throws: JobError.self) { try await loading.value }
        try await service.load()
        #expect(await service.values == [7])
    }

    @Test func theEndOfATermStopsItsWrites() async throws {
        try await service.load()
        store.change { $0.hangs = true }
        await service.add(1)
        try await store.wait(for: "read", "write")
        await service.add(2)
        await service.endTerm()
        store.change { $0.hangs = false }
        try await service.load()
        #expect(store.now.operations == ["read", "write", "read"])
        #expect(store.now.values == [0])
    }

    @Test func aWriteOutlastsItsCaller() async throws {
        try await service.load()
        store.change { $0.hangs = true }
        await service.add(1)
        let flushing = Task { try await service.flush(limitedBy: time.clock) }
        try #require(try await comesTrue { !time.sleepers.isEmpty })
        flushing.cancel()
        time.advance(seconds: 5)
        await #expect(throws: JobError.self) { try await flushing.value }
        #expect(await service.persistence.isFailing)
        store.change { $0.hangs = false }
        #expect(await failure() == nil)
        #expect(store.now.values == [0, 1])
    }
}
