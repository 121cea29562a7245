// Numbering and waiting. The test controls the clock of the timeouts.

import AgentRecords
import Bytes
import EventLogs
import FairWaiting
import QueryScope
import ShardEngine
import Synchronization
import Testing

/// Tasks that sleep until the test wakes them.
private final class Sleepers: Sendable {
    private struct State {
        var sleeping: [Int: CheckedContinuation<Bool, Never>] = [:]
        var count = 0
        var cancelled: Set<Int> = []
    }

    private let state = Mutex(State())

    func sleep(_: Duration) async throws {
        let id = state.withLock { state in
            state.count += 1
            return state.count
        }
        let isWoken = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let isCancelled = state.withLock { state in
                    if state.cancelled.contains(id) { return true }
                    state.sleeping[id] = continuation
                    return false
                }
                if isCancelled { continuation.resume(returning: false) }
            }
        } onCancel: {
            let sleeper = state.withLock { state in
                state.cancelled.insert(id)
                return state.sleeping.removeValue(forKey: id)
            }
            sleeper?.resume(returning: false)
        }
        if !isWoken { throw CancellationError() }
    }

    var count: Int { state.withLock { $0.sleeping.count } }

    func wake() {
        let sleeping = state.withLock { state in
            defer { state.sleeping = [:] }
            return state.sleeping.values.map { $0 }
        }
        for sleeper in sleeping { sleeper.resume(returning: true) }
    }
}

/// A record that counts how often its subject is read.
private struct Entry: LoggedRecord, ExpressibleByIntegerLiteral {
    let number: Int
    var looks: Looks?
    var origin: Place = .fabric
    var heapBytes: Int = 0

    var subject: String {
        looks?.add()
        return number > 10 ? "large" : "small"
    }
}

extension Entry {
    init(integerLiteral number: Int) { self.init(number: number) }
}

@Suite struct Rings {
    private func ring(_ count: Int, capacity: Int = 5) -> NumberedRing<Entry> {
        var ring = NumberedRing<Entry>(Retention(countMax: capacity))
        for number in 0..<count { ring.append(Entry(number: number * 10)) }
        return ring
    }

    private func ids(
        _ ring: NumberedRing<Entry>, after: Int64?, limit: Int? = nil, where isWanted: (Int) -> Bool = { _ in true }
    ) -> [Int64] {
        let found = ring.records(after: after, limit: limit) { isWanted($0.number) }
        #expect(found.allSatisfy { $0.record.number == Int($0.id) * 10 })
        return found.map(\.id)
    }

    @Test func newestFirst() {
        #expect(ids(ring(0), after: nil) == [])
        #expect(ids(ring(3), after: nil) == [2, 1, 0])
        #expect(ids(ring(3), after: -1) == [2, 1, 0])
        #expect(ids(ring(3), after: 0) == [2, 1])
        #expect(ids(ring(3), after: 2) == [])
        #expect(ids(ring(3), after: nil, limit: 2) == [2, 1])
        #expect(ids(ring(3), after: nil, limit: 0) == [])
        #expect(ids(ring(3), after: nil, limit: 1, where: { $0 < 20 }) == [1])
    }

    @Test func theOldestBehindANumber() {
        #expect(ids(ring(5), after: 0, limit: 2) == [2, 1])
        #expect(ids(ring(5), after: -1, limit: 1) == [0])
        #expect(ids(ring(12), after: 3, limit: 2) == [8, 7], "what is gone is gone")
        #expect(ids(ring(5), after: 1, limit: 1, where: { $0 > 20 }) == [3])
        #expect(ids(ring(5), after: 9, limit: 2) == [1, 0], "seen in an earlier run")
        #expect(ids(ring(5), after: 1, limit: 0) == [])
    }

