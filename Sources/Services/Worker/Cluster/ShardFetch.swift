// Fetches the shards that move to this worker, from one worker after the other.

internal import ClusterRPC
internal import History
internal import HistoryStorage
internal import Logging
internal import Membership
internal import Transport

final class ShardFetch: Sendable {
    private let running: RunningShards
    private let peers: PeerDialer
    private let logger: Logger
    /// Called when shards have arrived.
    private let onFilled: @Sendable () -> Void
    private let wakes: AsyncStream<Void>
    private let wake: AsyncStream<Void>.Continuation

    /// Pause after a failed attempt. Unit: milliseconds.
    private static let pauseMilliseconds = 100
    /// Longest wait for datagrams that the old owner has counted already. Unit: milliseconds.
    private static let earlyMilliseconds = 2_000
    private let deadline: Duration

    /// - Parameter deadline: time limit for one shard: its owner may be cut off without ever answering.
    init(
        _ running: RunningShards, peers: PeerDialer, logger: Logger, deadline: Duration = .seconds(10),
        onFilled: @escaping @Sendable () -> Void
    ) {
        self.deadline = deadline
        self.running = running
        self.peers = peers
        self.logger = logger
        self.onFilled = onFilled
        (wakes, wake) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    }

    /// Wakes the loop: there may be something to fetch.
    func wakeUp() { wake.yield() }

    /// Fetches shards until the task is cancelled.
    func run() async {
        for await _ in wakes {
            while !Task.isCancelled {
                let sources = running.fetchable
                if sources.isEmpty { break }
                let isDone = await withTaskGroup(of: Bool.self) { group in
                    for (worker, shards) in sources { group.addTask { await self.fetch(shards, from: worker) } }
                    return await group.reduce(true) { $0 && $1 }
                }
                if !isDone { try? await Task.sleep(for: .milliseconds(ShardFetch.pauseMilliseconds)) }
            }
        }
    }

    /// - Returns: false when anything has failed.
    private func fetch(_ shards: ShardSet, from worker: ShardMap.Worker) async -> Bool {
        guard let target = PeerTarget(worker) else { return false }
        let client = peers.client(to: target)
        defer {
            running.tellFilled()
            onFilled()
            Task { await client.close() }
        }
        do {
            let stream = try await client.open(ClusterPath.shards)
            defer { stream.cancel() }
            for shard in shards.shards { try await fetchInTime(shard, ShardTaker(stream: stream)) }
            logger.info("Shard transfer completed", metadata: ["from": "\(worker.name)", "count": "\(shards.count)"])
            return true
        } catch {
            logger.info("Shard transfer failed", metadata: ["from": "\(worker.name)", "error": "\(error)"])
            return false
        }
    }

    private func fetchInTime(_ shard: Int, _ taker: ShardTaker) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await self.fetch(shard, taker) }
            group.addTask {
                try await Task.sleep(for: self.deadline)
                taker.stream.cancel()
                throw ShardRefusal("the shard's owner timed out")
            }
            defer { group.cancelAll() }
            try await group.next()
        }
    }

    private func fetch(_ shard: Int, _ taker: ShardTaker) async throws {
        // Another map may have given the shard to somebody else meanwhile.
        guard let since = running.comingSince(shard) else { return }
        let executor = running.pool.executor(of: shard)
        // Before the snapshot, so that it includes no datagram that this worker will record.
        if let store = running.pool.history?.service.store { store.adopt(try await taker.coverage(of: shard)) }
        running.noteBrought(samples: try await executor.restore(shard, since: since, try await taker.state(of: shard)).get())
        do {
            try await complete(shard, taker, executor)
        } catch {
            await executor.giveUp(shard)
            throw error
        }
        running.noteFilled(shard, since: since)
    }

    private func complete(_ shard: Int, _ taker: ShardTaker, _ executor: ShardExecutor) async throws {
        let check = try await taker.check(of: shard), wasLost = running.wasLost(shard)
        var verdict = await executor.compare(shard, with: check, wasLost: wasLost)
        let deadline = ContinuousClock.now + .milliseconds(ShardFetch.earlyMilliseconds)
        while case .early = verdict, ContinuousClock.now < deadline {
            try await Task.sleep(for: .milliseconds(2))
            verdict = await executor.compare(shard, with: check, wasLost: wasLost)
        }
        switch verdict {
        case .agrees: break
        case .early: throw ShardRefusal("datagrams that the owner of shard \(shard) has processed did not reach this worker")
        case .cancelled: throw ShardRefusal("shard \(shard) is no longer expected")
        case .differs(let why):
            // This should not happen as long as both owners receive all datagrams, so log it.
            logger.warning("Shard replicas diverged", metadata: ["shard": "\(shard)", "reason": "\(why)"])
            throw ShardRefusal("shard \(shard): \(why)")
        }
    }
}
