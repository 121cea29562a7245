// A ring of numbered records with clients that wait for new ones. Nobody polls: new records answer the questions about their
// subjects, and a timeout or a cancelled request withdraws its question.
//
// Records are added by the threads that process datagrams. They only mark the affected subjects; a task answers the waiting clients,
// a few at a time.

internal import Synchronization

/// Number of questions answered while the lock is held once.
private let answersAtOnce = 32

package final class RecordLog<Record: LoggedRecord>: Sendable {
    package typealias Answer = [Numbered<Record>]
    package typealias Sleep = @Sendable (Duration) async throws -> Void

    package struct Counters: Sendable, Hashable {
        /// Number of records created, and how many of them were lost before they got a number.
        package var generated: UInt64 = 0
        package var lost: UInt64 = 0

        package init(generated: UInt64 = 0, lost: UInt64 = 0) {
            self.generated = generated
            self.lost = lost
        }
    }

    let retention: Retention
    private let state: Mutex<State>
    private let sleep: Sleep

    private struct State {
        var ring: NumberedRing<Record>
        var counters = Counters()
        var waiting = WaiterIndex<Waiting>()
        /// Clients that are about to wait and have not been cancelled.
        var arriving: Set<UInt64> = []
        var nextWaiting: UInt64 = 0
        var isClosed = false
        /// Whether a task is answering clients.
        var isAnswering = false
    }

    private struct Waiting {
        let question: Question
        let continuation: CheckedContinuation<Answer, Never>
    }

    /// The records that a client wants.
    package struct Question: Sendable {
        let after: Int64?
        let limit: Int?
        /// Subjects of the wanted records; empty for all.
        let subjects: Set<String>

        package init(after: Int64?, limit: Int?, subjects: Set<String> = []) {
            self.after = after
            self.limit = limit
            self.subjects = subjects
        }

        fileprivate func answer(_ ring: NumberedRing<Record>) -> Answer {
            ring.records(after: after, limit: limit) { subjects.isEmpty || subjects.contains($0.subject) }
        }

        /// A client does not wait beyond a loss, of which it must be notified.
        fileprivate func hasLoss(in ring: NumberedRing<Record>) -> Bool {
            guard let after else { return false }
            return !ring.discarded.lossIDs(after: after, about: subjects).isEmpty
        }
    }

    /// - Parameter sleep: returns after the given time, or throws when the task is cancelled.
    package init(_ retention: Retention, sleep: @escaping Sleep = { try await Task.sleep(for: $0) }) {
        state = Mutex(State(ring: NumberedRing(retention)))
        self.retention = retention
        self.sleep = sleep
    }

    package var counters: Counters { state.withLock { $0.counters } }

    /// Number of clients that wait.
    package var waitingCount: Int { state.withLock { $0.waiting.count } }

    package var nextID: Int64 { state.withLock { $0.ring.nextID } }

    /// All records, oldest first.
    package var kept: [Numbered<Record>] { state.withLock { $0.ring.kept } }

    package var discarded: DiscardedRecords {
        get { state.withLock { $0.ring.discarded } }
        set { state.withLock { $0.ring.discarded = newValue } }
    }

    /// See ``NumberedRing/safeStart(limit:)``.
    package func safeStart(limit: Int?) -> Int64 { state.withLock { $0.ring.safeStart(limit: limit) } }

    // MARK: Adding

    /// Sets the number of the next record.
    package func goOn(at id: Int64) { state.withLock { $0.ring.nextID = id } }

    /// Takes the records, numbers and counts of another log in place of its own.
    func replace(with other: RecordLog) {
        let (ring, counters) = other.state.withLock { ($0.ring, $0.counters) }
        state.withLock { state in
            state.ring = ring
            state.counters = counters
        }
    }

    /// Numbers records and has the clients answered that wait for them. The time does not depend on the number of clients.
    package func append(_ records: [Record], lost: UInt64 = 0) {
        change { state in
            state.counters.generated &+= UInt64(records.count) &+ lost
            state.counters.lost &+= lost
            for record in records {
                state.ring.append(record)
                state.waiting.call(record.subject)
            }
        }
    }

    /// Gives a loss the next number, and ends the wait of the clients that it concerns.
    package func appendLoss(of subjects: LostSubjects) {
        guard subjects != .nothing else { return }
        change { state in
            state.ring.appendLoss(of: subjects)
            state.waiting.callAll()
        }
    }

    private func change(_ body: (inout State) -> Void) {
        let mustAnswer = state.withLock { state -> Bool in
            body(&state)
            guard state.waiting.hasCalled, !state.isAnswering else { return false }
            state.isAnswering = true
            return true
        }
        if mustAnswer { Task { await answerWaiting() } }
    }

    private func answerWaiting() async {
        while let answered = state.withLock({ answerSome(&$0) }) {
            for (continuation, answer) in answered { continuation.resume(returning: answer) }
            await Task.yield()
        }
    }

    /// The next answers; nil when no client is left that the new records may concern.
    private func answerSome(_ state: inout State) -> [(CheckedContinuation<Answer, Never>, Answer)]? {
        let called = state.waiting.takeCalled(atMost: answersAtOnce)
        state.isAnswering = !called.isEmpty
        guard state.isAnswering else { return nil }
        return called.compactMap { id, waiting in
            let answer = waiting.question.answer(state.ring)
            guard !answer.isEmpty || waiting.question.hasLoss(in: state.ring) else { return nil }
            state.waiting.remove(id)
            return (waiting.continuation, answer)
        }
    }

    /// Answers all waiting clients without records; later ones do not wait.
    package func close() {
        state.withLock { $0.isClosed = true }
        dismissWaiting()
    }

    /// Answers all waiting clients without records.
    package func dismissWaiting() {
        let waiting = state.withLock { state in
            defer { state.waiting = WaiterIndex() }
            return state.waiting.all.map(\.continuation)
        }
        for continuation in waiting { continuation.resume(returning: []) }
    }

    // MARK: Asking

    /// The records that match, newest first. If there are none, waits for the next ones. Empty after the timeout, at a loss,
    /// or when the task is cancelled.
    package func records(_ question: Question, timeout: Duration) async -> Answer {
        guard timeout > .zero else { return state.withLock { question.answer($0.ring) } }
        let id = state.withLock { state in
            state.nextWaiting += 1
            state.arriving.insert(state.nextWaiting)
            return state.nextWaiting
        }
        return await withTaskCancellationHandler {
            await withTaskGroup(of: Void.self, returning: Answer.self) { group in
                // Cancelled as soon as there is an answer.
                group.addTask { [self] in
                    do { try await sleep(timeout) } catch { return }
                    giveUp(id)
                }
                defer { group.cancelAll() }
                return await wait(id, question)
            }
        } onCancel: { [self] in
            giveUp(id)
        }
    }

    private func wait(_ id: UInt64, _ question: Question) async -> Answer {
        await withCheckedContinuation { continuation in
            let answer = state.withLock { state -> Answer? in
                let isArriving = state.arriving.remove(id) != nil
                let answer = question.answer(state.ring)
                guard answer.isEmpty, isArriving, !state.isClosed else { return answer }
                if question.hasLoss(in: state.ring) { return answer }
                state.waiting.add(Waiting(question: question, continuation: continuation), id, about: question.subjects)
                return nil
            }
            if let answer { continuation.resume(returning: answer) }
        }
    }

    private func giveUp(_ id: UInt64) {
        let waiting = state.withLock { state in
            state.arriving.remove(id)
            return state.waiting.remove(id)
        }
        waiting?.continuation.resume(returning: [])
    }
}
