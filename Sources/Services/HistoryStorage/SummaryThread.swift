// Makes summaries at a low priority. One can take many seconds, for which writing to disk must not wait.

internal import Datagrams
internal import History
internal import Synchronization

final class SummaryThread: Sendable {
    private let summarizer: Mutex<Summarizer>
    private let stopping = Semaphore()
    private let isStopped = Atomic(false)

    init(_ store: HistoryStore, threads: ThreadPool) {
        summarizer = Mutex(Summarizer(store, threads: threads))
        startThread(named: "weir-summaries") { [self] in
            lowerThreadPriority()
            while !stopping.wait(atMost: .seconds(1)) { catchUp() }
        }
    }

    /// Makes all summaries that are due. Blocks.
    func catchUp() {
        summarizer.withLock { while $0.summarizeNext(isCancelled: { self.isStopped.load(ordering: .relaxed) }) {} }
    }

    /// An unfinished summary is made after the next start.
    func stop() {
        isStopped.store(true, ordering: .relaxed)
        stopping.signal()
    }
}
