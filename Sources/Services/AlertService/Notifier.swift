// Delivers messages with bounded retries. Each destination has its own queue, so that an unresponsive one delays no other.

package import Alerts
internal import Clocks
package import Definitions
package import Logging
internal import Synchronization

package final class Notifier: Sendable {
    package struct Job: Sendable {
        let message: AlertMessage
        let address: NotificationAddress
        /// What is logged when the last attempt has failed.
        package var failure: (message: String, metadata: Logger.Metadata)
        /// Checked before each attempt. False discards the job without calling `completion`.
        var isWanted: @Sendable () async -> Bool = { true }
        /// Called with whether the message was delivered.
        package var completion: @Sendable (Bool) async -> Void = { _ in }

        package init(_ message: AlertMessage, to address: NotificationAddress, destination name: String) {
            (self.message, self.address) = (message, address)
            failure = ("Failed to send notification", ["destination": "\(name)"])
        }
    }

    package struct Statistics: Sendable {
        /// Messages that were delivered, and that were given up or dropped from a full queue.
        package var sent = 0, failed = 0
        package var retries = 0, queued = 0
        /// The error of the latest attempt, unless it succeeded, and its time in nanoseconds since the Unix epoch.
        package var lastError: (text: String, time: Int64)?

        package init() {}
    }

    private struct Queue {
        var jobs: [Job] = []
        var worker: Task<Void, Never>?
        var statistics = Statistics()
    }

    let transport: NotificationTransport
    private let logger: Logger
    private let queues = Mutex<[String: Queue]>([:])

    /// Beyond this number of queued messages the oldest are dropped.
    private static let queuedMax = 1000
    private static let attemptsMax = 5
    private static let retryAfterSecondsMax = 60

    package init(_ transport: NotificationTransport, logger: Logger) { (self.transport, self.logger) = (transport, logger) }

    /// By the name of the queue.
    package var statistics: [String: Statistics] { queues.withLock { $0.mapValues(\.statistics) } }

    package func enqueue(_ job: Job, in name: String) {
        let dropped = queues.withLock { queues -> Job? in
            var queue = queues.removeValue(forKey: name) ?? Queue()
            defer { queues[name] = queue }
            queue.jobs.append(job)
            queue.worker = queue.worker ?? Task { await work(on: name) }
            guard queue.jobs.count > Notifier.queuedMax else {
                queue.statistics.queued += 1
                return nil
            }
            queue.statistics.failed += 1
            return queue.jobs.removeFirst()
        }
        if let dropped { Task { await dropped.completion(false) } }
    }

    /// One attempt that bypasses the queue.
    func sendOnce(_ message: AlertMessage, to address: NotificationAddress, countingIn name: String) async -> DeliveryError? {
        let error = await transport.send(message, to: address)
        queues.withLock { $0[name, default: Queue()].statistics.record(error, isFinal: true) }
        return error
    }

    /// Discards a queue's messages. An attempt that is under way may still arrive.
    func cancel(_ name: String, keepingStatistics: Bool) {
        queues.withLock { queues in
            guard var queue = queues.removeValue(forKey: name) else { return }
            queue.worker?.cancel()
            queue.statistics.queued = 0
            if keepingStatistics { queues[name] = Queue(statistics: queue.statistics) }
        }
    }

    private func work(on name: String) async {
        while let job = change(
            name,
            { queue in
                if queue.jobs.isEmpty { queue.worker = nil }
                return queue.jobs.isEmpty ? nil : queue.jobs.removeFirst()
            })
        {
            let isDelivered = await deliver(job, in: name)
            _ = change(name) { $0.statistics.queued -= 1 }
            if let isDelivered, !Task.isCancelled { await job.completion(isDelivered) }
        }
    }

    /// nil if the job is no longer wanted.
    private func deliver(_ job: Job, in name: String) async -> Bool? {
        for attempt in 1...Notifier.attemptsMax {
            guard await job.isWanted(), !Task.isCancelled else { return nil }
            let error = await transport.send(job.message, to: job.address), isFinal = attempt == Notifier.attemptsMax
            _ = change(name) { $0.statistics.record(error, isFinal: isFinal) }
            guard let error else { return true }
            if isFinal {
                logger.warning("\(job.failure.message)", metadata: job.failure.metadata.merging(["error": "\(error)"]) { $1 })
            } else {
                try? await Task.sleep(for: .seconds(max(1 << (attempt - 1), min(error.retryAfterSeconds, Notifier.retryAfterSecondsMax))))
            }
        }
        return false
    }

    /// A worker that was cancelled must not touch the queue of its successor.
    private func change<Value: Sendable>(_ name: String, _ body: (inout Queue) -> Value?) -> Value? {
        queues.withLock { Task.isCancelled ? nil : body(&$0[name, default: Queue()]) }
    }
}

extension Notifier.Statistics {
    fileprivate mutating func record(_ error: DeliveryError?, isFinal: Bool) {
        lastError = error.map { ($0.description, StateClock(.machine).now) }
        if error == nil { sent += 1 } else if isFinal { failed += 1 } else { retries += 1 }
    }
}
