// Counts the samples of one scan for one or more definitions, which then share the reading and decoding.

internal import FlowLanguage
internal import SFlow
internal import Workloads

/// A definition and what it has counted.
struct CountedFlow {
    let scan: FlowScan
    let compiled: CompiledFlow
    let counter: FlowCounter
}

extension [CountedFlow] {
    func count(_ selection: Selection, _ context: ScanContext) -> ScanReport {
        var report = ScanReport()
        // A companion that needs samples requests another selection, so it does not use this result.
        for flow in self where !selection.summaries.all.isEmpty && SummaryInputs(flow.compiled) != nil {
            report.merge(SummaryScan(selection, context, flow.counter, flow.compiled).run(schedule: flow.scan.schedule))
        }
        for part in selection.betweenSummaries { report.merge(countSamples(part, context)) }
        return report
    }

    private func countSamples(_ selection: Selection, _ context: ScanContext) -> ScanReport {
        let inputs = map { FlowInputs($0.compiled) }
        let scan = DatagramScan(selection, context, for: inputs.contains(where: \.readsPayload) ? .payload : .frames)
        let all = map { SampleEvaluators($0, selection, context) }
        let search = commonAddresses.map(AddressSearch.init)
        let needsNotifications = allSatisfy(\.scan.definition.dropped)
        var records = FlowLayoutSet()
        for one in inputs { records.formUnion(one.records) }

        var unprojected: [SampleEvaluators]?
        let consumer = HistorySnapshot.FrameConsumer(records: records) { entries, sampleCount, reader, part in
            let lacksNotifications = try needsNotifications && !reader.hasNotifications()
            if try lacksNotifications || search?.mayOccurInHeaders(of: reader) == false {
                scan.skip(entries, of: part)
                return true
            }
            let left = try all.filter { one in
                // The counter takes one datagram at a time.
                one.datagrams.flush()
                return try reader.peek {
                    try one.projected?.count(entries, sampleCount: sampleCount, from: reader, of: part, in: scan)
                        != true
                }
            }
            unprojected = left.isEmpty ? nil : left
            return left.isEmpty
        } body: { frame, entries, part in
            for one in unprojected.take() ?? all {
                one.datagrams.flush()
                one.frames.count(entries, of: frame, with: &one.ofFrames) { scan.select($0, of: part) }
            }
        }
        let report = scan.run(frames: consumer) { datagram, payload in
            for one in all { one.datagrams.add(datagram, payload) }
        }
        for one in all { one.datagrams.flush() }
        return report
    }

    private var commonAddresses: RequiredAddresses? {
        let filters = compactMap(\.scan.definition.filter)
        guard filters.count == count else { return nil }
        return RequiredAddresses(filter: Set(filters).map { "(\($0))" }.joined(separator: "|"))
    }
}

/// Of one definition, for each form in which samples are stored.
private final class SampleEvaluators {
    var datagrams: DatagramEvaluator<FlowCounter>
    let frames: FrameEvaluator
    var ofFrames: DatagramEvaluator<FrameEvaluator>
    let projected: ProjectedEvaluator?

    init(_ flow: CountedFlow, _ selection: Selection, _ context: ScanContext) {
        let periods = flow.compiled.usesWorkloads ? selection.bounds.flatMap(context.workloads.periods) : nil
        let renumbers = flow.scan.usesCurrentPorts
        datagrams = DatagramEvaluator(flow.compiled, context, consumer: flow.counter, usesCurrentPorts: renumbers)
        frames = FrameEvaluator(flow.compiled, counter: flow.counter, periods: periods)
        ofFrames = DatagramEvaluator(flow.compiled, context, consumer: frames, usesCurrentPorts: renumbers)
        projected = ProjectedEvaluator(flow.compiled, context, counter: flow.counter)
    }
}
