// Divides a large scan among threads. Their results merge exactly, like those of the workers of a cluster.

package import Bytes
internal import Synchronization

/// The threads that a scan can use, and how much work is worth one.
package struct ScanParallelism: Sendable {
    /// Returns at most so many threads, including the caller's. Each may use the memory of a scan.
    let borrow: @Sendable (_ countMax: Int) -> any ParallelWork
    /// About four million samples. With fewer, threads repeat much work: each fills its own tables, and decodes all of
    /// the merged parts at the ends of its time. Unit: see `ScanPlan.costMax`.
    var costPerThread = 8 * ScanPlan.costMax
    /// The tables for their ports stay in the processor's cache, so partitions help a single thread too.
    var agentsPerPartition = 256

    /// For an archive, whose objects each thread and each partition might download again.
    static var undivided: ScanParallelism {
        var parallelism = ScanParallelism()
        parallelism.agentsPerPartition = .max
        return parallelism
    }

    /// Each partition reads the indexes of all segments.
    fileprivate static let partitionsMax = 32

    package init(borrow: @escaping @Sendable (Int) -> any ParallelWork = { _ in SerialWork() }) { self.borrow = borrow }
}

extension ScanContext {
    /// For a scan of samples.
    func threads(for selection: Selection) -> any ParallelWork {
        // A summary covers an hour or a day, so every thread would read it. A few agents take little time.
        guard let bounds = selection.bounds, selection.summaries.all.isEmpty, addresses(selection.agents) == nil else {
            return SerialWork()
        }
        let snapshot = HistorySnapshot(store)
        var costs = ScanCosts(snapshot, agents: nil)
        let parts = snapshot.parts(of: snapshot.levels(in: bounds, for: .frames), level: selection.level)
        return parallelism.borrow(max(1, costs.cost(of: parts) / parallelism.costPerThread))
    }

    /// Scans the ports of each partition of the agents. One with too many ports is split.
    /// - Parameters:
    ///   - agents: those that the scan reads; nil for all.
    ///   - merge: is called by one thread at a time, in any order.
    package func scanPartitions<Part, Total: Sendable>(
        of agents: Set<IPAddress>?, into initial: Total, _ scan: @escaping @Sendable (AgentPartition) -> Scanned<Part>,
        merge: @escaping @Sendable (inout Total, Part) -> Void
    ) -> (total: Total, report: ScanReport) {
        let wanted = agents == nil ? profiles.count / parallelism.agentsPerPartition : 1
        let partitions = AgentPartition.all(count: min(max(1, wanted), ScanParallelism.partitionsMax))
        let pending = Mutex(partitions)
        let merged = Mutex((total: initial, report: ScanReport()))
        let threads = parallelism.borrow(partitions.count)
        threads.run(count: threads.threadCount) { _ in
            while let next = pending.withLock({ $0.popLast() }) {
                next.forEach { partition in
                    let part = scan(partition)
                    if part.report.isTruncated, partition.canSplit { return false }
                    merged.withLock {
                        $0.report.merge(part.report)
                        merge(&$0.total, part.result)
                    }
                    return true
                }
            }
        }
        return merged.withLock { $0 }
    }
}

extension Selection {
    /// One of so many equal parts of its time.
    func slice(_ index: Int, of count: Int) -> Selection {
        guard count > 1, let bounds else { return self }
        let length = Int64(bounds.count / count + 1)
        var slice = clamped(to: (0..<length).shifted(by: bounds.lowerBound + Int64(index) * length))
        slice.undividedBounds = bounds
        return slice
    }
}
