// Documents in chunks: writers that die, requests that arrive late, and garbage collection never damage what the store
// has.

@testable import ClusterStore
import SeededRandom
import Synchronization
import Testing

@Suite struct DocumentTests {
    /// Parts that are too large for the manifest.
    private static let pool = (0..<10).map { DocumentPart([UInt8](repeating: 65 + $0, count: 40_000)) }

    private func document(_ indices: Int...) -> [DocumentPart] { indices.map { DocumentTests.pool[$0] } }
    private func text(_ parts: [DocumentPart]) -> [UInt8] { parts.reduce(into: []) { $0 += $1.bytes } }
    private func stored(in store: MemoryStore) async throws -> [UInt8]? {
        try await DocumentReader("d", in: store.client()).read()?.text
    }

    private func leader(of store: MemoryStore) async throws -> DocumentWriter {
        DocumentWriter("d", in: store, replacing: try await DocumentReader("d", in: store.client()).read())
    }

    @Test func aChangeWritesOnlyItsChunksAndTheManifest() async throws {
        let store = MemoryStore()
        try await leader(of: store).write(document(0, 1, 2, 3, 0))
        let before = store.writeCount
        let changed = document(0, 1, 4, 3, 0) + [DocumentPart(Array("\"ä\\\u{0}\"".utf8)), DocumentPart([0xC3])]
        try await leader(of: store).write(changed)
        // The part that is not UTF-8 is a chunk, too.
        #expect(store.writeCount - before == 3)
        #expect(try await stored(in: store) == text(changed))
    }

    /// As the 0.1 releases stored it.
    @Test func aLargeSingleValueIsReadAndReplaced() async throws {
        let store = MemoryStore()
        _ = try await store.write("d", Compression.compress(text(document(0, 1, 2)), name: "d"), expecting: nil)
        #expect(try await stored(in: store) == text(document(0, 1, 2)))
        try await leader(of: store).write(document(0, 1, 3))
        #expect(try await stored(in: store) == text(document(0, 1, 3)))
    }

    @Test func aSmallDocumentIsASingleValue() async throws {
        let store = MemoryStore()
        let writer = try await leader(of: store)
        try await writer.write(document(0, 1, 2))
        try await writer.write(document(0))
        let value = try #require(await store.read("d"))
        #expect(try Compression.decompress(value.bytes, name: "d", bytesMax: 1 << 20) == text(document(0)))
        try await writer.collectGarbage()
        #expect(try await store.keys(withPrefix: "") == ["d"])
    }

    @Test(arguments: 0..<4) func aWriterThatDiesLeavesThePreviousDocument(afterWrites count: Int) async throws {
        let store = MemoryStore()
        try await leader(of: store).write(document(0, 1))
        let last = store.writeCount + count
        let dying = try await leader(of: store.client { _ in store.writeCount < last ? .execute : .lose })
        await #expect(throws: StoreFault.self) { try await dying.write(document(2, 3, 4)) }
        #expect(try await stored(in: store) == text(document(0, 1)))
        let next = try await leader(of: store)
        try await next.write(document(0, 2))
        try await next.collectGarbage()
        #expect(try await stored(in: store) == text(document(0, 2)))
        #expect(try await store.keys(withPrefix: "d-").count == 2)
    }

    @Test func aManifestThatArrivesAfterTheNextLeaderHasCollectedIsComplete() async throws {
        let store = MemoryStore()
        try await leader(of: store).write(document(0, 1))
        let old = try await leader(of: store.client { $0 == .write("d") ? .delay : .execute })
        await #expect(throws: StoreFault.self) { try await old.write(document(2, 3)) }
        let next = try await leader(of: store)
        try await next.collectGarbage()
        store.executeDelayed()
        #expect(try await stored(in: store) == text(document(2, 3)))
        await expectFault(.conflict) { () throws(StoreFault) in try await next.write(document(0, 4)) }
        await next.waitForConflict()
    }

    @Test func aLateDeletionDoesNotHitAChunkThatIsUsedAgain() async throws {
        let store = MemoryStore()
        let old = try await leader(of: store.client { if case .delete = $0 { .delay } else { .execute } })
        try await old.write(document(0, 1))
        try await old.write(document(0, 2))
        await #expect(throws: StoreFault.self) { try await old.collectGarbage() }
        try await leader(of: store).write(document(0, 1))
        store.executeDelayed()
        #expect(try await stored(in: store) == text(document(0, 1)))
    }

    @Test func aReaderWhoseChunksAreCollectedGetsTheNextDocument() async throws {
        let store = MemoryStore()
        let writer = try await leader(of: store)
        try await writer.write(document(0, 1, 2))
        let next = document(0, 3, 4)
        let reads = Mutex(0)
        let slow = store.client { _ in
            if reads.withLock({
                $0 += 1
                return $0
            }) == 3 {
                _ = try? await writer.write(next)
                _ = try? await writer.collectGarbage()
            }
            return .execute
        }
        #expect(try await DocumentReader("d", in: slow).read()?.text == text(next))
    }

    @Test func damageIsReportedAndLossIsRepaired() async throws {
        let store = MemoryStore()
        let writer = try await leader(of: store)
        try await writer.write(document(0, 1))
        let chunk = try #require(await store.keys(withPrefix: "d-").first)
        let reader = DocumentReader("d", in: store)
        try await store.delete(chunk)
        await expectFault(.damaged) { () throws(StoreFault) in try await reader.read() }
        _ = try await store.write(chunk, Compression.compress([1], name: ""), expecting: nil)
        await expectFault(.damaged) { () throws(StoreFault) in try await reader.read() }
        try await store.delete(chunk)
        #expect(try await writer.collectGarbage() == 1)
        #expect(try await reader.read()?.text == text(document(0, 1)))

        for key in try await store.keys(withPrefix: "") { try await store.delete(key) }
        try await writer.write(document(0, 2))
        #expect(try await stored(in: store) == text(document(0, 2)))
    }

