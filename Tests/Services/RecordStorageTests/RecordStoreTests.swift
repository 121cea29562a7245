// The record store against a dictionary, with failing writes, crashes and lost data.

import ClusterStore
import Foundation
import InMemoryLogging
import JSON
import Logging
import RecordStorage
import SeededRandom
import Synchronization
import Testing

private final class Memory: Sendable {
    struct State {
        var values: [String: [UInt8]] = [:]
        var written: [String] = []
        /// The operation that fails next, and whether it takes effect nevertheless.
        var failure: (after: Int, takesEffect: Bool)?
        var beforeWrite: @Sendable () async -> Void = {}
    }

    struct Outage: Error {}

    let state = Mutex(State())
    var values: [String: [UInt8]] { state.withLock { $0.values } }

    func takeWritten() -> [String] { state.withLock { exchange(&$0.written, with: []) } }

    var backend: RecordBackend {
        RecordBackend(
            keys: { prefix in self.values.keys.filter { $0.hasPrefix(prefix) } }, read: { self.values[$0] },
            write: { try await self.set($0, $1) }, delete: { try await self.set($0, nil) })
    }

    private func set(_ key: String, _ value: [UInt8]?) async throws {
        await state.withLock { $0.beforeWrite }()
        try Task.checkCancellation()
        try state.withLock { state in
            state.failure?.after -= 1
            let failure = state.failure?.after == -1 ? state.failure.take() : nil
            if failure?.takesEffect != false { state.values[key] = value }
            if failure != nil { throw Outage() }
            state.written.append(key)
        }
    }
}

@Suite struct RecordStoreTests {
    private let memory = Memory()
    private let log = InMemoryLogHandler()

    private func store(_ backend: RecordBackend? = nil) -> RecordStore {
        RecordStore("r", in: backend ?? memory.backend, logger: Logger(label: "test") { [log] _ in log })
    }

    private func load(_ store: RecordStore) async throws -> [String: JSONValue] {
        Dictionary(uniqueKeysWithValues: try await store.load().map { ($0.id, $0.value) })
    }

    private func filled(_ count: Int, in backend: RecordBackend? = nil) async throws -> RecordStore {
        let store = store(backend)
        #expect(try await store.load().isEmpty)
        await store.apply((0..<count).map { ("\($0)", .number(Double($0))) })
        try await store.flush()
        return store
    }

    @Test func aLoadDecodesOnlyWhatHasChangedSinceThePrefetch() async throws {
        let leader = try await filled(640)
        let decoded = Mutex(0)
        let prefetch = PagePrefetch("r", in: memory.backend) { value in
            decoded.withLock { $0 += 1 }
            return value
        }
        for _ in 0..<200 { await prefetch.advance().value }
        #expect(decoded.withLock { exchange(&$0, with: 0) } == 640)
        await leader.apply([("100", .bool(true)), ("new", .null)] + (32..<64).map { ("\($0)", nil) })
        try await leader.flush()
        let loaded = Dictionary(uniqueKeysWithValues: try await store().load(after: prefetch).map { ($0.id, $0.value) })
        #expect(try await loaded == load(leader))
        #expect(decoded.withLock { $0 } == 33)
    }

    @Test func aWriteCostsWhatChanged() async throws {
        let store = try await filled(320)
        #expect(memory.takeWritten().count == 10)
        await store.apply([("1", .number(1)), ("absent", nil)])
        try await store.flush()
        #expect(memory.takeWritten() == [])
        await store.apply([("100", .bool(true))])
        try await store.flush()
        #expect(memory.takeWritten() == ["r-3"])
        await store.apply((0..<320).filter { $0 % 16 != 0 }.map { ("\($0)", nil) })
        try await store.flush()
        #expect(memory.values.keys.sorted() == ["r-0", "r-9"])
        #expect(try await load(self.store()).count == 20)
    }

