// The one path of all notifications, and their statistics. Events of attacks are queued and retried a bounded number of
// times; each destination has its own queue, so that an unresponsive one delays no other. Alerts are states, so
// `AlertService` repeats their attempts.

package import Alerts
package import Clocks
package import Definitions
package import Logging
internal import Synchronization

package final class Notifier: Sendable {
    package struct Destination: Sendable {
        /// The name of its queue and its statistics.
        package let name: String
        package let address: NotificationAddress
        /// What is logged when the last attempt has failed.
        package var failure: (message: String, metadata: Logger.Metadata)

        package init(_ name: String, _ address: NotificationAddress) {
            self.name = name
            self.address = address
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

    /// Makes one attempt.
    package typealias Transport = @Sendable (AlertMessage, NotificationAddress) async -> DeliveryError?

    private struct Delivery: Sendable {
        let message: AlertMessage
        let destination: Destination
        let completion: @Sendable (Bool) async -> Void
    }

    private struct Queue {
        var deliveries: [Delivery] = []
        var worker: Task<Void, Never>?
        var statistics = Statistics()
        var backlog = 0
    }

    /// False in a copy that awaits its promotion. Attempts then fail, and nothing is queued for later.
    package let maySend: @Sendable () -> Bool
    private let transport: Transport
    private let clock: JobClock
    private let logger: Logger
    private let queues = Mutex<[String: Queue]>([:])

    /// Beyond this number of queued messages the oldest are dropped.
    private static let queuedMax = 1000
    private static let attemptsMax = 5
    private static let retryAfterSecondsMax = 60

    package init(
        _ transport: @escaping Transport, clock: JobClock, logger: Logger,
        maySend: @escaping @Sendable () -> Bool = { true }
    ) {
        self.maySend = maySend
        self.transport = transport
        self.clock = clock
        self.logger = logger
    }

    /// By the name of the destination.
    package var statistics: [String: Statistics] {
        queues.withLock { queues in
            queues.mapValues { queue in
                var statistics = queue.statistics
                statistics.queued += queue.backlog
                return statistics
            }
        }
    }

    /// For the statistics of a caller that repeats its own attempts.
    /// - Parameters:
    ///   - backlog: number of messages that it has yet to deliver.
    ///   - givenUp: number of messages that it has given up since the last call.
    package func report(backlog: Int, givenUp: Int = 0, of name: String) {
        guard backlog > 0 || givenUp > 0 || queues.withLock({ $0[name] != nil }) else { return }
        change(name) { queue in
            queue.backlog = backlog
            queue.statistics.failed += givenUp
        }
    }

    /// - Parameter completion: called with whether the message was delivered.
    package func enqueue(
        _ message: AlertMessage, to destination: Destination,
        completion: @escaping @Sendable (Bool) async -> Void = { _ in }
    ) {
        guard maySend() else {
            Task { await completion(false) }
            return
        }
        let name = destination.name
        let dropped = queues.withLock { queues -> Delivery? in
            var queue = queues.removeValue(forKey: name) ?? Queue()
            defer { queues[name] = queue }
            queue.deliveries.append(Delivery(message: message, destination: destination, completion: completion))
            queue.worker = queue.worker ?? Task { await work(on: name) }
            guard queue.deliveries.count > Notifier.queuedMax else {
                queue.statistics.queued += 1
                return nil
            }
            queue.statistics.failed += 1
            return queue.deliveries.removeFirst()
        }
        if let dropped { Task { await dropped.completion(false) } }
    }

    /// One attempt that does not wait behind the queue.
    /// - Parameter isFinal: whether a failure counts as such, or as a retry.
    package func attempt(_ message: AlertMessage, to destination: Destination, isFinal: Bool = true) async
        -> DeliveryError?
    {
        guard maySend() else { return DeliveryError(description: "this copy sends nothing until it is promoted") }
        let error = await transport(message, destination.address)
        let now = clock.now()
        // A message that nobody has is retried for all recipients.
        let othersHaveIt = error?.isPartial == true || message.mailboxes != nil
        let givesUpRecipients = othersHaveIt && error?.refusedMailboxes.isEmpty == false
        change(destination.name) { queue in
            queue.statistics.lastError = error.map { ($0.description, now) }
            switch (error, isFinal || givesUpRecipients) {
            case (nil, _): queue.statistics.sent += 1
            case (_, true): queue.statistics.failed += 1
            case (_, false): queue.statistics.retries += 1
            }
        }
        if let error, givesUpRecipients, !isFinal {
            logger.warning(
                "Failed to notify some recipients",
                metadata: ["destination": "\(destination.name)", "error": "\(error)"])
        }
        return error
    }

    /// Discards a queue's messages. An attempt that is under way may still arrive.
    package func cancel(_ name: String, keepingStatistics: Bool) {
        queues.withLock { queues in
            guard var queue = queues.removeValue(forKey: name) else { return }
            queue.worker?.cancel()
            queue.statistics.queued = 0
            if keepingStatistics { queues[name] = Queue(statistics: queue.statistics) }
        }
    }

    private func work(on name: String) async {
        while let delivery = next(in: name) {
            let isDelivered = await deliver(delivery)
            if let isDelivered, !Task.isCancelled { await delivery.completion(isDelivered) }
            change(name) { $0.statistics.queued -= 1 }
        }
    }

    private func next(in name: String) -> Delivery? {
        var next: Delivery?
        change(name) { queue in
            if queue.deliveries.isEmpty { queue.worker = nil } else { next = queue.deliveries.removeFirst() }
        }
        return next
    }

    /// nil if the queue was cancelled.
    private func deliver(_ delivery: Delivery) async -> Bool? {
        for number in 1...Notifier.attemptsMax {
            guard !Task.isCancelled else { return nil }
            let isFinal = number == Notifier.attemptsMax
            let failure = delivery.destination.failure
            guard let error = await attempt(delivery.message, to: delivery.destination, isFinal: isFinal) else {
                return true
            }
            if isFinal {
                logger.warning("\(failure.message)", metadata: failure.metadata.merging(["error": "\(error)"]) { $1 })
            } else {
                await clock.sleep(
                    .seconds(max(1 << (number - 1), min(error.retryAfterSeconds, Notifier.retryAfterSecondsMax))))
            }
        }
        return false
    }

    /// A worker that was cancelled must not touch the queue of its successor.
    private func change(_ name: String, _ body: (inout Queue) -> Void) {
        queues.withLock { if !Task.isCancelled { body(&$0[name, default: Queue()]) } }
    }
}
