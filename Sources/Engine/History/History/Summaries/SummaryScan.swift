// Counts the rows of summaries for a flow query. Their samples take the same path as recorded ones, but each represents
// its row's amount, spread evenly over the times at which its agent was recorded.
//
// Queries by source leave out the variance of the draws that preserved the source's total. For destinations and large
// conversations, `error` is too high. `samples` is the number of independent samples that would be as precise.

internal import AgentRecords
internal import Bytes
internal import FlowLanguage
internal import PacketCounting
internal import Packets
package import Wire
internal import Workloads

/// The part of a ``ScanReport`` about summaries.
package struct SummaryReport: Equatable, Sendable {
    /// The largest ``SummaryTable/threshold``. Unit: bytes.
    package var threshold = 0
    var isProrated = false

    package init(threshold: Int = 0, isProrated: Bool = false) {
        self.threshold = threshold
        self.isProrated = isProrated
    }

    package mutating func merge(_ other: SummaryReport) {
        threshold = max(threshold, other.threshold)
        isProrated = isProrated || other.isProrated
    }
}

extension SummaryReport: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(threshold)
        writer.write(isProrated)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(threshold: try reader.value(), isProrated: try reader.value())
    }
}

/// The precision of a row.
struct SummaryTerm {
    /// The variance of a value divided by its square.
    let relativeVariance: Double
    /// The number of independent samples that would be as precise; at least 1.
    let samples: Int
}

final class SummaryScan: HitConsumer {
    private let selection: Selection
    private let context: ScanContext
    private let scan: FlowScan
    private let counter: FlowCounter
    private let collector: HitCollector
    private let definition: CompiledFlow
    private let bytesFactor: Double?
    private let readsOnlySource: Bool
    private let usesWorkloads: Bool, hasChangingTraits: Bool
    /// Rows have masked these ports, like all ephemeral ones.
    private let highServicePorts: Set<UInt16>
    private var restored = Buffer()
    private let listed: Set<IPAddress>?
    private let recorded: ListeningTimes
    private let stack = LayerStack()
    private var agents: ScannedAgents
    /// The rows that await evaluation, by their labels. They have the same `coverage`.
    private var waiting: [SummaryRow] = []
    /// By the labels of those rows whose agent has a wrong sampling rate.
    private var waitingCorrections: [Int: SummaryCorrection] = [:]
    /// The times of the clock that the current rows represent, and those of them that the query counts.
    private var coverage = (all: Intervals(), counted: Intervals())
    private var share = 1.0
    private var isProrated = false

    /// Workers overlap for moments when a shard moves, which needs no warning.
    private static let entireShareMin = 0.999

    init(_ selection: Selection, _ context: ScanContext, _ flow: CountedFlow) {
        self.selection = selection
        self.context = context
        let definition = flow.compiled
        self.definition = definition
        scan = flow.scan
        counter = flow.counter
        collector = HitCollector(flow.counter)
        bytesFactor = FlowInputs(definition).bytesFactor
        readsOnlySource = bytesFactor != nil && SummaryInputs(definition)?.readsOnlySource == true
        usesWorkloads = definition.usesWorkloads
        let traits: TrafficTraits = flow.scan.definition.traits ?? TrafficTraits()
        hasChangingTraits = !traits.changeTimes.isEmpty
        highServicePorts = flow.scan.definition.inputs.contains(.servicePorts) ? traits.highServicePorts : []
        listed = context.recordedAddresses(selection)
        recorded = ListeningTimes(context.store)
        agents = ScannedAgents(context, selection)
    }

