@testable import ClusterStore
import SeededRandom
import Synchronization
import Testing

@Suite struct OwnValueTests {
    /// Whichever answers are lost, the store ends up with the last value written, and every acknowledged value was stored.
    @Test func lostAnswersAreNoOtherWriter() async throws {
        let seed = UInt64.random(in: .min ... .max)
        for round in UInt64(0)..<200 {
            let store = ForgetfulStore(seed: seed &+ round)
            let value = OwnValue("map", in: store, kept: nil)
            for number in 0..<UInt8(10) {
                do throws(StoreFault) {
                    try await value.write([number])
                    #expect(store.value?.bytes == [number], "seed \(seed), round \(round)")
                } catch {
                    #expect(error.reason == .timeout, "seed \(seed), round \(round)")
                }
            }
            store.heal()
            try await value.write([99])
            #expect(store.value?.bytes == [99], "seed \(seed), round \(round)")
        }
    }

    @Test func aStoreThatLostEverythingIsWrittenAnew() async throws {
        let store = ForgetfulStore(seed: 1)
        store.heal()
        let value = OwnValue("map", in: store, kept: nil)
        try await value.write([1])
        store.lose()
        try await value.write([2])
        #expect(store.value?.bytes == [2])
    }

    /// Someone has added a label to the object with the value: its revision differs, but its value is the same.
    @Test func aValueThatNobodyChangedIsNoConflict() async throws {
        let store = ForgetfulStore(seed: 1)
        store.heal()
        let value = OwnValue("map", in: store, kept: nil)
        try await value.write([1])
        store.relabel()
        try await value.write([2])
        #expect(store.value?.bytes == [2])
        let next = OwnValue("map", in: store, kept: store.value)
        store.relabel()
        try await next.write([3])
        #expect(store.value?.bytes == [3])
    }

    @Test func anotherWriterIsAConflict() async throws {
        let store = ForgetfulStore(seed: 1)
        store.heal()
        let (one, other) = (OwnValue("map", in: store, kept: nil), OwnValue("map", in: store, kept: nil))
        try await one.write([1])
        await expectFault(.conflict) { () throws(StoreFault) in try await other.write([2]) }
        await expectFault(.conflict) { () throws(StoreFault) in try await other.write([1]) }
        await other.waitForConflict()
        try await one.write([3])
        #expect(store.value?.bytes == [3])
    }
}

/// One key in memory. Until `heal`, half of all requests remain unanswered, and half of those have been executed.
private final class ForgetfulStore: ClusterStore {
    private struct State {
        var value: StoredValue?
        var revision = 0
        var random: SeededGenerator
        var isHealed = false

        mutating func loses() -> Bool { !isHealed && Bool.random(using: &random) }
    }

    private let state: Mutex<State>

    init(seed: UInt64) { state = Mutex(State(random: SeededGenerator(seed: seed))) }

    var value: StoredValue? { state.withLock { $0.value } }

    func lose() { state.withLock { $0.value = nil } }

    func relabel() {
        state.withLock { state in
            state.revision += 1
            state.value = state.value.map { StoredValue(bytes: $0.bytes, revision: Revision("\(state.revision)")) }
        }
    }

    func heal() { state.withLock { $0.isHealed = true } }

    func read(_ key: String) async throws(StoreFault) -> StoredValue? {
        let (isLost, value) = state.withLock { ($0.loses(), $0.value) }
        if isLost { throw StoreFault(.timeout, "lost") }
        return value
    }

    func write(_ key: String, _ value: [UInt8], expecting expected: Revision?) async throws(StoreFault) -> Revision {
        let result = state.withLock { state -> Result<Revision, StoreFault> in
            let isLost = state.loses()
            if isLost, state.loses() { return .failure(StoreFault(.timeout, "lost before")) }
            guard state.value?.revision == expected else {
                return .failure(isLost ? StoreFault(.timeout, "lost behind") : .conflict(key))
            }
            state.revision += 1
            let stored = StoredValue(bytes: value, revision: Revision("\(state.revision)"))
            state.value = stored
            return isLost ? .failure(StoreFault(.timeout, "lost behind")) : .success(stored.revision)
        }
        return try result.get()
    }

    let valueBytesMax = 1 << 20
    func delete(_ key: String) async throws(StoreFault) { throw StoreFault(.rejected, "unsupported") }
    func keys(withPrefix prefix: String) async throws(StoreFault) -> [String] { throw StoreFault(.rejected, "unsupported") }
    func watch(_ key: String) -> AsyncStream<StoreUpdate> { AsyncStream { $0.finish() } }
    func campaign(_ candidate: Candidate, lease: LeaderLease) -> AsyncStream<Leadership> { AsyncStream { $0.finish() } }
}
