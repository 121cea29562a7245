// Gathers the hours of a query of which no single source has all polls; see `HourOwners`. The memory is bounded,
// because only one hour of one partition of the agents is merged at a time.

internal import Bytes
internal import History

struct SplitHours {
    typealias Part = (source: any HistorySource, scan: UsageScan)

    private let parts: [Part]
    /// From the first time that any source holds to the last.
    private let held: Range<Int64>
    private let now: Int64
    /// nil for all selected agents.
    var agents: [IPAddress]?

    /// Many sources share the limit of a response, but each may send at least so many pieces.
    private static let piecesPerSourceMin: Int = 1_024

    init(_ parts: [Part], held: Intervals, now: Int64) {
        self.parts = parts.filter { !$0.scan.selection.splitHours.isEmpty }
        self.held = held.bounds ?? 0..<0
        self.now = now
    }

    /// - Parameter body: gets a scan that can evaluate the hour, and returns whether to continue.
    func forEach(in all: AgentPartition, _ body: (UsageScan, MergedHour) throws -> Bool) async throws -> ScanReport {
        var report = ScanReport()
        guard let scan = parts.first?.scan, agents?.isEmpty != true else { return report }
        let listed = Intervals(union: parts.flatMap(\.scan.selection.splitHours.values).flatMap(\.ranges))
        // The next hour probably needs the same partitions.
        var partitions: [AgentPartition] = [all]
        for hour in PortHour.hours(overlapping: listed.clamped(to: scan.steps.interval)) {
            let sources: [Part] = parts.compactMap { Self.part($0, splitIn: hour) }
            var pending: [AgentPartition] = sources.isEmpty ? [] : exchange(&partitions, with: [])
            while let partition = pending.popLast() {
                let (merged, scanned) = try await gather(
                    hour, from: sources, in: partition, wanted: scan.steps.interval)
                if scanned.isTruncated, partition.canSplit {
                    pending += partition.halves
                    continue
                }
                partitions.append(partition)
                report.merge(scanned)
                guard try body(scan, merged) else { return report }
            }
        }
        return report
    }

    /// nil if the source has no polls to add.
    private static func part(_ part: Part, splitIn hour: Range<Int64>) -> Part? {
        var scan: UsageScan = part.scan
        let splitHours: [Int: Intervals] = exchange(&scan.selection.splitHours, with: [:])
        for shard in scan.selection.times.indices where splitHours[shard]?.overlaps(hour) != true {
            scan.selection.times[shard] = Intervals()
        }
        return scan.selection.bounds == nil ? nil : (part.source, scan)
    }

    private func gather(_ hour: Range<Int64>, from sources: [Part], in partition: AgentPartition, wanted: Range<Int64>)
        async throws -> (MergedHour, ScanReport)
    {
        let share: Int = max(Self.piecesPerSourceMin, SplitHourRequest.piecesMax / sources.count)
        var pieces: [SplitPiece] = []
        var report = ScanReport()
        try await withThrowingTaskGroup(of: Scanned<[SplitPiece]>.self) { group in
            for (source, scan) in sources {
                let request = SplitHourRequest(
                    scan: scan, counted: countedSlots(of: hour, wanted: wanted), held: held.clamped(to: hour),
                    agents: agents, partition: partition,
                    countMax: partition.canSplit ? share : SplitHourRequest.piecesMax)
                group.addTask { try await source.respond(to: request) }
            }
            for try await response in group {
                report.merge(response.report)
                pieces += response.result
            }
        }
        return (try MergedHour(hour, wanted: wanted, merging: pieces), report)
    }

    /// Rates are rounded relative to the peak of these slots, so they must be those that a single server would use.
    private func countedSlots(of hour: Range<Int64>, wanted: Range<Int64>) -> Range<Int64> {
        let isStored: Bool = hour.upperBound + PortHour.storingDelay <= now
        let slots: Range<Int64> = PortHour.slots(overlapping: wanted).interval
        return isStored ? hour : PortHour.computedSlots(of: hour, for: slots)
    }
}
