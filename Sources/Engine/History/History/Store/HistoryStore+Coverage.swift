// The coverage of the recorded agents, in stored time. Executors only queue their reports, so that they never wait for
// a query that reads it.

internal import AgentCoverage
internal import AgentRecords
internal import Bytes
internal import Synchronization
package import Wire

/// When this process has recorded each agent's shard. It is computed on demand, because only silences need it.
final class ListeningTimes {
    private let store: HistoryStore
    private lazy var byShard = read()

    init(_ store: HistoryStore) { self.store = store }

    subscript(agent: IPAddress) -> [Range<Int64>] { byShard[Selection.shard(of: agent, count: byShard.count)].ranges }

    private func read() -> [Intervals] {
        let metadata = store.state.withLock { $0.metadata }
        let seen = (store.seen?.lowerBound ?? historyTimeMax - 1)..<historyTimeMax
        let (count, ownershipIntervals) = metadata.ownership.survey(seen: seen) { _ in true }
        var times = Array(repeating: Intervals(), count: count)
        for owned in ownershipIntervals {
            for span in metadata.timeline.spans {
                times[owned.shard].insert(owned.interval.clamped(to: span.stored))
            }
        }
        return times
    }
}

extension HistoryStore {
    /// Beyond this, an executor adds the reports itself.
    private static let queuedReportsMax = 16_384

    private var coverageBytesMax: Int { bytesMax / 8 }

    func enqueue(_ report: SubAgentReport, of subAgentID: SubAgentID) {
        let count = queuedReports.withLock { reports in
            reports.append((subAgentID, report))
            return reports.count
        }
        if count >= HistoryStore.queuedReportsMax { withCoverage { _, _ in } }
    }

    /// Calls `body` with the log, after adding the queued reports.
    func withCoverage<Result: Sendable>(_ body: (inout CoverageLog, ListeningTimes) -> Result) -> Result {
        coverage.withLock { log in
            let listening = ListeningTimes(self)
            for (subAgentID, report) in queuedReports.withLock({ exchange(&$0, with: []) }) {
                log.add(report, of: subAgentID, bytesMax: coverageBytesMax) { listening[subAgentID.agent] }
            }
            state.withLock { [byteCount = log.byteCount] in $0.coverageBytes = byteCount }
            return body(&log, listening)
        }
    }

    /// Removes the coverage of the times that the retention period has deleted.
    package func expireCoverage() {
        let time = state.withLock { $0.metadata.expiredUntil }
        withCoverage { log, _ in log.remove(before: time) }
    }

    package var storedCoverage: [UInt8] {
        let until = max(seen?.upperBound ?? 0, state.withLock { $0.floor })
        let since = state.withLock { $0.coveredSince ?? max($0.floor, $0.start?.span.stored.lowerBound ?? 0) }
        return withCoverage { log, _ in
            var writer = WireWriter()
            writer.write(until)
            writer.write(since)
            writer.write(log)
            return writer.bytes
        }
    }

    /// Called after the segments have been restored.
    package func restore(coverage bytes: [UInt8]) throws {
        var reader = WireReader(bytes)
        let saved = Int64(try reader.integer(in: 0...Int(historyTimeMax)))
        let since = Int64(try reader.integer(in: 0...Int(historyTimeMax)))
        var log: CoverageLog = try reader.value()
        let recorded = state.withLock { $0.floor }
        // Without the index, stored times start over.
        guard recorded > 0 else { return }
        if saved < recorded { log.skip(saved..<recorded) }
        coverage.withLock { [log] in $0 = log }
        state.withLock { $0.coveredSince = since }
    }
}

// MARK: Moving shards

/// What the next owner of a shard needs to know about its agents, such as that one has fallen silent.
package struct CoverageHandover: Sendable {
    fileprivate var log = CoverageLog()
    /// The moment of the handover in the stored time of the log, and by the clock.
    fileprivate var storedTime: Int64 = 0, time: Int64 = 0

    package init() {}
}

extension HistoryStore {
    package func coverageHandover(of shard: Int) -> CoverageHandover {
        var handover = CoverageHandover()
        guard let now = seen?.upperBound else { return handover }
        let (count, offset) = state.withLock { ($0.metadata.ownership.shardCount, $0.metadata.timeline.last.offset) }
        handover.storedTime = now
        handover.time = max(0, now - offset)
        handover.log = withCoverage { log, listening in
            log.handover(of: { Selection.shard(of: $0, count: count) == shard }, at: now) { listening[$0] }
        }
        return handover
    }

    /// Must be called before the shard's datagrams are recorded here.
    package func adopt(_ handover: CoverageHandover) {
        let ownOffset = state.withLock { state in
            var timeline = state.metadata.timeline
            if state.start == nil { timeline.resume(at: handover.time, until: state.floor) }
            return timeline.last.offset
        }
        let offset = min(max(0, handover.time + ownOffset), historyTimeMax - 1) - handover.storedTime
        withCoverage { log, listening in
            log.adopt(handover.log, offset: offset, bytesMax: coverageBytesMax) { listening[$0] }
        }
    }
}

extension CoverageHandover: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(storedTime)
        writer.write(time)
        writer.write(log)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        storedTime = Int64(try reader.integer(in: 0...Int(historyTimeMax)))
        time = Int64(try reader.integer(in: 0...Int(historyTimeMax) - 1))
        log = try reader.value()
    }
}
