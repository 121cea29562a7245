// The provenance of what the running process records.

internal import Synchronization

/// The stored times in which one executor has received datagrams without a long pause. Extending it takes no lock.
final class ActivePeriod: Sendable {
    private let first: Int64
    private let last: Atomic<Int64>

    /// Just longer than the usual polling interval. With less, installations that get the same sparse datagrams would
    /// seem to take turns, and both would count. With more, a test datagram would claim the time until the next one.
    private static let pauseMax = 35 * second

    init(at arrival: Int64) {
        first = arrival
        last = Atomic(arrival)
    }

    var times: Intervals { Intervals(first..<last.load(ordering: .relaxed) + 1) }

    /// - Returns: false if the arrival begins another period.
    @inline(__always)
    func extend(to arrival: Int64) -> Bool {
        let previous = last.load(ordering: .relaxed)
        guard arrival >= first, arrival - previous <= Self.pauseMax else { return false }
        last.store(max(previous, arrival), ordering: .relaxed)
        return true
    }
}

/// The part of the provenance that can still change.
struct CurrentRun {
    var installation = Installation.unidentifiedCluster
    /// One for each executor that has received a datagram.
    fileprivate var activePeriods: [ActivePeriod] = []
    /// The outages whose end is not known yet, by the clock.
    fileprivate var openOutages = Intervals()
}

extension HistoryStore {
    package var installation: Installation { state.withLock { $0.run.installation } }

    /// The runs of earlier processes and of this one, oldest first.
    package var runs: [RecordedRun] {
        let open = seen.map { $0.lowerBound..<historyTimeMax }
        let metadata = state.withLock { $0.currentMetadata(until: 0) }
        return metadata.provenance.runs(in: metadata.ownership.times(seen: open), metadata.timeline)
    }

    /// The recorded times at which the bucket may have traffic of another installation. Until the bucket has been
    /// reached, these are all times at which earlier processes were idle.
    var foreignTraffic: Intervals {
        guard let archives else { return Intervals() }
        if let known = archives.foreignTraffic { return known }
        let (metadata, earlier) = state.withLock { ($0.metadata, $0.recordedBeforeRestart) }
        let runs = metadata.provenance.runs(in: earlier, metadata.timeline)
        return Intervals(union: runs.flatMap { $0.times.subtracting($0.active).ranges })
    }

    /// Applies to all that this process has recorded. Of two IDs the older one wins, so that workers converge.
    func join(cluster id: UInt64) {
        state.withLock { state in
            guard !state.run.installation.isServer else { return }
            state.run.installation = .cluster(min(id, state.run.installation.clusterID ?? id))
        }
    }

    /// Retains the outages that concern this history. One that has not ended is replaced by the next call.
    func record(outages: Intervals) {
        let seen = seen
        state.withLock { state in
            let retained = state.metadata.expiredUntil..<historyTimeMax
            let stored = state.metadata.ownership.times(seen: seen).clamped(to: retained)
            guard let start = state.metadata.timeline.clockTimes(stored).bounds?.lowerBound else { return }
            let relevant = outages.clamped(to: start..<historyTimeMax)
            state.run.openOutages = Intervals(union: relevant.ranges.filter { $0.upperBound == historyTimeMax })
            state.metadata.provenance.add(outages: relevant.subtracting(state.run.openOutages))
        }
    }

    @inline(never)
    func beginActivePeriod(at arrival: Int64, after previous: ActivePeriod?) -> ActivePeriod {
        let period = ActivePeriod(at: arrival)
        state.withLock { state in
            if let previous { state.metadata.provenance.add(active: previous.times) }
            state.run.activePeriods = state.run.activePeriods.filter { $0 !== previous } + [period]
        }
        return period
    }
}

extension HistoryStore.State {
    /// The metadata including the current run.
    /// - Parameter stored: the time up to which open outages count.
    func currentMetadata(until stored: Int64) -> HistoryMetadata {
        var result = metadata
        result.receipts = currentReceipts
        result.provenance.begin(run.installation, at: floor)
        result.provenance.add(active: Intervals(union: run.activePeriods.flatMap(\.times.ranges)))
        result.provenance.add(outages: run.openOutages.clamped(to: 0..<max(0, stored - result.timeline.last.offset)))
        return result
    }
}
