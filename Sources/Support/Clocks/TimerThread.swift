// The thread that ends the sleep of all tasks. The timer of `Task.sleep` fires on the cooperative pool, which queries
// can occupy. A dispatch timer wakes two further threads, when it starts, when it fires and when it is cancelled.

internal import CSocket
internal import Glibc

/// Sendable because `mutex` guards the queue and its timers.
final class TimerThread: @unchecked Sendable {
    private final class Timer: @unchecked Sendable {
        /// Unit of all times: nanoseconds of `CLOCK_MONOTONIC`.
        var deadline: Int64
        let period: Int64
        /// The time beyond which being idle does not extend the sleep.
        let latestDeadline: Int64
        let isIdle: (@Sendable () -> Bool)?
        /// Set while the timer is in the queue.
        var continuation: UnsafeContinuation<Void, Never>?
        var isCancelled = false

        init(_ duration: Duration, isIdle: (@Sendable () -> Bool)?) {
            let start = TimerThread.now
            period = min(max(1, duration.nanoseconds), .max / 2)
            deadline = start + period
            if period >= 20 * tick { deadline += tick - deadline % tick }
            latestDeadline = start + idleTimeMax
            self.isIdle = isIdle
        }
    }

    static let shared = TimerThread()

    /// Longer timers end on common ticks, so that the many periodic jobs wake their threads together.
    private static let tick: Int64 = 10_000_000
    private static let second: Int64 = 1_000_000_000
    /// Even an idle job has to notice the end of a leader term.
    private static let idleTimeMax = 2 * second

    private let mutex = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
    private let hasEarlierTimer = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)
    /// The timers by deadline, with the earliest last.
    private var queue: [Timer] = []

    private static var now: Int64 {
        var time = timespec()
        clock_gettime(CLOCK_MONOTONIC, &time)
        return Int64(time.tv_sec) * second + Int64(time.tv_nsec)
    }

    private init() {
        var attributes = pthread_condattr_t()
        pthread_condattr_init(&attributes)
        pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC)
        pthread_cond_init(hasEarlierTimer, &attributes)
        pthread_mutex_init(mutex, nil)
        var thread = pthread_t()
        let status = pthread_create(&thread, nil, { _ in TimerThread.shared.run() }, nil)
        guard status == 0 else { fatalError("BUG: no thread for timers: error \(status)") }
    }

    /// Returns early when the task is cancelled.
    /// - Parameter isIdle: whether to sleep for up to another `duration`. It runs on this thread, and must not block.
    func sleep(for duration: Duration, while isIdle: (@Sendable () -> Bool)? = nil) async {
        let timer = Timer(duration, isIdle: isIdle)
        await withTaskCancellationHandler {
            await withUnsafeContinuation { schedule(timer, resuming: $0) }
        } onCancel: {
            cancel(timer)
        }
    }

    private func schedule(
        _ timer: Timer, at deadline: Int64? = nil, resuming continuation: UnsafeContinuation<Void, Never>
    ) {
        let isScheduled = withLock {
            guard !timer.isCancelled else { return false }
            if let deadline { timer.deadline = deadline }
            timer.continuation = continuation
            queue.insert(timer, at: firstIndex(dueBy: timer.deadline))
            if queue.last === timer { pthread_cond_signal(hasEarlierTimer) }
            return true
        }
        if !isScheduled { continuation.resume() }
    }

    private func cancel(_ timer: Timer) {
        let continuation = withLock {
            timer.isCancelled = true
            let index = queue[firstIndex(dueBy: timer.deadline)...].firstIndex { $0 === timer }
            if let index { queue.remove(at: index) }
            return timer.continuation.take()
        }
        continuation?.resume()
    }

    private func run() -> Never {
        csocket_name_thread("weir-timers")
        var signals = sigset_t()
        sigfillset(&signals)
        pthread_sigmask(SIG_BLOCK, &signals, nil)
        while true {
            let (timer, continuation) = withLock(takeDueTimer)
            // On a multiple of the period, so that all idle jobs are checked together.
            let next = (Self.now / timer.period + 1) * timer.period
            if next <= timer.latestDeadline, timer.isIdle?() == true {
                schedule(timer, at: next, resuming: continuation)
            } else {
                continuation.resume()
            }
        }
    }

    private func takeDueTimer() -> (Timer, UnsafeContinuation<Void, Never>) {
        while true {
            let deadline = queue.last?.deadline ?? .max
            if deadline <= Self.now, let timer = queue.popLast(), let continuation = timer.continuation.take() {
                return (timer, continuation)
            }
            var end = timespec(tv_sec: Int(deadline / Self.second), tv_nsec: Int(deadline % Self.second))
            pthread_cond_timedwait(hasEarlierTimer, mutex, &end)
        }
    }

    private func firstIndex(dueBy time: Int64) -> Int {
        var low = 0
        var high = queue.count
        while low < high {
            let middle = (low + high) / 2
            if queue[middle].deadline > time { low = middle + 1 } else { high = middle }
        }
        return low
    }

    private func withLock<Value>(_ body: () -> Value) -> Value {
        pthread_mutex_lock(mutex)
        defer { pthread_mutex_unlock(mutex) }
        return body()
    }
}
