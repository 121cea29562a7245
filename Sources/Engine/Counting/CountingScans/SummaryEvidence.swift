// Evidence for counting rules at times that have only summaries. The inference expects samples, so rows are sampled
// again by their packets. Only one connection of a row is known; its other samples appear as short ones.

internal import Bytes
internal import CountingAnalysis
internal import FlowLanguage
internal import History
internal import Packets

/// What a row contributes besides its sample.
struct EvidenceRow {
    let agent: ScannedAgent
    let arrival: Int64
    let isInferredEgress: Bool
    /// The number of such samples that it represents.
    let weight: Int
}

extension CountingEvidenceRequest {
    /// The limit on the samples of all history sources and times together. This leaves room for the samples of other
    /// times.
    private static let samplesMax = Double(CountingEvidence.observationsMax / 2)
    /// See `TimeSlots`.
    private static let slotsMax = 32.0

    func readSummaries(_ context: ScanContext, _ body: (EvidenceRow, _ sample: RawSpan) -> Void) -> SummaryReport {
        var report = SummaryReport()
        guard !selection.summaries.all.isEmpty else { return report }
        let snapshot = HistorySnapshot(context.store)
        let listed = context.recordedAddresses(selection)
        let sampleRate = Self.samplesMax * ownShare(of: listed) / (Double(slotLength) * Self.slotsMax)
        let stack = LayerStack()
        var agents = ScannedAgents(context, selection)
        var restored = Buffer()
        func read(_ frame: SummaryFrame, stored: Range<Int64>, offset: Int64) throws {
            func selected(_ row: SummaryRow, of address: IPAddress) -> ScannedAgent? {
                guard stored.contains(row.arrival), listed?.contains(address) ?? true else { return nil }
                guard let agent = agents[address], agent.times.contains(row.arrival - offset) else { return nil }
                return agent.at(row.arrival - offset)
            }
            report.merge(SummaryReport(threshold: Int(min(frame.threshold, FixedSum.termMax))))
            var frames = 0.0
            try frame.peek {
                try frame.forEachRow { row, _, address in
                    if selected(row, of: address) != nil { frames += row.frames }
                }
            }
            let weightMin = max(1, frames / (min(sampleRate * Double(stored.count), Self.samplesMax) + 1))
            var random = UniformNumbers(seed: UInt64(frame.period.lowerBound))
            try frame.forEachRow { row, sample, address in
                // A row is no better evidence than the independent samples that would be as precise.
                let weight = max(weightMin, row.frames * min(1, row.quantum / row.bytes))
                let count = row.frames / weight + random.next()
                guard count >= 1, let agent = selected(row, of: address) else { return }
                for number in 0..<Int(count) {
                    let drawn = number == 0 ? row : row.another(within: stored, using: &random)
                    SummaryHeader.restore(ephemeralPort: drawn.ephemeralPort, in: sample, stack, to: &restored)
                    let evidence = EvidenceRow(
                        agent: agent, arrival: drawn.arrival - offset,
                        isInferredEgress: row.flags.contains(.isInferredEgress),
                        weight: Int(min(weight, FixedSum.termMax).rounded()))
                    restored.withBytes { body(evidence, $0) }
                }
            }
        }
        for tier in SummaryTier.allCases {
            _ = snapshot.readSummaries(tier, at: selection.times(of: tier), isCancelled: context.isCancelled, read)
        }
        return report
    }

    /// The share of the selected agents that this history source reads.
    private func ownShare(of listed: Set<IPAddress>?) -> Double {
        let times = selection.times
        let shards = listed?.map { Selection.shard(of: $0, count: times.count) } ?? Array(times.indices)
        let duration = shards.reduce(0) { $0 + Double(times[$1].duration) }
        return duration / max(1, Double(shards.count) * Double(selection.allTimes.duration))
    }
}

extension SummaryRow {
    /// A copy of the row with a random time and ephemeral port.
    fileprivate func another(within times: Range<Int64>, using random: inout UniformNumbers) -> SummaryRow {
        var row = self
        let first = SummaryInputs.ephemeralPortMin
        if ephemeralPort > 0 { row.ephemeralPort = first + UInt16(random.next() * Double(UInt16.max - first)) }
        guard let span = active.map({ ($0.from..<$0.to).clamped(to: times) }) else { return row }
        row.arrival = span.lowerBound + Int64(random.next() * Double(span.count))
        return row
    }
}
