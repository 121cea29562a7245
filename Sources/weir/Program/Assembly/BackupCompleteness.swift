// Finds the usage that a backup would lack, although it was once recorded.

internal import ClusterLeadership
internal import History
internal import Membership
internal import QueryDistribution
internal import QueryScope
internal import Timestamps
internal import TrafficQueries

struct BackupCompleteness {
    /// For users; nil if the histories have no usage.
    let usagePeriod: String?
    /// What is missing, and what to do about it; nil if nothing is known to be.
    private(set) var gap: (description: String, remedy: String)?

    /// Failovers leave shorter gaps. Unit: nanoseconds.
    static let gapMin: Int64 = 3_600_000_000_000
    /// 13 months. Workers evict older usage at different times. Unit: nanoseconds.
    private static let protectedUsage: Int64 = 396 * 86_400_000_000_000

    init(of histories: [HistoryBackup], in control: ControlPlane) async throws {
        let history: HistoryCoordinator = control.traffic.reader(as: .request, completeness: nil).history
        let usage: ScanPlan? = try await Self.usage(in: history)
        let held: Range<Int64>? = usage?.held.bounds
        usagePeriod = held.map(Self.text(of:))
        guard let view = control.node.cluster else { return }
        let end: Int64 = (held ?? history.past).upperBound
        let billedSince: Int64 = end - Self.protectedUsage
        if let start = try await UsageStartRecord.read(from: control.node.records) {
            let expected: Int64 = max(start, billedSince, try await history.usageDeletedUntil())
            noteGap(of: "all", in: Intervals(from: expected, to: held?.lowerBound ?? end))
        }
        if !histories.isEmpty, let usage, let held {
            // The leader forgets a worker that has stopped or failed, whose volume may still have a part of the bills.
            // No worker has the datagrams that were lost on their way, so those are no reason to refuse.
            let billed: Range<Int64> = max(held.lowerBound, billedSince)..<end
            let gaps: [HistoryGap] = usage.unrecorded(in: billed, unreadable: usage.outages)
            noteGap(of: "some", in: Intervals(union: gaps.filter { $0.shardCount < $0.neededCount }.map(\.interval)))
        }
        // A worker's name is more useful than the times that it causes, so it replaces those.
        let persistent: Set<String?> = Set(histories.map(\.nodeName))
        let names: [String] = history.sources().filter { !$0.isDeparting }.compactMap(\.nodeName)
        if let name = Self.missingWorker(in: view) {
            gap = ("the worker \(name) is missing", "start it, or use --allow-gaps to omit its history")
        } else if !histories.isEmpty, let name = names.first(where: { !persistent.contains($0) }) {
            gap = ("the worker \(name) has no history directory or is down", "use --allow-gaps to omit its usage")
        }
    }

    /// The history does not move with the shards, so it is not enough that each of them has a worker.
    private static func missingWorker(in view: ClusterView) -> String? {
        guard let snapshot = view.snapshot, let map = view.map else { return nil }
        let workers: [ClusterSnapshot.Member] = snapshot.members.filter { $0.join.role == .worker }
        let expected: Set<String> = Set(workers.filter { !$0.heartbeat.isDraining }.map(\.join.name))
        return expected.subtracting(map.workers.map(\.name)).union(snapshot.absent.map(\.name)).min()
    }

    /// Which shards and times the histories have usage of; nil without a history.
    private static func usage(in history: HistoryCoordinator) async throws -> ScanPlan? {
        let survey: SurveyRequest = SurveyRequest(agents: .all, interval: history.past, reading: .usage)
        do { return try await history.plan(survey, isExact: true) } catch HistoryError.disabled { return nil }
    }

    private mutating func noteGap(of shards: String, in times: Intervals) {
        guard let latest = times.ranges.last(where: { $0.count >= Self.gapMin }) else { return }
        gap = (
            "no running worker has the usage of \(shards) shards \(Self.text(of: latest))",
            "start the worker that has it or restore its history, or use --allow-gaps if it is lost"
        )
    }

    private static func text(of times: Range<Int64>) -> String {
        "from \(Timestamp.text(times.lowerBound, decimals: 3)) to \(Timestamp.text(times.upperBound, decimals: 3))"
    }
}
