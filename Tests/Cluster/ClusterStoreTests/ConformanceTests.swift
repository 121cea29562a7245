// The guarantees of every store, tested with each kind: a directory, a real etcd, and a simulated Kubernetes API.

import Clocks
import ClusterStore
import Foundation
import SeededRandom
import Testing

@Suite(.serialized) struct ConformanceTests {
    @Test(arguments: StoreKind.testable) func writesHappenOnlyAtTheExpectedRevision(kind: StoreKind) async throws {
        let plant = try await kind.plant()
        let (one, other) = (try plant.store(time: .patient), try plant.store(time: .patient))
        #expect(try await one.read("map") == nil)
        let first = try await one.write("map", Array("first".utf8), expecting: nil)
        #expect(try await other.read("map") == StoredValue(bytes: Array("first".utf8), revision: first))
        await expectFault(.conflict) { () throws(StoreFault) in try await other.write("map", [1], expecting: nil) }
        let second = try await other.write("map", [], expecting: first)
        #expect(second != first)
        #expect(try await one.read("map") == StoredValue(bytes: [], revision: second))
        await expectFault(.conflict) { () throws(StoreFault) in try await one.write("map", [2], expecting: first) }
        // Writing the same content again counts as a write: another writer must not take it for its own.
        await expectFault(.conflict) { () throws(StoreFault) in try await one.write("map", [], expecting: first) }
        let large = (0..<200_000).map { UInt8(truncatingIfNeeded: $0 &* $0 >> 7) }
        let third = try await one.write("map", large, expecting: second)
        #expect(try await other.read("map") == StoredValue(bytes: large, revision: third))
        #expect(try await other.read("definitions") == nil)
        for key in ["", "Map", "a/b", "..", "-a", String(repeating: "k", count: 65)] {
            await expectFault(.rejected) { () throws(StoreFault) in try await one.read(key) }
            await expectFault(.rejected) { () throws(StoreFault) in try await one.write(key, [], expecting: nil) }
        }
        await one.close()
        await other.close()
    }

    @Test(arguments: StoreKind.testable) func keysAreListedAndDeleted(kind: StoreKind) async throws {
        let plant = try await kind.plant()
        let store = try plant.store(time: .patient)
        let keys = (0..<12).map { "a-\($0)" }
        for key in keys + ["a", "ab", "b-1"] { _ = try await store.write(key, [1], expecting: nil) }
        #expect(try await store.keys(withPrefix: "a-").sorted() == keys.sorted())
        for _ in 0..<2 { try await store.delete("a-1") }
        #expect(try await store.read("a-1") == nil)
        #expect(try await store.keys(withPrefix: "a-1").sorted() == ["a-10", "a-11"])
        await store.close()
    }

    @Test(arguments: StoreKind.testable) func documentsMayExceedTheLimitOfAValue(kind: StoreKind) async throws {
        let plant = try await kind.plant()
        let store = try plant.store(time: .lenient)
        var random = SeededGenerator(seed: 1)
        let noise = random.bytes(DocumentPart.bytesMax)
        _ = try await store.write("largest", Array((noise + noise).prefix(store.valueBytesMax)), expecting: nil)
        let parts = (0..<6).map { DocumentPart([UInt8($0)] + noise.dropFirst()) }
        let writer = DocumentWriter("document", in: store, replacing: nil)
        try await writer.write(parts)
        #expect(try await DocumentReader("document", in: store).read()?.text == Array(parts.map(\.bytes).joined()))
        try await writer.write([parts[4]])
        try await writer.collectGarbage()
        #expect(try await store.keys(withPrefix: "document-").count == 1)
        #expect(try await DocumentReader("document", in: store).read()?.text == parts[4].bytes)
        await store.close()
    }

    @Test(arguments: StoreKind.testable) func manyWritersLoseNothing(kind: StoreKind) async throws {
        let plant = try await kind.plant()
        let stores = try (0..<2).map { _ in try plant.store(time: .patient) }
        let (writers, rounds) = (4, 8)
        try await withThrowingTaskGroup(of: Void.self) { group in
            for writer in 0..<writers {
                group.addTask {
                    let store = stores[writer % stores.count]
                    for _ in 0..<rounds {
                        while try await !ConformanceTests.increment("count", in: store) {}
                    }
                }
            }
            try await group.waitForAll()
        }
        #expect(try await stores[0].read("count")?.bytes == Array("\(writers * rounds)".utf8))
        for store in stores { await store.close() }
    }