    @Test func theOldestGo() {
        #expect(ids(ring(12), after: nil) == [11, 10, 9, 8, 7])
        #expect(ids(ring(12), after: 2) == [11, 10, 9, 8, 7])
        #expect(ids(ring(12), after: 9) == [11, 10])
        #expect(ring(12).nextID == 12)
        #expect(ids(ring(3, capacity: 0), after: nil) == [2])
    }

    @Test func largeRecordsTakeTheMemoryOfManySmallOnes() {
        var ring = NumberedRing<Entry>(Retention(bytesMax: 1 << 20))
        for number in 0..<3_000 { ring.append(Entry(number: number)) }
        #expect(ring.kept.count == 3_000 && ring.discarded.isEmpty)
        for number in 0..<100 { ring.append(Entry(number: number, heapBytes: 100_000)) }
        #expect(ring.kept.map(\.id) == Array(3_090..<3_100))
    }

    @Test func onlyWantedRecordsMakeAGap() {
        let port = Place(agent: IPAddress(v4: 1), source: .wholeAgent)
        var ring = NumberedRing<Entry>(Retention(countMax: 2))
        for entry in [1, Entry(number: 2, origin: port), 20, 30, 40, 50] { ring.append(entry) }
        func hasGap(_ id: Int64, _ subjects: Set<String> = [], at origin: Place? = nil) -> Bool {
            ring.discarded.includesAny(after: id, about: subjects) { origin == nil || $0 == origin }
        }
        #expect(hasGap(2) && !hasGap(3))
        #expect(hasGap(0, ["small"]) && !hasGap(1, ["small"]) && !hasGap(0, ["other"]))
        #expect(hasGap(0, at: port) && !hasGap(1, at: port))
    }

    @Test func forgottenOriginsMayHaveBeenWanted() {
        var ring = NumberedRing<Entry>(Retention(countMax: 1))
        for number in 0..<UInt32(40_000) {
            ring.append(Entry(number: 0, origin: Place(agent: IPAddress(v4: number), source: .wholeAgent)))
        }
        #expect(ring.discarded.byOrigin.byKey.count < 10_000)
        #expect(ring.discarded.includesAny(after: 5, about: []) { $0.agent == IPAddress(v4: 6) })
        #expect(!ring.discarded.includesAny(after: 39_000, about: []) { $0.agent == IPAddress(v4: 6) })
    }

    /// A new leader that does not know which numbers its predecessor has assigned continues far above them.
    @Test func numbersMayJump() {
        var ring = ring(12)
        ring.nextID = 1_000
        for number in 1_000..<1_002 { ring.append(Entry(number: number * 10)) }
        #expect(ids(ring, after: nil) == [1_001, 1_000, 11, 10, 9])
        #expect(ids(ring, after: 11) == [1_001, 1_000])
        #expect(ids(ring, after: 500) == [1_001, 1_000])
        #expect(ring.kept.map(\.id) == [9, 10, 11, 1_000, 1_001])
    }

    /// The client has numbers from an earlier run of the server.
    @Test func numbersThatWereNeverGivenOut() {
        #expect(ids(ring(3), after: 3) == [2, 1, 0])
        #expect(ids(ring(3), after: .max) == [2, 1, 0])
        #expect(ids(ring(3), after: .min) == [2, 1, 0])
        #expect(ids(ring(12), after: 12) == [11, 10, 9, 8, 7])
    }
}

private final class Looks: Sendable {
    private let state = Mutex(0)
    var count: Int { state.withLock { $0 } }
    func add() { state.withLock { $0 += 1 } }
}

@Suite struct Waiting {
    private let sleepers = Sleepers()
    private let log: RecordLog<Entry>

    private let looks = Looks()

    init() {
        log = RecordLog(Retention(countMax: 5), sleep: sleepers.sleep)
    }

    private func ask(_ after: Int64?, limit: Int? = nil, about subjects: Set<String> = []) -> Task<[Int64], Never> {
        let log = log
        return Task {
            await log.records(.init(after: after, limit: limit, subjects: subjects), timeout: .seconds(60)).map(\.id)
        }
    }