    func run() -> ScanReport {
        var report = ScanReport()
        var evaluator = DatagramEvaluator(
            definition, context, facts: selection.facts, consumer: self, usesCurrentPorts: scan.usesCurrentPorts)
        let snapshot = HistorySnapshot(context.store)
        for tier in SummaryTier.allCases {
            let times = selection.times(of: tier)
            let unreadable = snapshot.readSummaries(tier, at: times, isCancelled: context.isCancelled) {
                frame, stored, offset in
                let period = frame.period.shifted(by: -offset)
                let hasOneRule =
                    scan.schedule?.period(at: period.lowerBound).interval.contains(period.upperBound - 1) ?? true
                let summarized = snapshot.metadata.summaries.summarized[tier].clamped(to: frame.period)
                report.coarsest = max(report.coarsest, frame.oneIn)
                report.summaries.merge(SummaryReport(threshold: Int(min(frame.threshold, FixedSum.termMax))))
                try count(
                    frame, summarized: summarized, wanted: stored, offset: offset, hasOneRule: hasOneRule, &evaluator)
            }
            report.unreadable.formUnion(unreadable)
        }
        report.summaries.isProrated = isProrated
        return report
    }

    /// - Parameter hasOneRule: whether the same counting rules apply throughout the period.
    private func count(
        _ frame: SummaryFrame, summarized: Intervals, wanted: Range<Int64>, offset: Int64, hasOneRule: Bool,
        _ evaluator: inout DatagramEvaluator<SummaryScan>
    ) throws {
        let period = frame.period.shifted(by: -offset)
        let dependsOnTime = usesWorkloads || hasChangingTraits || !hasOneRule
        var address: IPAddress?
        var agent: ScannedAgent?
        var begun: ScannedAgent?
        var corrections: [RateCorrection] = []
        let sliceLength: Int64 = frame.sliceLength
        defer { flush(&evaluator) }
        try frame.forEachRow { row, sample, rowAgent in
            if rowAgent != address {
                address = rowAgent
                agent = select(rowAgent, summarized: summarized, wanted: wanted, offset: offset, &evaluator)
                corrections = counter.rateCorrections[rowAgent].filter { $0.interval.overlaps(period) }
            }
            let arrival = row.arrival - offset
            guard let named = agent?.at(arrival), counter.includes(named.identity) else { return }
            if dependsOnTime || named !== begun {
                begun = named
                evaluator.begin(
                    ScannedDatagram(entry: Entry(arrival: arrival, agent: rowAgent), agent: named, weight: 1))
            }
            var row = row
            if readsOnlySource, hasOneRule { row.quantum = row.sourceQuantum }
            // The entire row counts for the owner at the time of one sample.
            if usesWorkloads, changesOwner(sample, at: arrival, in: period) { row.quantum += row.bytes }
            guard share == 1 || cut(&row, offset: offset) else { return }
            if !corrections.isEmpty {
                waitingCorrections[waiting.count] = SummaryCorrection(
                    corrections, row, sample: sample, sliceLength: sliceLength, offset: offset)
            }
            waiting.append(row)
            let (isEgress, label) = (row.flags.contains(.isInferredEgress), waiting.count - 1)
            guard !highServicePorts.isEmpty, highServicePorts.contains(row.ephemeralPort) else {
                return evaluator.add(sample: sample, isInferredEgress: isEgress, label: label)
            }
            SummaryHeader.restore(ephemeralPort: row.ephemeralPort, in: sample, stack, to: &restored)
            restored.withBytes { evaluator.add(sample: $0, isInferredEgress: isEgress, label: label) }
        }
    }

    /// Prepares for an agent's rows; nil if they do not count.
    private func select(
        _ address: IPAddress, summarized: Intervals, wanted: Range<Int64>, offset: Int64,
        _ evaluator: inout DatagramEvaluator<SummaryScan>
    ) -> ScannedAgent? {
        guard listed?.contains(address) ?? true, let agent = agents[address] else { return nil }
        var all = Intervals()
        for held in recorded[address] {
            for range in summarized.ranges { all.insert(range.clamped(to: held).shifted(by: -offset)) }
        }
        let counted = all.clamped(to: wanted.shifted(by: -offset)).intersection(agent.times)
        guard !counted.isEmpty else { return nil }
        guard (all, counted) != coverage else { return agent }
        flush(&evaluator)
        coverage = (all, counted)
        share = Double(counted.duration) / Double(all.duration)
        if share < Self.entireShareMin { isProrated = true }
        return agent
    }

