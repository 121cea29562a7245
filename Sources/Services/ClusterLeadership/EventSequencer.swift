// Numbers the events and flow records on the leader, one report after the other. Numbers are reserved in the store, then the
// records are sent to all followers, then clients see them, and only then is the report confirmed to the worker. If any step
// fails, no number is used for two records, and no record gets two numbers.

internal import Clocks
internal import ClusterRPC
internal import ClusterStore
internal import EventLogs
internal import Logging
internal import Membership
internal import ShardEngine
internal import Synchronization
internal import Transport
internal import Wire

actor EventSequencer {
    private enum Item: Sendable {
        case report(Outbox, RecordLoss, taken: @Sendable () -> Void)
        /// The time of the sources, for the followers.
        case time(SourceTime, heard: @Sendable () -> Void)
        case follower(EventTail)
        /// Due at a fixed interval: checks whether the followers still answer.
        case tick
        /// The cluster has had other leaders, although its store is empty.
        case earlierLeaders
    }

    private let events: EventLog
    nonisolated let kept: OwnValue
    private let follower: EventFollower
    private let mandate: Mandate
    private let logger: Logger
    private var numbers = EventNumbers()
    /// The stored generation of which this coordinator certainly has all records. A leader that is cut off from the store may
    /// count up to the same number as another one, so only a stored generation counts.
    private var wholeGeneration: UInt64?
    /// Whether this leader has started from 0, because nothing indicated an earlier one.
    private nonisolated let isFirst: Atomic<Bool>
    /// Nothing leaves the queue during an outage of the store, so it gets one tick at a time.
    private var isTickQueued = false
    private var tails: [EventTail] = []
    /// How often followers have stopped responding.
    private(set) var followerLosses = 0
    private let items: AsyncStream<Item>
    /// Unbounded here; workers limit the number of unconfirmed reports.
    private nonisolated let feed: AsyncStream<Item>.Continuation

    private static let tickMilliseconds = 1_000
    /// Pause between two attempts to write to the store. Unit: milliseconds.
    private static let pauseMilliseconds = 200
    /// Records per message when a new follower gets all stored ones.
    private static let recordsPerMessage = 1_000

    /// - Parameters:
    ///   - follower: this coordinator's state as a follower of the previous leader.
    ///   - kept: the value in the store under ``EventNumbers/key``.
    init(
        events: EventLog, follower: EventFollower, store: any ClusterStore, kept: StoredValue?,
        mandate: Mandate = Mandate(), logger: Logger
    ) throws {
        self.mandate = mandate
        self.events = events
        self.follower = follower
        self.kept = OwnValue(EventNumbers.key, in: store, kept: kept)
        self.logger = logger
        (items, feed) = AsyncStream.makeStream()
        isFirst = Atomic(kept == nil && !follower.hasFollowed && follower.wholeGeneration == nil)
        guard let kept else {
            // The store has lost its data, and with it the proof that this coordinator has all records of its leader.
            if follower.hasFollowed { events.skipUsedNumbers(reserved: numbers) }
            return
        }
        numbers = try EventNumbers(wireBytes: kept.bytes)
        // Other leaders may have used reserved numbers for records that are missing here, so continue after all of them.
        if follower.wholeGeneration != numbers.generation { events.skipUsedNumbers(reserved: numbers) }
    }

    /// Whether another coordinator may have records that this one lacks: a follower of the last leader, or that leader itself.
    func isBehind() -> Bool { (numbers.hasFollowers || follower.hasFollowed) && follower.wholeGeneration != numbers.generation }

    nonisolated func unknownCount(of reported: [ThresholdEvent]) -> Int { events.fresh(Outbox(events: reported)).events.count }

    /// Queues a worker's report.
    /// - Parameters:
    ///   - loss: what clients are notified of after its records; by default what it counts as lost.
    ///   - taken: called when the report cannot be lost any more.
    nonisolated func add(_ outbox: Outbox, loss: RecordLoss? = nil, taken: @escaping @Sendable () -> Void) {
        feed.yield(.report(outbox, loss ?? RecordLoss(countedIn: outbox), taken: taken))
    }

    /// Continues after the numbers that earlier leaders may have used, if the store had no trace of them.
    nonisolated func noteEarlierLeaders() {
        if isFirst.exchange(false, ordering: .relaxed) { feed.yield(.earlierLeaders) }
    }

    /// Sends the time of the sources to the followers.
    nonisolated func tell(_ time: SourceTime, heard: @escaping @Sendable () -> Void) { feed.yield(.time(time, heard: heard)) }

    /// Serves a follower until it disconnects or fails to confirm a message.
    nonisolated func serve(_ stream: MessageStream) async {
        let tail = EventTail(stream)
        guard case .enqueued = feed.yield(.follower(tail)) else { return }
        stream.accept()
        await tail.waitUntilClosed()
    }

    /// Processes the queue until the task is cancelled.
    func run() async {
        let ticking = Task {
            await JobClock.machine.every(.milliseconds(EventSequencer.tickMilliseconds)) { queueTick() }
        }
        // From now on the followers of an earlier leader no longer count as complete.
        wholeGeneration = follower.wholeGeneration
        follower.noteLeading()
        numbers.generation += 1
        numbers.hasFollowers = false
        _ = numbers.reserve(events: events.events.nextID, flows: events.flows.nextID)
        if await keep() {
            for await item in items {
                await waitForLease()
                // Leave remaining items to the next leader: confirming them here would lose them.
                guard !Task.isCancelled else {
                    if case .follower(let tail) = item { tail.close() }
                    break
                }
                await handle(item)
            }
        }
        // Until another coordinator leads, this one has all records.
        follower.wholeGeneration = wholeGeneration
        ticking.cancel()
        feed.finish()
        for tail in tails { tail.close() }
        // The current task is cancelled, so another one closes the followers that still wait in the queue.
        Task { [items] in for await case .follower(let tail) in items { tail.close() } }
    }

    /// - Returns: false if the previous one is still waiting.
    @discardableResult func queueTick() -> Bool {
        guard !isTickQueued else { return false }
        isTickQueued = true
        feed.yield(.tick)
        return true
    }

    private func handle(_ item: Item) async {
        switch item {
        case .report(let outbox, let loss, let taken):
            guard await publish(outbox), await publish(loss) else { return }
            taken()
        case .time(let time, let heard):
            _ = await deliver(.time(time))
            heard()
        case .follower(let tail): await attach(tail)
        case .tick:
            isTickQueued = false
            _ = await deliver(whole)
        case .earlierLeaders:
            events.skipUsedNumbers(reserved: numbers)
            _ = await deliver(whole)
        }
    }

    // MARK: Records

    /// - Returns: false when this coordinator stopped leading before the records were safe.
    private func publish(_ outbox: Outbox) async -> Bool {
        if numbers.reserve(
            events: events.events.nextID + Int64(outbox.events.count), flows: events.flows.nextID + Int64(outbox.flows.count))
        {
            guard await keep() else { return false }
        }
        let fresh = events.fresh(outbox)
        guard !fresh.isEmpty else { return true }
        guard await deliver(.records(events: events.events.nextID, flows: events.flows.nextID, fresh)) else { return false }
        events.append(fresh)
        return true
    }

    private func publish(_ loss: RecordLoss) async -> Bool {
        guard !loss.isEmpty else { return true }
        if numbers.reserve(events: events.events.nextID + 1, flows: events.flows.nextID + 1) {
            guard await keep() else { return false }
        }
        guard await deliver(.loss(events: events.events.nextID, flows: events.flows.nextID, loss)) else { return false }
        events.append(loss)
        return true
    }

    // MARK: Followers

    private var whole: EventTailMessage {
        .whole(events: events.events.nextID, flows: events.flows.nextID, generation: numbers.generation)
    }

    private func attach(_ tail: EventTail) async {
        var isWhole = await tail.deliver(.clear)
        if isWhole { isWhole = await tail.deliver(.discarded(events: events.events.discarded, flows: events.flows.discarded)) }
        for run in events.events.kept.runs(of: EventSequencer.recordsPerMessage) where isWhole {
            isWhole = await tail.deliver(.records(events: run[0].id, flows: 0, Outbox(events: run.map(\.record))))
        }
        for run in events.flows.kept.runs(of: EventSequencer.recordsPerMessage) where isWhole {
            isWhole = await tail.deliver(.records(events: 0, flows: run[0].id, Outbox(flows: run.map(\.record))))
        }
        if isWhole { isWhole = await tail.deliver(whole) }
        // The follower may have missed a change of the clock.
        if isWhole { isWhole = await tail.deliver(.time(follower.time)) }
        guard isWhole else { return tail.close() }
        tails.append(tail)
        guard !numbers.hasFollowers else { return }
        numbers.hasFollowers = true
        _ = await keep()
    }

    /// Sends a message to all followers. A follower that does not confirm it is dropped, and the store is updated before
    /// anything else happens.
    /// - Returns: false when this coordinator stopped leading before that update.
    private func deliver(_ message: EventTailMessage) async -> Bool {
        let asked = tails
        let confirmed = await withTaskGroup(of: (Int, Bool).self) { group in
            for (place, tail) in asked.enumerated() { group.addTask { (place, await tail.deliver(message)) } }
            return await group.reduce(into: Array(repeating: false, count: asked.count)) { $0[$1.0] = $1.1 }
        }
        guard confirmed.contains(false) else { return true }
        for (place, tail) in asked.enumerated() where !confirmed[place] { tail.close() }
        tails = zip(asked, confirmed).filter(\.1).map(\.0)
        logger.notice("A standby coordinator stopped replicating events", metadata: ["remaining": "\(tails.count)"])
        followerLosses += 1
        numbers.generation += 1
        numbers.hasFollowers = !tails.isEmpty
        guard await keep() else { return false }
        // Tell the remaining followers the new generation, of which they have all records, this message's included.
        return tails.isEmpty ? true : await deliver(afterwards(message))
    }

    /// The message that confirms the current generation after `message` was delivered.
    private func afterwards(_ message: EventTailMessage) -> EventTailMessage {
        if case .loss(let event, let flow, let loss) = message {
            let nextEvent: Int64 = loss.events == .nothing ? event : event + 1
            let nextFlow: Int64 = loss.flows == .nothing ? flow : flow + 1
            return .whole(events: nextEvent, flows: nextFlow, generation: numbers.generation)
        }
        guard case .records(let event, let flow, let outbox) = message else { return whole }
        return .whole(
            events: event + Int64(outbox.events.count), flows: flow + Int64(outbox.flows.count(where: \.isLogged)),
            generation: numbers.generation)
    }

    // MARK: The store

    /// Without a lease nothing is numbered, because the next leader may use the same numbers.
    private func waitForLease() async {
        guard !mandate.mayWrite else { return }
        // They would look connected, whatever happens to them meanwhile.
        for tail in tails { tail.close() }
        await mandate.waitForLease()
    }

    /// Writes the numbers to the store. Retries until that succeeds or this coordinator no longer leads.
    private func keep() async -> Bool {
        var saidWhy = false
        let bytes = numbers.wireBytes
        while !Task.isCancelled {
            await waitForLease()
            if Task.isCancelled { break }
            do throws(StoreFault) {
                try await kept.write(bytes)
                wholeGeneration = numbers.generation
                return true
            } catch {
                if !saidWhy { logger.error("Failed to persist event IDs; events are delayed", metadata: ["error": "\(error.message)"]) }
                saidWhy = true
            }
            try? await Task.sleep(for: .milliseconds(EventSequencer.pauseMilliseconds))
        }
        return false
    }
}

extension EventLog {
    fileprivate func skipUsedNumbers(reserved: EventNumbers) {
        let unused = EventNumbers.unused(at: SteadyClock.now)
        goOn(event: max(events.nextID, reserved.events, unused), flow: max(flows.nextID, reserved.flows, unused))
    }
}

extension Array {
    /// Splits into runs of consecutive numbers, each with at most `limit` records.
    fileprivate func runs<Record>(of limit: Int) -> [[Numbered<Record>]] where Element == Numbered<Record> {
        reduce(into: []) { runs, next in
            if runs.last?.count ?? limit < limit, runs.last?.last?.id == next.id - 1 {
                runs[runs.count - 1].append(next)
            } else {
                runs.append([next])
            }
        }
    }
}
