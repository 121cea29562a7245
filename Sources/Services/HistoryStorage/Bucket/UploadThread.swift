// Runs the uploads to the bucket. Only a stopping process waits for this thread, and only for a limited time.

internal import Datagrams
internal import History
internal import Synchronization

final class UploadThread: Sendable {
    private let wake = Semaphore()
    /// Signalled after the next complete upload.
    private let waiters = Mutex<[Semaphore]>([])
    private let isStopped = Atomic(false)
    private let mayWrite: @Sendable () -> Bool

    private static let retryInterval = Duration.seconds(5)

    init(_ bucket: HistoryBucket, store: HistoryStore) {
        mayWrite = bucket.configuration.mayWrite
        startThread(named: "weir-bucket") { [self] in
            let interval = bucket.configuration.uploadInterval
            var due = ContinuousClock.now
            var served: [Semaphore] = []
            while !isStopped.load(ordering: .relaxed) {
                guard mayWrite() else {
                    inspectUntilWritable(bucket, store)
                    continue
                }
                served += waiters.withLock { exchange(&$0, with: []) }
                let start = ContinuousClock.now
                let isNeeded = start >= due || !served.isEmpty || bucket.readFailure != nil
                if isNeeded, bucket.synchronize(store, isFinal: !served.isEmpty) {
                    due = start + interval
                    for waiter in exchange(&served, with: []) { waiter.signal() }
                }
                wake.wait(atMost: served.isEmpty ? min(interval, UploadThread.retryInterval) : .seconds(1))
            }
        }
    }

    private func inspectUntilWritable(_ bucket: HistoryBucket, _ store: HistoryStore) {
        var due: ContinuousClock.Instant = .now
        while !mayWrite(), !isStopped.load(ordering: .relaxed) {
            if due <= .now {
                bucket.inspect(store)
                due = .now + (bucket.readFailure == nil ? bucket.configuration.uploadInterval : Self.retryInterval)
            }
            wake.wait(atMost: .milliseconds(250))
        }
    }

    /// Blocks until what is on disk now is in the bucket, if that may be written.
    /// - Returns: false if that takes too long.
    func upload(within limit: Duration) -> Bool {
        guard mayWrite() else { return true }
        let waiter = Semaphore()
        waiters.withLock { $0.append(waiter) }
        wake.signal()
        return waiter.wait(atMost: limit)
    }

    func stop() {
        isStopped.store(true, ordering: .relaxed)
        wake.signal()
    }
}
