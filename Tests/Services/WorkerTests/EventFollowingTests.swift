// The events that a follower receives from the leader, and the numbers, which two leaders must not assign twice.

import AgentRecords
import Bytes
import Clocks
import ClusterRPC
import Logging
import Membership
import NIOPosix
import SFlow
import ShardEngine
import Synchronization
import Testing
import Wire

@testable import ClusterLeadership
@testable import ClusterStore
@testable import EventLogs

@Suite struct EventFollowingTests {
    private static func event(_ number: Int) -> ThresholdEvent {
        ThresholdEvent(
            time: Int64(number), threshold: "t", metric: "m", level: 1, value: 2, agent: IPAddress(v4: 1),
            source: .numbered(DataSource(classNumber: 0, index: 1)), flowKey: nil, values: [])
    }

    private static func ids(_ log: EventLog) -> [Int64] { log.events.kept.map(\.id) }

    @Test func aFollowerHasTheSameRecordsUnderTheSameNumbers() {
        let log = EventLog(eventsMax: 10, flowsMax: 10), clock = StateClock(.machine)
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let peers = PeerDialer(group: MultiThreadedEventLoopGroup.singleton, tls: nil, identity: LocalIdentity(.worker), logger: logger)
        let follower = EventFollower(log, ClusterView(clock: clock, peers: peers), logger: logger)
        follower.take(.clear)
        follower.take(.records(events: 5, flows: 0, Outbox(events: [Self.event(5), Self.event(6)])))
        follower.take(.records(events: 900, flows: 0, Outbox(events: [Self.event(900)])))
        #expect(follower.wholeGeneration == nil)
        follower.take(.whole(events: 901, flows: 3, generation: 4))
        #expect(follower.wholeGeneration == 4)
        #expect(Self.ids(log) == [5, 6, 900])
        #expect(log.events.nextID == 901)
        #expect(log.flows.nextID == 3)
        // Events that a worker reports again after the leader's death are recognised.
        let fresh = log.fresh(Outbox(events: [Self.event(6), Self.event(7), Self.event(7)]))
        #expect(fresh.events.map(\.time) == [7])
        // Checking for new events does not record them.
        #expect(log.fresh(Outbox(events: [Self.event(7)])).events.count == 1)
        log.append(fresh)
        #expect(log.fresh(Outbox(events: [Self.event(7)])).isEmpty)
        follower.take(.clear)
        #expect(follower.wholeGeneration == nil)
        #expect(Self.ids(log) == [5, 6, 900, 901], "a follower may have to lead before the new copy is complete")
        #expect(follower.take(.whole(events: 0, flows: 0, generation: 5)) == nil)
        #expect(Self.ids(log) == [])
        follower.take(.time(SourceTime(isCapture: true, watermark: 77)))
        #expect(clock.now == 77)
    }

    private static let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

    private static func follower(_ log: EventLog) -> EventFollower {
        let peers = PeerDialer(group: MultiThreadedEventLoopGroup.singleton, tls: nil, identity: LocalIdentity(.worker), logger: logger)
        return EventFollower(log, ClusterView(clock: StateClock(.machine), peers: peers), logger: logger)
    }

    @Test func aNewFollowerReportsTheGapsOfItsLeader() throws {
        let leader = EventLog(eventsMax: 2, flowsMax: 2), log = EventLog(eventsMax: 2, flowsMax: 2), follower = Self.follower(log)
        leader.append(Outbox(events: (0..<5).map(Self.event)))
        let discarded = EventTailMessage.discarded(events: leader.events.discarded, flows: leader.flows.discarded)
        follower.take(.clear)
        follower.take(try EventTailMessage(wireBytes: discarded.wireBytes))
        follower.take(.records(events: 3, flows: 0, Outbox(events: (3..<5).map(Self.event))))
        follower.take(.whole(events: 5, flows: 0, generation: 1))
        #expect([1, 2].map { log.events.discarded.includesAny(after: $0, about: ["t"]) { _ in true } } == [true, false])
        #expect(log.flows.discarded.isEmpty)
    }

