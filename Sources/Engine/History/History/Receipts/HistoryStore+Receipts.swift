// Records receipts, and selects those that a survey reports. A single server has none.

internal import Synchronization

extension HistoryStore {
    /// Called after the message's datagrams have been recorded, so that the index never claims more than it has.
    /// - Parameter source: the incarnation of the ingest process.
    package func note(_ delivery: IngestDelivery, from source: UInt64) {
        state.withLock { $0.metadata.receipts.add(delivery, from: source) }
    }

    /// Ignored for a process that has never had a datagram.
    package func note(_ absence: IngestAbsence, of source: UInt64) {
        state.withLock { $0.metadata.receipts.add(absence, of: source) }
    }

    /// - Parameter times: by shard; their datagrams came after its ownership interval had ended.
    package func note(discarded times: [Int: Range<Int64>]) {
        state.withLock { state in
            let shardCount: Int = state.metadata.ownership.shardCount
            for (shard, range) in times {
                state.metadata.receipts.add(discarded: range, of: shard, shardCount: shardCount)
            }
        }
    }

    /// The times of the clock for which late datagrams are still recorded. They end with the latest that was.
    package var recentTimes: Range<Int64> {
        let end: Int64 = max(0, newest + 1 - (clockOffset ?? 0))
        return max(0, end - RecordingClock.latenessMax)..<end
    }

    /// Including the start of the running process.
    var receipts: Receipts { state.withLock { $0.currentReceipts } }
}

extension HistoryStore.State {
    var currentReceipts: Receipts {
        guard let start, !run.installation.isServer else { return metadata.receipts }
        var receipts: Receipts = metadata.receipts
        receipts.add(beforeStart: Intervals(from: max(0, floor - start.span.offset), to: start.time))
        return receipts
    }
}

extension RecordedRun {
    /// A worker records the time that ingest nodes announce two seconds late, so shorter silences say nothing.
    private static let silenceMin: Int64 = 2 * second

    /// The times at which a worker had shards but no datagrams, after it had had some.
    var silences: Intervals {
        guard !installation.isServer else { return Intervals() }
        let idle: [Range<Int64>] = times.subtracting(active).ranges
        return Intervals(union: idle.filter { $0.count >= Self.silenceMin && active.contains($0.lowerBound - 1) })
    }
}

extension Timeline {
    /// The times of the clock that are in several spans.
    var repeatedTimes: Intervals {
        var passed = Intervals()
        var repeated = Intervals()
        for span in spans {
            repeated.formUnion(passed.clamped(to: span.interval))
            passed.insert(span.interval)
        }
        return repeated
    }
}
