// The common part of elections in all stores: in each turn a candidate renews its lease, or checks whether it can get one. Its
// state follows from answers and times alone (`Tenure`, which is tested without a store).
//
// A lease counts from the moment its renewal was *sent*: whatever happened to the request on its way, the store cannot
// have started counting earlier. An independent watchdog ends a tenure in time, even while a request hangs.
// (Gray and Cheriton, "Leases", SOSP 1989, section 3.)

internal import Clocks
internal import Synchronization

/// One candidate's access to an election. Turns never overlap.
protocol Election: Sendable {
    /// Renews the lease or tries to get it.
    func turn() async throws(StoreFault) -> ElectionTurn
    /// Releases the lease, so that another candidate need not wait.
    func resign() async
}

struct ElectionTurn: Sendable {
    enum Standing: Sendable {
        /// `until`: time at which the lease must be considered over; nil if only the end of this process ends it.
        case mine(term: Int64, until: Duration?)
        case others(leader: Candidate?, term: Int64)
    }
    let standing: Standing
    /// Pause before the next turn. For a leader it counts from the start of this one.
    let pause: Duration
}

/// The state that a candidate may assume, from the store's answers and the clock.
struct Tenure {
    private var said: Leadership?
    private(set) var end: Duration?

    /// The following functions return the new state, or nil if it has not changed.
    mutating func take(_ standing: ElectionTurn.Standing, now: Duration) -> Leadership? {
        switch standing {
        case .mine(let term, let until):
            if let until, until <= now { return expire(now: now) ?? say(.unknown(Tenure.late)) }
            end = until
            return say(.leading(term: term))
        case .others(let leader, let term):
            end = nil
            return say(.following(leader: leader, term: term))
        }
    }

    /// A failed turn does not end a leader's tenure: its lease continues.
    mutating func fail(_ fault: StoreFault) -> Leadership? {
        switch said {
        case .leading?: nil
        // Report a loss of the store once, even if the reason changes.
        case .unknown?: nil
        case .following?, nil: say(.unknown(fault))
        }
    }

    mutating func expire(now: Duration) -> Leadership? {
        guard let end, end <= now else { return nil }
        self.end = nil
        return say(.unknown(Tenure.late))
    }

    private mutating func say(_ leadership: Leadership) -> Leadership? {
        if leadership == said { return nil }
        said = leadership
        return leadership
    }

    private static let late = StoreFault(.timeout, "the store did not renew the leader lease in time")
}

/// The last campaign of a store. Resigning needs a request, so connections stay open until it has ended.
final class LastCampaign: Sendable {
    private let task = Mutex<Task<Void, Never>?>(nil)

    func begin(_ campaign: Task<Void, Never>) { task.withLock { $0 = campaign } }

    /// Returns when the candidate has resigned.
    func end() async {
        let campaign = task.withLock { $0 }
        campaign?.cancel()
        await campaign?.value
    }
}

extension Election {
    /// - Parameter last: keeps the campaign's task, if resigning needs a request.
    func leadership(time: JobClock, lease: LeaderLease, last: LastCampaign? = nil) -> AsyncStream<Leadership> {
        AsyncStream(bufferingPolicy: .bufferingNewest(1)) { continuation in
            let task = Task(executorPreference: ReservedExecutor.election) {
                let campaign = Campaign(election: self, time: time, lease: lease) { continuation.yield($0) }
                await campaign.run()
                // The current task is cancelled, and that would cancel the last request as well.
                await Task(executorPreference: ReservedExecutor.election) { await resign() }.value
                continuation.finish()
            }
            last?.begin(task)
            continuation.onTermination = { _ in task.cancel() }
        }
    }
}

private final class Campaign<Part: Election>: Sendable {
    private static var failedPause: Duration { .milliseconds(300) }
    /// Interval of the watchdog while there is no tenure: shorter than any tenure that may begin meanwhile.
    private static var watchPause: Duration { .milliseconds(200) }

    private let election: Part
    private let time: JobClock
    private let lease: LeaderLease
    private let yield: @Sendable (Leadership) -> Void
    private let tenure = Mutex(Tenure())

    init(election: Part, time: JobClock, lease: LeaderLease, yield: @escaping @Sendable (Leadership) -> Void) {
        self.election = election
        self.time = time
        self.lease = lease
        self.yield = yield
    }

    func run() async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await self.takeTurns() }
            group.addTask { await self.watch() }
        }
    }

    private func takeTurns() async {
        while !Task.isCancelled {
            if lease.isAbstaining, tenure.withLock({ $0.end }) == nil {
                await time.sleep(Campaign.watchPause)
                continue
            }
            do throws(StoreFault) {
                let begin = time.elapsed(), turn = try await election.turn()
                var pause = turn.pause
                if case .mine(_, let end) = turn.standing {
                    lease.renew(until: end, time)
                    // A slow renewal has used up part of the lease; a full pause could outlast the rest.
                    pause = max(.zero, begin + pause - time.elapsed())
                }
                tell { $0.take(turn.standing, now: $1) }
                await time.sleep(pause)
            } catch {
                if Task.isCancelled { return }
                tell { tenure, _ in tenure.fail(error) }
                await time.sleep(Campaign.failedPause)
            }
        }
    }

    private func watch() async {
        while !Task.isCancelled {
            let end = tenure.withLock { $0.end }
            let pause = end.map { $0 - time.elapsed() } ?? Campaign.watchPause
            await time.sleep(max(pause, .zero))
            tell { $0.expire(now: $1) }
        }
    }

    /// Yields under the lock, so that updates have the right order.
    private func tell(_ change: (inout Tenure, Duration) -> Leadership?) {
        tenure.withLock { tenure in
            if let news = change(&tenure, time.elapsed()) { yield(news) }
        }
    }
}