    @Test func aFollowerHasTheLossesOfItsLeader() throws {
        let leader = EventLog(eventsMax: 2, flowsMax: 2), log = EventLog(eventsMax: 2, flowsMax: 2)
        let follower = Self.follower(log)
        func send(_ message: EventTailMessage) throws { follower.take(try EventTailMessage(wireBytes: message.wireBytes)) }
        leader.append(RecordLoss(events: .named(["t"]), flows: .nothing))
        try send(.clear)
        try send(.discarded(events: leader.events.discarded, flows: leader.flows.discarded))
        try send(.whole(events: 1, flows: 0, generation: 1))
        try send(.loss(events: 1, flows: 0, RecordLoss(events: .unknown, flows: .nothing)))
        #expect(["t", "u"].map { log.events.discarded.lossIDs(after: -1, about: [$0]) } == [[0, 1], [1]])
        #expect(log.events.nextID == 2 && log.flows.nextID == 0)
    }

    @Test func theOldestLossIsReportedWithTheNextOne() {
        let log = EventLog(eventsMax: 2, flowsMax: 2)
        log.events.appendLoss(of: .named(["old"]))
        for _ in 0..<DiscardedRecords.lossesMax { log.events.appendLoss(of: .named(["new"])) }
        #expect(log.events.discarded.losses.count == DiscardedRecords.lossesMax)
        #expect(log.events.discarded.lossIDs(after: -1, about: ["old"]) == [1])
    }

    /// The former leader has the events 0 to 4. The new one has replicated 0 and 1, and numbered `later` more.
    @Test(arguments: [(0, 3), (2, 3), (10, 0)] as [(Int, UInt64)]) func aFormerLeaderCountsWhatOnlyItHad(later: Int, lost: UInt64) {
        let log = EventLog(eventsMax: 10, flowsMax: 10), follower = Self.follower(log)
        follower.noteLeading()
        log.append(Outbox(events: (0..<5).map(Self.event)))
        follower.take(.clear)
        follower.take(.records(events: 0, flows: 0, Outbox(events: (0..<2).map(Self.event))))
        follower.take(.records(events: 100, flows: 0, Outbox(events: (100..<100 + later).map(Self.event))))
        let losses = follower.take(.whole(events: Int64(100 + later), flows: 0, generation: 2))
        #expect(losses?.eventsLost ?? 0 == lost && log.events.nextID == Int64(100 + later))
    }

    @Test(arguments: [false, true]) func afterTheStoreHasLostItsDataOnlyTheFormerLeaderContinues(hasLed: Bool) async throws {
        let log = EventLog(eventsMax: 10, flowsMax: 10), follower = Self.follower(log)
        follower.take(.whole(events: 77, flows: 0, generation: 1))
        if hasLed { follower.noteLeading() }
        let unused = EventNumbers.unused(at: SteadyClock.now)
        let sequencer = try EventSequencer(events: log, follower: follower, store: SilentStore(), kept: nil, logger: Self.logger)
        #expect(await sequencer.isBehind() == !hasLed)
        #expect(hasLed ? log.events.nextID == 77 : log.events.nextID >= unused)
    }

    /// The stored reservation may be that of an old backup, or ahead of a clock that is wrong.
    @Test(arguments: [100, EventNumbers.max / 2]) func aColdStartContinuesAfterTheReservationAndTheClock(reserved: Int64) throws {
        let log = EventLog(eventsMax: 10, flowsMax: 10)
        var numbers = EventNumbers()
        (numbers.events, numbers.flows) = (reserved, reserved)
        let stored = StoredValue(bytes: numbers.wireBytes, revision: Revision("1"))
        let unused = EventNumbers.unused(at: SteadyClock.now)
        _ = try EventSequencer(events: log, follower: Self.follower(log), store: SilentStore(), kept: stored, logger: Self.logger)
        #expect(min(log.events.nextID, log.flows.nextID) >= max(reserved, unused))
    }

    @Test func unusedNumbersGrowByAHundredThousandPerSecond() {
        let time: Int64 = 1_800_000_000_000_000_000
        #expect(EventNumbers.unused(at: time + 1_000_000_000) - EventNumbers.unused(at: time) == 100_000)
        #expect(EventNumbers.unused(at: .min) == 0)
        #expect(EventNumbers.unused(at: .max) < EventNumbers.max)
    }

    /// The leader has dropped its only follower in generation 2.
    @Test(arguments: [1, 2] as [UInt64]) func aDroppedFollowerDefersToItsLeader(generation: UInt64) async throws {
        let log = EventLog(eventsMax: 10, flowsMax: 10), follower = Self.follower(log)
        follower.take(.whole(events: 77, flows: 0, generation: generation))
        var numbers = EventNumbers()
        numbers.generation = 2
        let stored = StoredValue(bytes: numbers.wireBytes, revision: Revision("1"))
        let sequencer = try EventSequencer(events: log, follower: follower, store: SilentStore(), kept: stored, logger: Self.logger)
        #expect(await sequencer.isBehind() == (generation == 1))
    }