    /// Increments a number; returns false if another writer was faster.
    private static func increment(_ key: String, in store: any ClusterStore) async throws(StoreFault) -> Bool {
        let old = try await store.read(key)
        let count = old.flatMap { Int(String(decoding: $0.bytes, as: UTF8.self)) } ?? 0
        do throws(StoreFault) {
            _ = try await store.write(key, Array("\(count + 1)".utf8), expecting: old?.revision)
            return true
        } catch {
            if error.reason == .conflict { return false }
            throw error
        }
    }

    @Test(arguments: StoreKind.testable) func watchersSeeTheLastValue(kind: StoreKind) async throws {
        let plant = try await kind.plant()
        let (writer, reader) = (try plant.store(time: .patient), try plant.store(time: .onNotice))
        let seen = Collected<StoreUpdate>()
        let watch = Task { for await update in reader.watch("map") { seen.append(update) } }
        try await eventually("the watch starts") { seen.all == [.value(nil)] }
        var revision: Revision?
        for round in 1...3 {
            for number in 1...10 { revision = try await writer.write("map", [UInt8(round), UInt8(number)], expecting: revision) }
            let last = StoreUpdate.value(StoredValue(bytes: [UInt8(round), 10], revision: try #require(revision)))
            try await eventually("the last value of round \(round)", seconds: JobClock.noticeSeconds) { seen.all.last == last }
        }
        // Each number appears once, in the order in which they were written.
        let numbers = seen.all.compactMap { update -> Int? in
            if case .value(let value?) = update { Int(value.bytes[0]) * 100 + Int(value.bytes[1]) } else { nil }
        }
        #expect(zip(numbers, numbers.dropFirst()).allSatisfy(<), "\(numbers)")
        watch.cancel()
        await watch.value
        await writer.close()
        await reader.close()
    }

    @Test(arguments: StoreKind.testable) func oneLeadsAtATime(kind: StoreKind) async throws {
        let plant = try await kind.plant()
        let names = ["ada", "bob", "cleo"]
        let times = names.map { _ in ProcessTime(haste: plant.haste) }
        var stores: [String: any ClusterStore] = [:]
        for (name, time) in zip(names, times) { stores[name] = try plant.store(time: time.time) }
        let contest = Contest()
        var tasks: [String: Task<Void, Never>] = [:]
        for (name, store) in stores { tasks[name] = contest.join(name, store) }

        // When a leader resigns, another candidate follows at once.
        var (leader, term) = try await contest.agreement("the first")
        for round in 1...3 {
            contest.leave(leader)
            tasks[leader]?.cancel()
            await tasks[leader]?.value
            let next = try await contest.agreement("after resignation \(round)", seconds: 5)
            #expect(next.leader != leader && next.term > term)
            tasks[leader] = contest.join(leader, try #require(stores[leader]))
            (leader, term) = try await contest.agreement("the same with one more candidate")
            #expect((leader, term) == next || contest.hasExpired(term: next.term))
        }

        // A killed leader cannot resign, so that its lease must expire first. The file store is tested with a real process, in
        // `FileStoreTests`.
        if kind != .file {
            contest.leave(leader)
            times[try #require(names.firstIndex(of: leader))].kill()
            try await eventually("the next leader", seconds: plant.failoverMax / .seconds(plant.haste)) { contest.lastTerm ?? 0 > term }
            let next = try await contest.agreement("after a killed leader")
            #expect(next.leader != leader && next.term > term)
        }
        contest.check()
        for task in tasks.values { task.cancel() }
        for task in tasks.values { await task.value }
        for store in stores.values { await store.close() }
    }
}

/// The elements received so far.
final class Collected<Element: Sendable>: @unchecked Sendable {
    private let lock = NSLock()
    private var elements: [Element] = []

    func append(_ element: Element) { lock.withLock { elements.append(element) } }
    var all: [Element] { lock.withLock { elements } }
}

/// Expects that `action` fails with the given fault.
func expectFault<Value>(
    _ reason: StoreFault.Reason, sourceLocation: SourceLocation = #_sourceLocation,
    _ body: () async throws(StoreFault) -> Value
) async {
    do throws(StoreFault) {
        let value = try await body()
        Issue.record("\(value) instead of \(reason)", sourceLocation: sourceLocation)
    } catch {
        #expect(error.reason == reason, "\(error)", sourceLocation: sourceLocation)
        #expect(!error.message.contains("\n"), sourceLocation: sourceLocation)
    }
}
