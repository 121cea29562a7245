// Runs the work of a query on the executors, in turns.

internal import Queries
internal import ShardEngine
private import Synchronization

extension LocalShardHost {
    /// Each slice has a fixed cost, and may have a result of its own. The margin is for agents that appear meanwhile.
    private static let slicesMax = GatheredFlows.partsMax / 4

    /// Runs `body` for each slice of the shards, on all executors concurrently.
    /// - Returns: the result of each executor.
    func reduce<Result: Sendable>(
        into initial: Result, inSlicesOf size: SliceSize, _ body: @escaping @Sendable (inout Result, [Shard]) -> Void
    ) async throws -> [Result] {
        let start = (result: initial, slices: ShardSlices(), size: size)
        let slicesPerExecutor = max(1, Self.slicesMax / max(1, executors.count))
        let ends = try await run(from: executors.map { _ in start }, on: executors) { state, shards, turn in
            var slices = state.slices
            let agentsMin = shards.reduce(0) { $0 + $1.agents.count } / slicesPerExecutor + 1
            let agentsMax = state.size.agentsMax.map { max($0, agentsMin) }
            slices.withNext(agentsMax: agentsMax, of: shards) { slice, _ in body(&state.result, slice) }
            state.slices = slices
            state.size.adapt(toShare: turn.usedShare)
            return slices.isDone
        }
        return ends.map(\.result)
    }

    /// The results of all slices.
    func gather<Part: Sendable>(inSlicesOf size: SliceSize, _ body: @escaping @Sendable ([Shard]) -> Part?) async throws
        -> [Part]
    {
        let parts: [[Part]] = try await reduce(into: [], inSlicesOf: size) { parts, slice in
            if let part = body(slice) { parts.append(part) }
        }
        return Array(parts.joined())
    }

    /// Calls `step` on each executor with its own state, until it returns true. If the task is cancelled, no further
    /// turn runs: when clients give up, their queries must not delay others.
    func run<State: Sendable>(
        from states: [State], on executors: [ShardExecutor], account: QueryAccount = QueryAccount(),
        step: @escaping @Sendable (inout State, [Shard], Turn) -> Bool
    ) async throws -> [State] {
        guard !executors.isEmpty else { return [] }
        let states = states.map(Locked.init)
        let progress = RequestProgress.current
        // The last executor resumes the caller. A task for each would cost more than most queries of a small fabric.
        let remaining = Locked(executors.count)
        await withTaskCancellationHandler {
            await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
                for (executor, state) in zip(executors, states) {
                    let reader = Reader(account: account) { shards, turn in
                        defer { progress?.note() }
                        return state.value.withLock { step(&$0, shards, turn) }
                    } end: {
                        let isLast = remaining.value.withLock { count in
                            count -= 1
                            return count == 0
                        }
                        if isLast { continuation.resume() }
                    }
                    executor.enqueue(reader, on: wanted)
                }
            }
        } onCancel: {
            account.cancel()
        }
        guard !account.isCancelled else { throw CancellationError() }
        return states.map { state in state.value.withLock { $0 } }
    }
}

private final class Locked<Value: Sendable>: Sendable {
    let value: Mutex<Value>

    init(_ value: Value) { self.value = Mutex(value) }
}
