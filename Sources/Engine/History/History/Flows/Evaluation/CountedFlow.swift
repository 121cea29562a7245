// Counts the samples of one scan for one or more definitions, which then share the reading and decoding.

internal import FlowLanguage
internal import SFlow
internal import Vectors

/// A definition and what it has counted.
struct CountedFlow {
    let scan: FlowScan
    let compiled: CompiledFlow
    let counter: FlowCounter
}

extension [CountedFlow] {
    func count(_ selection: Selection, _ context: ScanContext) -> ScanReport {
        var report = ScanReport()
        var unfinished = self
        while !unfinished.isEmpty, !context.isCancelled() {
            // A definition that needs samples requests another selection, so it does not use this result.
            for flow in unfinished where !selection.summaries.all.isEmpty && SummaryInputs(flow.compiled) != nil {
                report.merge(SummaryScan(selection, context, flow).run())
            }
            for part in selection.betweenSummaries { report.merge(unfinished.countSamples(part, context)) }
            unfinished = unfinished.filter { $0.counter.beginNextPass() }
        }
        return report
    }

    private func countSamples(_ selection: Selection, _ context: ScanContext) -> ScanReport {
        let inputs = map { FlowInputs($0.compiled) }
        let scan = DatagramScan(selection, context, for: inputs.contains(where: \.readsPayload) ? .payload : .frames)
        let all = map { SampleEvaluators($0, selection, context) }
        let records = inputs.reduce(into: FlowLayoutSet()) { $0.formUnion($1.records) }

        let consumer = HistorySnapshot.SampleConsumer(needs: RowNeeds(records: records)) { table, entries, part in
            for entry in entries {
                guard let datagram = scan.select(entry.entry, of: part) else { continue }
                for one in all { one.add(datagram, samples: entry.items, of: table) }
            }
        } columns: { stored, filter, part in
            let scanned = try ScannedPart(stored) { scan.select($0, filter, of: part) }
            for one in all { try one.add(scanned) }
        }
        scan.isAbandoned = { allSatisfy(\.counter.abandonsPass) }
        var report = scan.run(samples: consumer) { datagram, payload in
            for one in all { one.add(datagram, payload) }
        }
        for one in all { one.flush() }
        report.columnarSurplus = all[0].columnarSurplus
        return report
    }
}

/// Takes the samples for one definition in each form in which they are stored.
private final class SampleEvaluators {
    private let counter: FlowCounter
    private let columnar: PartEvaluator
    private var general: DatagramEvaluator<HitCollector>
    private let collector: HitCollector
    private let addresses: RequiredAddresses?
    private let isForNotifications: Bool
    private let table = SampleTable()
    private var restored = Buffer()
    private var restoredCount = 0

    init(_ flow: CountedFlow, _ selection: Selection, _ context: ScanContext) {
        counter = flow.counter
        columnar = PartEvaluator(flow, selection, context)
        collector = HitCollector(flow.counter)
        general = DatagramEvaluator(
            flow.compiled, context, facts: selection.facts, consumer: collector,
            usesCurrentPorts: flow.scan.usesCurrentPorts)
        addresses = RequiredAddresses(filter: flow.scan.definition.filter)
        isForNotifications = flow.scan.definition.dropped
    }

    /// See ``ScanReport``.
    var columnarSurplus: Int { columnar.evaluatedCount - restoredCount }

    func add(_ part: ScannedPart) throws {
        var remaining = try columnar.count(part).map(Int.init)[...]
        let entries = remaining.map { index in
            let items = part.entries.items(index)
            return CompactEntry(entry: part.datagrams[index].entry, firstItem: items.lowerBound, itemCount: items.count)
        }
        try part.stored.load(entries, into: table, RowNeeds()) { loaded in
            for entry in loaded { add(part.datagrams[remaining.removeFirst()], samples: entry.items, of: table) }
        }
    }

    func add(_ datagram: ScannedDatagram, samples: Range<Int>, of table: SampleTable) {
        guard counter.includes(datagram.agent.identity) else { return }
        restoredCount += 1
        var hasBegun = false
        for index in samples where table[index].isRead(dropped: isForNotifications) {
            if let addresses, !table.sample(index, mayHave: addresses) { continue }
            if !exchange(&hasBegun, with: true) { general.begin(datagram) }
            restored.removeAll()
            table.restoreSample(index, sequenceNumber: 0, to: &restored)
            let isInferredEgress = table[index].flags.contains(.isInferredEgress)
            restored.withBytes { general.add(sample: $0, isInferredEgress: isInferredEgress, label: 0) }
        }
    }

    func add(_ datagram: ScannedDatagram, _ payload: RawSpan) {
        if counter.includes(datagram.agent.identity) { general.add(datagram, payload) }
    }

    func flush() {
        general.flush()
        collector.flush()
    }
}