    @Test func anUnknownFormatIsRejected() async throws {
        let store = MemoryStore()
        _ = try await store.write("d", Array(#"{"newerStoreFormat":3,"parts":[]}"#.utf8), expecting: nil)
        await expectFault(.rejected) { () throws(StoreFault) in try await DocumentReader("d", in: store).read() }
    }

    /// Three processes that all believe they lead. Any request may be lost, executed without a response, or executed
    /// much later.
    @Test(arguments: 0..<12 as Range<UInt64>) func concurrentLeadersNeverDamageTheDocument(seed: UInt64) async throws {
        let store = MemoryStore()
        let generator = Mutex(SeededGenerator(seed: seed))
        let attempted = Collected<String>()
        let random: @Sendable (Int) -> Int = { count in generator.withLock { Int($0.next() % UInt64(count)) } }
        let unreliable = store.client { _ in
            for _ in 0..<random(4) { await Task.yield() }
            if random(12) == 0 { store.executeDelayed() }
            return random(8) > 0 ? .execute : [.lose, .delay, .loseResponse][random(3)]
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            for _ in 0..<3 {
                group.addTask { @Sendable in
                    var writer = try await leader(of: unreliable)
                    for _ in 0..<25 {
                        let parts = (0...random(3)).map { _ in DocumentTests.pool[random(5)] }
                        attempted.append(DocumentFormat.hash(text(parts)))
                        let collecting = Task { [writer] in try? await writer.collectGarbage() }
                        let isWritten = (try? await writer.write(parts)) != nil
                        _ = await collecting.value
                        if !isWritten, random(2) == 0 { writer = try await leader(of: unreliable) }
                    }
                }
            }
            try await group.waitForAll()
        }
        store.executeDelayed()
        #expect(store.incompleteMoments == 0)
        let last = try #require(await stored(in: store))
        #expect(attempted.all.contains(DocumentFormat.hash(last)))
    }
}

/// Values in memory. Each client decides what happens to its requests.
private final class MemoryStore: ClusterStore {
    enum Request: Equatable {
        case read
        case write(String)
        case delete(String)
    }
    enum Fate { case execute, lose, loseResponse, delay }

    private struct State {
        var values: [String: StoredValue] = [:]
        var writeCount = 0, incompleteMoments = 0
        var delayed: [@Sendable (inout State) -> Void] = []

        mutating func checkChunks() {
            guard let value = values["d"],
                let text = try? Compression.decompress(value.bytes, name: "d", bytesMax: 1 << 20)
            else { return }
            for case .chunk(let key) in (try? DocumentFormat.entries(ofManifest: text, key: "d")) ?? []
            where values[key] == nil {
                incompleteMoments += 1
            }
        }
    }

    private final class Shared: Sendable {
        let state = Mutex(State())
    }

    let valueBytesMax = 1 << 20
    private let shared: Shared
    private let fate: @Sendable (Request) async -> Fate

    convenience init() { self.init(Shared()) { _ in .execute } }

    private init(_ shared: Shared, _ fate: @escaping @Sendable (Request) async -> Fate) {
        (self.shared, self.fate) = (shared, fate)
    }

    func client(_ fate: @escaping @Sendable (Request) async -> Fate = { _ in .execute }) -> MemoryStore {
        MemoryStore(shared, fate)
    }

    var writeCount: Int { shared.state.withLock { $0.writeCount } }
    /// How often a request has left a manifest that refers to a missing chunk.
    var incompleteMoments: Int { shared.state.withLock { $0.incompleteMoments } }

    func executeDelayed() {
        shared.state.withLock { state in
            while let request = state.delayed.popLast() {
                request(&state)
                state.checkChunks()
            }
        }
    }

    func read(_ key: String) async throws(StoreFault) -> StoredValue? { try await send(.read) { $0.values[key] } }

    func keys(withPrefix prefix: String) async throws(StoreFault) -> [String] {
        try await send(.read) { $0.values.keys.filter { $0.hasPrefix(prefix) } }
    }

    func delete(_ key: String) async throws(StoreFault) { try await send(.delete(key)) { $0.values[key] = nil } }

    func write(_ key: String, _ value: [UInt8], expecting expected: Revision?) async throws(StoreFault) -> Revision {
        let revision = try await send(.write(key)) { state -> Revision? in
            guard state.values[key]?.revision == expected else { return nil }
            state.writeCount += 1
            state.values[key] = StoredValue(bytes: value, revision: Revision("\(state.writeCount)"))
            return state.values[key]?.revision
        }
        guard let revision else { throw .conflict(key) }
        return revision
    }

    private func send<Value: Sendable>(_ request: Request, _ body: @escaping @Sendable (inout State) -> Value)
        async throws(StoreFault)
        -> Value
    {
        let fate = await fate(request)
        if fate == .delay { shared.state.withLock { $0.delayed.append { _ = body(&$0) } } }
        if fate == .execute || fate == .loseResponse {
            let value = shared.state.withLock { state in
                defer { state.checkChunks() }
                return body(&state)
            }
            if fate == .execute { return value }
        }
        throw StoreFault(.timeout, "no response")
    }

    func watch(_ key: String) -> AsyncStream<StoreUpdate> { AsyncStream { $0.finish() } }
    func campaign(_ candidate: Candidate, lease: LeaderLease) -> AsyncStream<Leadership> { AsyncStream { $0.finish() } }
}
