// Threads that take parts of their caller's work. They start when they are first needed.

internal import Datagrams
internal import History
internal import Synchronization

/// Its threads have the priority of the caller, and end with its last reference.
final class ThreadPool: ParallelWork {
    private typealias Inbox = DeferringQueue<@Sendable () -> Void>

    let threadCount: Int
    private let name: String
    private let inboxes = Mutex<[Inbox]>([])

    init(named name: String, threadCount: Int) {
        self.name = name
        self.threadCount = max(1, threadCount)
    }

    deinit { for inbox in inboxes.withLock({ $0 }) { inbox.close() } }

    func run(count: Int, _ body: @escaping @Sendable (Int) -> Void) {
        precondition((1...threadCount).contains(count), "BUG: more parts than threads")
        let done = Semaphore()
        for index in 1..<count {
            let job: @Sendable () -> Void = {
                body(index)
                done.signal()
            }
            inbox(index - 1).add(job, isDeferrable: false)
        }
        body(0)
        for _ in 1..<count { done.wait() }
    }

    private func inbox(_ index: Int) -> Inbox {
        inboxes.withLock { inboxes in
            if index < inboxes.count { return inboxes[index] }
            let inbox = Inbox()
            startThread(named: name) {
                while let jobs = inbox.take(interval: .zero) { for job in jobs { job() } }
            }
            inboxes.append(inbox)
            return inbox
        }
    }
}
