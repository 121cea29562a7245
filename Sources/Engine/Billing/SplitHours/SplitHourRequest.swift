// A source's part of a split hour: the sums of the polls that belong to it. Its gaps come along, because they take part
// in the choice between a LAG and its members.

internal import Bytes
internal import History
internal import QueryScope
internal import Wire

struct SplitHourRequest: HistoryRequest {
    /// Its selection has only the shards that are split in this hour.
    let scan: UsageScan
    /// The slots that are computed, all in one hour.
    let counted: Range<Int64>
    /// The part of the hour that the query's sources span.
    let held: Range<Int64>
    /// nil for all selected agents.
    let agents: [IPAddress]?
    /// The coordinator repeats a truncated scan with its halves.
    let partition: AgentPartition
    let countMax: Int

    static let number: UInt8 = 68
    /// So many pieces take up to 25 MB in a message.
    static let piecesMax: Int = 32_768

    func respond(_ context: ScanContext) -> Scanned<[SplitPiece]> {
        var pieces: [SplitPiece] = []
        var report = ScanReport()
        var isTruncated: Bool = false
        report.unreadable = read(context, isCancelled: { isTruncated || context.isCancelled() }) { piece, traffic in
            isTruncated = pieces.count == countMax
            if !isTruncated { pieces.append(SplitPiece(piece, traffic)) }
        }
        report.isTruncated = isTruncated
        return Scanned(report: report, result: isTruncated && partition.canSplit ? [] : pieces)
    }

    /// - Returns: the times that could not be read.
    private func read(
        _ context: ScanContext, isCancelled: () -> Bool, _ body: (UsagePiece, SplitPiece.Traffic) -> Void
    ) -> Intervals {
        guard let partition = partition.limited(to: scan.selection.agents.restriction.part) else { return Intervals() }
        let slots: Range<Int64> = PortHour.slots(overlapping: scan.steps.interval).interval
        var pollAgents = ScannedAgents(context, selectionOfAllSources, partition: partition)
        var gapAgents = ScannedAgents(context, scan.selection, partition: partition)
        var unreadable = Intervals()
        for (recorded, part) in scan.reads(context, in: partition, among: agents.map(scan.withCurrentAddresses)) {
            let damaged: Intervals = context.readPortSums(
                of: scan.selection, in: counted, agents: recorded, partition: part, isCancelled: isCancelled
            ) { address, count, ports in
                guard let agent = pollAgents[address] else { return }
                let read: Intervals = agent.times.clamped(to: slots)
                for index in 0..<count {
                    let (ifIndex, sums) = ports(index)
                    guard let hour = sums.unjudgedHour(as: ifIndex) else { continue }
                    let polled: Int64? = sums.polledTimes?.lowerBound
                    scan.select(hour, polledAt: polled, of: agent, during: read) { body($0, .polls(sums)) }
                }
            }
            unreadable.formUnion(damaged)
            scan.readGaps(
                context, during: held.clamped(to: scan.steps.interval), of: recorded, in: part, &gapAgents,
                isCancelled: isCancelled
            ) { body($0, .gap($1)) }
        }
        return unreadable
    }

    /// Each source selects pieces as if it had the entire hour, so that they are the same for all.
    private var selectionOfAllSources: Selection {
        var selection: Selection = scan.selection
        for shard in selection.times.indices where !selection.times[shard].isEmpty {
            selection.times[shard] = Intervals(held).subtracting(scan.unheld[shard])
        }
        return selection
    }
}

extension PortSums {
    /// It shows when the port had its ifIndex; nil without polls in the hour.
    fileprivate func unjudgedHour(as ifIndex: UInt32) -> PortHour? {
        var hours: [PortHour] = []
        finish(as: ifIndex, into: &hours) { true }
        return hours.first
    }
}

// MARK: Messages

extension SplitHourRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(scan)
        writer.write(interval: counted)
        writer.write(interval: held)
        writer.write(agents)
        writer.write(partition)
        writer.write(countMax)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            scan: try reader.value(), counted: try reader.interval(), held: try reader.interval(),
            agents: try reader.value([IPAddress]?.self), partition: try reader.value(),
            countMax: try reader.integer(in: 1...Self.piecesMax))
        guard counted.upperBound <= historyTimeMax else { throw reader.fault(.badValue) }
        let hour: Range<Int64> = PortHour.interval(at: counted.lowerBound)
        let isOneHour: Bool = [counted, held].allSatisfy { $0.clamped(to: hour) == $0 }
        guard isOneHour, scan.unheld.count == scan.selection.times.count else { throw reader.fault(.badValue) }
    }
}