    /// Waits until `count` requests wait, each with its timeout.
    private func waiting(_ count: Int) async throws {
        let areThere = try await comesTrue { log.waitingCount == count && sleepers.count == count }
        try #require(areThere, "\(log.waitingCount) wait, not \(count)")
    }

    @Test func whatIsThereIsAnsweredAtOnce() async {
        log.append([1, 2])
        #expect(await ask(-1).value == [1, 0])
        #expect(await ask(nil, limit: 1).value == [1])
        #expect(await ask(7).value == [1, 0])
    }

    @Test func withoutATimeoutNobodyWaits() async {
        #expect(await log.records(.init(after: nil, limit: nil), timeout: .zero).isEmpty)
    }

    @Test func theNextRecordAnswers() async throws {
        log.append([1])
        let all = [ask(0), ask(0, limit: 1), ask(0, about: ["large"])]
        try await waiting(3)
        log.append([])
        log.append([2, 3])
        #expect(await all[0].value == [2, 1])
        #expect(await all[1].value == [1])
        try await waiting(1)
        log.append([4, 50])
        #expect(await all[2].value == [4])
        try await waiting(0)
    }

    /// Who brings records takes datagrams in, too.
    @Test func thoseWhoWaitForSomethingElseCostNothing() async throws {
        let others = (0..<500).map { _ in ask(-1, about: ["large"]) }
        try await waiting(500)
        for _ in 0..<100 { log.append([Entry(number: 1, looks: looks)]) }
        #expect(looks.count == 100 + 95, "each record is looked at when it arrives, and when it is discarded")
        log.append([11])
        for other in others { #expect(await other.value == [100]) }
    }

    @Test func nothingAfterTheTimeout() async throws {
        let one = ask(nil)
        try await waiting(1)
        sleepers.wake()
        #expect(await one.value == [])
        log.append([1])
        #expect(log.waitingCount == 0)
    }

    @Test func aClientThatGoesAwayTakesItsQuestionBack() async throws {
        let one = ask(nil), other = ask(nil)
        try await waiting(2)
        one.cancel()
        #expect(await one.value == [])
        try await waiting(1)
        log.append([1])
        #expect(await other.value == [0])
    }

    @Test func oneThatIsGoneAlreadyDoesNotWait() async {
        let log = log
        let task = Task {
            while !Task.isCancelled { await Task.yield() }
            return await log.records(.init(after: nil, limit: nil), timeout: .seconds(60)).map(\.id)
        }
        task.cancel()
        #expect(await task.value == [])
        #expect(log.waitingCount == 0)
    }

    @Test func afterTheEndNobodyWaits() async throws {
        let one = ask(nil)
        try await waiting(1)
        log.close()
        #expect(await one.value == [])
        #expect(await ask(nil).value == [])
        log.append([1])
        #expect(await ask(-1).value == [0])
    }

    @Test func lostOnesAreCounted() {
        log.append([1, 2], lost: 3)
        log.append([], lost: 1)
        #expect(log.counters.generated == 6 && log.counters.lost == 4)
    }

    /// Many requests and one writer: no request misses a record, and none waits forever.
    @Test func nobodyMissesARecord() async {
        let log = RecordLog<Entry>(Retention(countMax: 10_000))
        await withTaskGroup(of: [Int64].self) { group in
            for _ in 0..<8 {
                group.addTask {
                    var seen: [Int64] = [], last: Int64 = -1
                    while last < 999 {
                        let answer = await log.records(.init(after: last, limit: nil), timeout: .seconds(60)).map(\.id)
                        seen += answer.reversed()
                        last = seen.last ?? -1
                    }
                    return seen
                }
            }
            for number in 0..<1_000 {
                log.append([Entry(number: number)])
                if number % 7 == 0 { await Task.yield() }
            }
            for await seen in group { #expect(seen == Array(0..<1_000)) }
        }
    }
}