    /// The store has stopped responding when the leader is told to end. Later reports are not confirmed either: the worker
    /// would otherwise also delete the earlier ones.
    @Test func whatWaitsWhenLeadingEndsIsNotConfirmed() async throws {
        let log = EventLog(eventsMax: 10, flowsMax: 10), store = SilentStore()
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let peers = PeerDialer(group: MultiThreadedEventLoopGroup.singleton, tls: nil, identity: LocalIdentity(.worker), logger: logger)
        let follower = EventFollower(log, ClusterView(clock: StateClock(.machine), peers: peers), logger: logger)
        let sequencer = try EventSequencer(events: log, follower: follower, store: store, kept: nil, logger: logger)
        let leading = Task { await sequencer.run() }
        let confirmed = Mutex<[Int]>([])
        for number in 0..<3 {
            sequencer.add(Outbox(events: [Self.event(number)])) { confirmed.withLock { $0.append(number) } }
        }
        for await _ in store.silence { break }
        leading.cancel()
        await leading.value
        #expect(confirmed.withLock { $0 } == [])
        #expect(Self.ids(log) == [])
    }

    @Test func aQueueThatDoesNotMoveGetsOneTick() async throws {
        let log = EventLog(eventsMax: 10, flowsMax: 10)
        let sequencer = try EventSequencer(events: log, follower: Self.follower(log), store: SilentStore(), kept: nil, logger: Self.logger)
        let first = await sequencer.queueTick(), second = await sequencer.queueTick()
        #expect(first && !second)
    }

    @Test func numbersAreTakenInBlocks() {
        var numbers = EventNumbers()
        func reserve(_ events: Int64, _ flows: Int64) -> Bool { numbers.reserve(events: events, flows: flows) }
        #expect([reserve(0, 0), reserve(1, 0)] == [false, true])
        let first = numbers.events
        #expect(first > 1)
        #expect([reserve(first, 0), reserve(first + 1, 7)] == [false, true])
        #expect(numbers.events > first && numbers.flows > 7)
    }

    @Test(arguments: [(-1, 0), (0, .max)] as [(Int64, Int64)]) func numbersThatNobodyWroteAreRefused(events: Int64, flows: Int64) {
        var writer = WireWriter()
        writer.write(events)
        writer.write(flows)
        writer.write(UInt64(1))
        #expect(throws: WireError.self) { try EventNumbers(wireBytes: writer.bytes) }
        var message = WireWriter()
        message.write(byte: 2)
        message.write(events)
        message.write(flows)
        message.write(Outbox())
        #expect(throws: WireError.self) { try EventTailMessage(wireBytes: message.bytes) }
    }

    @Test func messagesComeBack() throws {
        let message = EventTailMessage.records(events: 3, flows: 4, Outbox(events: [Self.event(1)]))
        guard case .records(3, 4, let outbox) = try EventTailMessage(wireBytes: message.wireBytes) else {
            Issue.record("another message")
            return
        }
        #expect(outbox.events == [Self.event(1)])
    }
}

/// Accepts one value, and then does not answer until the request is cancelled.
private final class SilentStore: ClusterStore {
    private let writes = Mutex(0)
    /// Yields an element when a request waits for an answer.
    let silence: AsyncStream<Void>
    private let fallSilent: AsyncStream<Void>.Continuation

    init() { (silence, fallSilent) = AsyncStream.makeStream() }

    func read(_ key: String) async throws(StoreFault) -> StoredValue? { throw StoreFault(.unreachable, "silent") }

    func write(_ key: String, _ value: [UInt8], expecting expected: Revision?) async throws(StoreFault) -> Revision {
        let isFirst = writes.withLock { writes in
            writes += 1
            return writes == 1
        }
        if isFirst { return Revision("1") }
        fallSilent.yield()
        while !Task.isCancelled { try? await Task.sleep(for: .seconds(60)) }
        throw StoreFault(.timeout, "silent")
    }

    let valueBytesMax = 1 << 20
    func delete(_ key: String) async throws(StoreFault) { throw StoreFault(.rejected, "unsupported") }
    func keys(withPrefix prefix: String) async throws(StoreFault) -> [String] { throw StoreFault(.rejected, "unsupported") }
    func watch(_ key: String) -> AsyncStream<StoreUpdate> { AsyncStream { $0.finish() } }
    func campaign(_ candidate: Candidate, lease: LeaderLease) -> AsyncStream<Leadership> { AsyncStream { $0.finish() } }
}
