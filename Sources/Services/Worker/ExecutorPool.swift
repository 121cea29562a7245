// All executors of a process: distributes shards and batches over them, and runs queries on them.

package import AgentRecords
internal import Bytes
package import Datagrams
package import HistoryStorage
package import Membership
package import MetricCatalogue
package import Queries
package import ShardEngine
package import Workloads

package final class ExecutorPool: DatagramSink, Sendable {
    package let shardCount: Int
    package let executors: [ShardExecutor]
    /// The limit for agents.
    package let room: AgentQuota
    let expiry: Expiry
    let drops = RecentDrops()
    /// nil if no history is recorded.
    package let history: LocalHistoryNode?
    package let workloads = CurrentWorkloads()

    /// - Parameters:
    ///   - executorCount: number of threads, from one to `shardCount`.
    ///   - shardCount: number of shards, at least one.
    ///   - events: receives the shards' reports; nil drops them.
    package init(
        executors executorCount: Int, shards shardCount: Int, expiry: Expiry, catalogue: Catalogue,
        room: AgentQuota = AgentQuota(), events: (any EventSink)? = nil, history: HistoryService? = nil
    ) {
        (self.room, self.expiry) = (room, expiry)
        let shardCount = max(1, shardCount)
        let executorCount = max(1, min(executorCount, shardCount))
        self.shardCount = shardCount
        let workloads = workloads
        let executors = (0..<executorCount).map { index in
            ShardExecutor(index: index, of: executorCount, events: events, history: history?.store) { recorder in
                let memory = IngestMemory(recorder: recorder)
                memory.follow(workloads)
                return stride(from: index, to: shardCount, by: executorCount).map { _ in
                    Shard(expiry: expiry, catalogue: catalogue, memory: memory, room: room)
                }
            }
        }
        (self.executors, self.history) = (executors, history.map { LocalHistoryNode($0, executors: executors, workloads: workloads) })
    }

    package func accept(_ batches: [DatagramBatch]) {
        let filled = batches.filter { !$0.envelopes.isEmpty }, empty = batches.filter { $0.envelopes.isEmpty }
        for batch in filled { batch.startReading(by: executors.count) }
        if !filled.isEmpty { for executor in executors { executor.ingest(filled) } }
        for batch in empty {
            batch.startReading(by: 1)
            batch.finishReading()
        }
    }

    /// All shards as one host for queries.
    package var hosts: HostSet {
        HostSet(hosts: [LocalShardHost(executors: executors, wanted: nil, shardCount: shardCount, drops: drops)], shardCount: shardCount)
    }

    /// Some of the shards as a host for queries.
    package func host(for shards: ShardSet) -> LocalShardHost {
        LocalShardHost(executors: executors, wanted: shards, shardCount: shards.count, drops: drops)
    }

    /// The statistics of all shards together. Agents count whether they are visible or not.
    func books() async -> ShardBooks {
        var books = ShardBooks()
        for executor in executors {
            books.add(
                await executor.run { shards in
                    var books = ShardBooks()
                    for shard in shards {
                        books.counters.add(shard.counters)
                        books.agentCount += shard.agents.count
                    }
                    return books
                })
        }
        return books
    }

    /// The number of samples for each shard. Those dropped on purpose count too: otherwise an overloaded worker would appear
    /// idle.
    func samplesByShard() async -> [UInt64] {
        var samples = Array(repeating: UInt64(0), count: shardCount)
        for executor in executors {
            let own = await executor.run { $0.map { $0.counters.samples &+ $0.samplesLeftOut } }
            for (place, count) in own.enumerated() { samples[executor.index + place * executors.count] = count }
        }
        return samples
    }

    /// Advances the shards' time after everything queued so far. When this returns, flows that have ended by then are reported.
    /// - Parameter instant: no datagram with an earlier arrival may be queued afterwards. Unit: nanoseconds since the Unix
    ///   epoch.
    package func advance(to instant: Int64) async {
        for executor in executors { await executor.advance(to: instant) }
    }

    /// Waits until everything queued so far has been processed.
    package func drain() async {
        for executor in executors { await executor.run { _ in } }
    }

    /// Processes everything in the queues and ends the threads. The pool cannot be used afterwards. Blocks.
    package func stop() {
        for executor in executors { executor.stop() }
    }
}