    @Test(arguments: [
        #"{"version":1,"records":{"a":[1,{"c":2}],"b":"ä"}}"#,
        "\u{FEFF}{version: 1, records: {\n  a: [1, /* edited */ {c: 2},],\n  'b': 'ä' // last\n}}",
        #"{"version":1,"records":{"a":0,"b":"ä","a":[1,{"c":2}]}}"#,
        #"{"later":{"b":0,"a":0},"version":1,"records":{"a":[1,{"c":2}],"b":"ä"}}"#,
    ])
    func rewritingAPagePreservesItsOtherRecords(page: String) async throws {
        memory.state.withLock { $0.values["r-0"] = Array(page.utf8) }
        let store = store()
        let expected = ["a": #"[1,{"c":2}]"#, "b": #""ä""#]
        #expect(try await load(store).mapValues { $0.text(indent: 0) } == expected)
        await store.apply([("new", .null)])
        try await store.flush()
        #expect(memory.takeWritten() == ["r-0"])
        let reloaded = try await load(self.store()).mapValues { $0.text(indent: 0) }
        #expect(reloaded == expected.merging(["new": "null"]) { $1 })
    }

    @Test func earlyChangesWin() async throws {
        _ = try await filled(3)
        let store = store()
        await store.apply([("0", nil), ("1", .null), ("new", .null)])
        await #expect(throws: RecordStoreError.self) { try await store.flush() }
        #expect(try await load(store) == ["2": .number(2)])
        try await store.flush()
        #expect(try await load(self.store()) == ["1": .null, "2": .number(2), "new": .null])
    }

    @Test func unusablePagesStayInPlace() async throws {
        _ = try await filled(96)
        let unusable = [
            "r-0": Array("{".utf8), "r-2": Array(#"{"version":2,"records":{}}"#.utf8), "r-x": [], "r-01": [],
        ]
        memory.state.withLock { $0.values.merge(unusable) { $1 } }
        let store = store()
        #expect(try await store.load().count == 32 && log.entries.count == 2)
        await store.apply([("new", .null)])
        try await store.flush()
        #expect(unusable.allSatisfy { memory.values[$0.key] == $0.value })
        #expect(try await load(self.store()).count == 33)
    }

    @Test func onlyLostDataIsRestored() async throws {
        let store = try await filled(40)
        await store.unload()
        await store.unload()
        memory.state.withLock { $0.values = [:] }
        #expect(try await store.load().count == 40)
        try await store.flush()
        await store.unload()

        let successor = self.store()
        await successor.apply(try await successor.load().map { ($0.id, nil) })
        try await successor.flush()
        #expect(memory.values.keys.sorted() == ["r-0"])
        #expect(try await store.load().isEmpty)
    }

    @Test func largeRecords() async throws {
        let store = try await filled(4)
        let large = JSONValue.string(String(repeating: "x", count: 500_000))
        await store.apply([("0", large), ("1", large), ("2", large), ("3", .array([large, large]))])
        try await store.flush()
        #expect(memory.values.values.allSatisfy { $0.count < 1_000_000 } && log.entries.count == 1)
        let isEqual = try await load(self.store()) == ["0": large, "1": large, "2": large, "3": .number(3)]
        #expect(isEqual)
    }

    @Test func cancellationDoesNotEndAFlushButUnloadDoes() async throws {
        let store = try await filled(0)
        await store.apply((0..<64).map { ("\($0)", .null) })
        try await Task {
            withUnsafeCurrentTask { $0?.cancel() }
            try await store.flush()
        }.value
        #expect(memory.takeWritten() == ["r-1", "r-0"])
        memory.state.withLock { $0.beforeWrite = { await store.unload() } }
        await store.apply([("0", .bool(true)), ("63", .bool(true))])
        await #expect(throws: RecordStoreError.self) { try await store.flush() }
        #expect(memory.takeWritten() == ["r-1"])
    }

    @Test func concurrentFlushesStoreTheLatestValues() async throws {
        let store = try await filled(0)
        memory.state.withLock { $0.beforeWrite = { for _ in 0..<Int.random(in: 0...20) { await Task.yield() } } }
        try await withThrowingDiscardingTaskGroup { group in
            for number in 0..<50 {
                group.addTask {
                    await store.apply([("\(number)", .null)])
                    try await store.flush()
                    #expect(try await load(self.store())["\(number)"] == .null)
                }
            }
        }
    }

    @Test(arguments: [false, true]) func realBackends(isCluster: Bool) async throws {
        let path = FileManager.default.temporaryDirectory.path + "/weir-records-\(UUID())"
        defer { try? FileManager.default.removeItem(atPath: path) }
        let backend = isCluster ? RecordBackend.cluster(try FileStore(directory: path)) : .directory(path)
        let store = try await filled(70, in: backend)
        await store.apply((32..<64).map { ("\($0)", nil) })
        try await store.flush()
        #expect(try await backend.keys("r-").sorted() == ["r-0", "r-2"])
        #expect(try await backend.read("r-0")?.first == (isCluster ? 0x1F : UInt8(ascii: "{")))
        #expect(try await load(self.store(backend)).count == 38)
    }

    @Test(arguments: seeds(20)) func survivesFailuresAndCrashes(seed: UInt64) async throws {
        var random = SeededGenerator(seed: seed)
        var store = try await filled(0)
        var expected: [String: JSONValue] = [:]
        /// The values that a record has had since the last successful flush, apart from the current one.
        var earlier: [String: [JSONValue?]] = [:]
        for step in 0..<40 {
            let removes = random.chance(3)
            let first = Int.random(in: 0..<200, using: &random)
            for number in first..<first + Int.random(in: 1...90, using: &random) where !random.chance(8) {
                let value =
                    removes
                    ? nil : JSONValue.string("\(step)" + String(repeating: "x", count: random.chance(200) ? 9000 : 0))
                earlier["\(number)", default: []].append(expected["\(number)"])
                expected["\(number)"] = value
                await store.apply([("\(number)", value)])
            }
            let failure = random.chance(2) ? (Int.random(in: 0..<3, using: &random), random.chance(2)) : nil
            memory.state.withLock { $0.failure = failure }
            if (try? await store.flush()) != nil {
                earlier = [:]
                try #require(memory.values.count <= 2 + expected.count / 4)
            }
            guard random.chance(3) else { continue }
            store = self.store()
            let found = try await load(store)
            for id in Set(found.keys).union(expected.keys) {
                try #require(
                    found[id] == expected[id] || earlier[id, default: []].contains(found[id]),
                    "record \(id) at step \(step)")
                earlier[id]?.append(expected[id])
            }
            expected = found
        }
    }
}
