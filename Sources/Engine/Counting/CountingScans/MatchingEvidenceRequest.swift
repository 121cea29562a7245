// The scan that collects evidence for counting rules from the samples that match a definition, separately for each key.

internal import Bytes
internal import CountingAnalysis
internal import History
internal import PacketCounting
internal import SFlow
internal import Wire

struct MatchingEvidenceRequest: HistoryRequest {
    let selection: Selection
    let match: SampleMatch
    /// See `FlowObservation.slot`. Unit: nanoseconds.
    let slotLength: Int

    static let number: UInt8 = 120

    func respond(_ context: ScanContext) throws -> Scanned<[RowKey: EvidencePart]> {
        let collector = RowEvidenceCollector(slotLength: Int64(slotLength))
        let scan = try MatchingScan(match, selection, context, consume: collector.add)
        var report = ScanReport()
        let ofAllSamples = CountingEvidenceRequest(selection: selection, source: nil, slotLength: slotLength)
        report.summaries = ofAllSamples.readSummaries(context) { row, sample in
            scan.add(
                sample: sample, of: row.agent, at: row.arrival, weight: row.weight,
                isInferredEgress: row.isInferredEgress)
        }
        scan.flush()
        for part in selection.betweenSummaries { report.merge(scan.run(part)) }
        return Scanned(report: report, result: collector.parts())
    }
}

extension MatchingEvidenceRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(selection)
        writer.write(match)
        writer.write(slotLength)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            selection: try reader.value(), match: try reader.value(), slotLength: try reader.integer(in: 1...Int.max))
    }
}

private final class RowEvidenceCollector {
    private let slotLength: Int64
    private var byRow: [RowKey: CountingEvidence] = [:]
    private var count = 0
    private var datagram = DatagramObservations()

    init(slotLength: Int64) { self.slotLength = slotLength }

    func add(_ sample: MatchingSample) {
        guard count <= CountingEvidence.observationsMax else { return }
        if sample.beginsDatagram { datagram.removeAll() }
        count += add(sample, to: &byRow[sample.key, default: CountingEvidence()])
    }

    /// - Returns: the number of new observations.
    private func add(_ sample: MatchingSample, to evidence: inout CountingEvidence) -> Int {
        let id = ObservationPoint(agent: sample.agent, source: sample.source, isIngress: sample.isIngress)
        let product = Int(sample.samplingRate).multipliedReportingOverflow(by: sample.weight)
        let scale: Int = product.overflow ? .max : product.partialValue
        let known: Int = evidence.count
        var observation = FlowObservation()
        observation.point = evidence.index(of: id, scale: scale, CountingEvidence.Point(id))
        observation.packet = sample.packet
        observation.slot = UInt32(truncatingIfNeeded: sample.arrival / slotLength % TimeSlots.countMax)
        observation.output = sample.output
        if !sample.isIngress { observation.input = sample.input }
        let isIndependent: Bool = datagram.insert(observation, weight: sample.weight)
        evidence.add(observation, samples: isIndependent ? 1 : 0, packets: UInt64(scale))
        return evidence.count - known
    }

    func parts() -> [RowKey: EvidencePart] {
        byRow.mapValues { collected in
            var evidence: CountingEvidence = collected
            evidence.seal()
            return EvidencePart(evidence)
        }
    }
}