    /// Reduces a row to the counted part of its period.
    /// - Returns: whether anything remains.
    private func cut(_ row: inout SummaryRow, offset: Int64) -> Bool {
        guard let active = row.active else {
            // The time was drawn by size, so this is unbiased.
            row.quantum += (1 - share) * row.bytes
            return coverage.counted.contains(row.arrival - offset)
        }
        let times = active.from - offset..<active.to - offset
        let counted = coverage.counted.clamped(to: times).duration
        guard counted > 0 else { return false }
        let part = Double(counted) / Double(coverage.all.clamped(to: times).duration)
        // All of the row's traffic, or none, may have been in that part.
        row.quantum += (1 - part) * row.bytes
        row.bytes *= part
        row.frames *= part
        return true
    }

    private func flush(_ evaluator: inout DatagramEvaluator<SummaryScan>) {
        guard !waiting.isEmpty else { return }
        evaluator.flush()
        collector.flush()
        counter.series?.spreadRows(over: coverage.counted)
        waiting.removeAll(keepingCapacity: true)
        waitingCorrections = [:]
    }

    private func changesOwner(_ sample: RawSpan, at arrival: Int64, in period: Range<Int64>) -> Bool {
        func changes(_ address: IPAddress) -> Bool {
            func owner(at time: Int64) -> String? { context.workloads.owner(of: address, at: time)?.name }
            let counted = owner(at: arrival)
            return owner(at: period.lowerBound) != counted || owner(at: period.upperBound - 1) != counted
        }
        var isChanged = false
        SummaryHeader.forEachIPHeader(in: sample, stack) { from, to, _ in
            isChanged = isChanged || changes(from) || !readsOnlySource && changes(to)
        }
        return isChanged
    }

    // MARK: HitConsumer

    var readsPackets: Bool { counter.readsPackets }

    func begin(_ datagram: ScannedDatagram) { collector.begin(datagram) }

    func consume(_ hit: SampleHit, key: RawSpan, label: Int) {
        var row = waiting[label]
        if !waitingCorrections.isEmpty, let factor = waitingCorrections[label]?.factor(of: hit) {
            row.quantum = (row.quantum + factor.variance * row.bytes) * factor.value
            row.bytes *= factor.value
            row.frames *= factor.value
        }
        var hit = hit
        if let bytesFactor, !row.flags.contains(.isVerbatim) {
            hit.operand.number = row.bytes * bytesFactor
        } else {
            hit.operand.number *= row.frames
        }
        let samples = min(row.frames, row.bytes / row.quantum)
        let summary = SummaryTerm(
            relativeVariance: row.quantum / row.bytes,
            samples: Int(min(max(1, samples + 0.5), Double(UInt32.max))))
        collector.add(hit, key: key, summary: summary)
    }
}

extension Steps {
    /// How these times, which must be within the interval, are divided among the steps.
    func shares(of times: Intervals) -> [(step: Int, share: Double)] {
        let duration = Double(times.duration)
        return times.ranges.flatMap { range in
            (index(of: range.lowerBound)...index(of: range.upperBound - 1)).map {
                ($0, Double(self[$0].clamped(to: range).count) / duration)
            }
        }
    }
}

extension Selection {
    /// The times at which a tier is read for any shard.
    package func times(of tier: SummaryTier) -> Intervals { summaries[tier].intersection(allTimes) }

    package var allTimes: Intervals { times.reduce(into: Intervals()) { $0.formUnion($1) } }

    /// The times at which samples are read, as one selection for each interval between the summaries.
    package var betweenSummaries: [Selection] {
        guard let bounds, !summaries.all.isEmpty else { return [self] }
        return Intervals(bounds).subtracting(summaries.all).ranges.map(clamped).filter { $0.bounds != nil }
    }
}
