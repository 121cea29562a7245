// Recent reports of the shards for which this worker is the replica. Their primary sends the same ones, unless it dies
// or lags.

internal import Membership

struct ReplicaReports {
    private struct RetainedReport {
        let shard: Int
        let at: ContinuousClock.Instant
        let bytes: [UInt8]
        /// The incarnation of the worker that should send it.
        let primary: UInt64
        /// Whether this worker's state of the shard is still the one that made the report.
        var isFed = true
    }

    /// A dead worker is noticed after three seconds, and a lagging one after six; then its replica sends the reports
    /// that it may not have sent. If the leader dies as well, the next one starts some seconds later, and waits as long
    /// again for the workers in the map.
    private static let retention = Duration.seconds(20)
    private static let countMax = 4_096

    /// Separate, because flow records are far more frequent and would displace the events.
    private var withEvents: [RetainedReport] = [], others: [RetainedReport] = []
    /// Shards whose reports this worker sends although it is their replica.
    private(set) var reportedShards = ShardSet()

    mutating func add(_ bytes: [UInt8], hasEvents: Bool, of shard: Int, for primary: UInt64) {
        let report = RetainedReport(shard: shard, at: .now, bytes: bytes, primary: primary)
        if hasEvents { withEvents.append(report) } else { others.append(report) }
        forgetOld()
    }

    /// Removes and returns the reports that this worker has to send under a new map: those of shards that it takes
    /// over, and those of workers that are gone. Such a worker's shard may have moved just before, with a state that no
    /// longer has them to report.
    mutating func take(by map: ShardMap, _ change: OwnershipChange) -> [[UInt8]] {
        let workers = Set(map.workers.map(\.incarnation))
        let due = take { $0.isFed && change.primary.contains($0.shard) || !workers.contains($0.primary) }
        // A replica that is rebuilt has missed datagrams, so its reports differ from those that were sent.
        let isObsolete = { (shard: Int) in !change.fed.contains(shard) || change.begun[shard] != nil }
        for index in withEvents.indices where isObsolete(withEvents[index].shard) { withEvents[index].isFed = false }
        for index in others.indices where isObsolete(others[index].shard) { others[index].isFed = false }
        return due
    }

    /// Removes and returns the reports of shards whose primary lags or is gone, and lets later ones pass.
    mutating func take(reporting shards: ShardSet) -> [[UInt8]] {
        reportedShards = shards
        return take { $0.isFed && shards.contains($0.shard) }
    }

    private mutating func take(where isDue: (RetainedReport) -> Bool) -> [[UInt8]] {
        forgetOld()
        let due = (withEvents + others).filter(isDue).map(\.bytes)
        withEvents.removeAll(where: isDue)
        others.removeAll(where: isDue)
        return due
    }

    private mutating func forgetOld() {
        Self.forgetOld(&withEvents)
        Self.forgetOld(&others)
    }

    private static func forgetOld(_ reports: inout [RetainedReport]) {
        let now = ContinuousClock.now
        reports.removeFirst(max(reports.count - countMax, reports.prefix { $0.at.duration(to: now) > retention }.count))
    }
}
