// Evidence for counting rules at times that have only summaries. Each row stands in for the one sample whose time and
// ephemeral port it has, and rows are drawn by their packets as samples would be.

internal import Bytes
internal import NetworkModel
internal import Packets

/// What a row contributes besides its sample.
struct EvidenceRow {
    let agent: ScannedAgent
    let arrival: Int64
    let isInferredEgress: Bool
    /// The number of such samples that it represents, and the number below which a flow may have no row.
    let weight: Int, resolution: Int
}

extension CountingEvidenceRequest {
    /// Of all hosts and times together. This leaves room for the samples of other times.
    private static let rowsMax = Double(CountingEvidence.observationsMax / 2)
    /// See `TimeSlots`.
    private static let slotsMax = 32.0

    func readSummaries(_ context: ScanContext, _ body: (EvidenceRow, _ sample: RawSpan) -> Void) {
        guard !selection.summaries.all.isEmpty else { return }
        let snapshot = HistorySnapshot(context.store)
        let listed = context.addresses(selection.agents)
        let rowRate = Self.rowsMax * ownShare(of: listed) / (Double(slotLength) * Self.slotsMax)
        let stack = LayerStack()
        var agents = ScannedAgents(context, selection)
        var restored = Buffer()
        func read(_ frame: SummaryFrame, stored: Range<Int64>, offset: Int64) throws {
            func selected(_ row: SummaryRow, of address: IPAddress) -> ScannedAgent? {
                guard stored.contains(row.arrival), listed?.contains(address) ?? true else { return nil }
                guard let agent = agents[address], agent.times.contains(row.arrival - offset) else { return nil }
                return agent.at(row.arrival - offset)
            }
            var sizes: [Double] = []
            try frame.peek {
                try frame.forEachRow { row, _, address in
                    if selected(row, of: address) != nil { sizes.append(row.frames) }
                }
            }
            let quota = Int(min(rowRate * Double(stored.count), Self.rowsMax)) + 1
            let threshold = sizes.count > quota ? BalancedDraw.threshold(of: sizes, count: quota) : 0
            var random = UniformNumbers(seed: UInt64(frame.period.lowerBound))
            try frame.forEachRow { row, sample, address in
                guard random.next() * threshold < row.frames, let agent = selected(row, of: address) else { return }
                SummaryHeader.restore(ephemeralPort: row.ephemeralPort, in: sample, stack, to: &restored)
                let drawn = EvidenceRow(row, of: agent, offset: offset, threshold: threshold)
                restored.withBytes { body(drawn, $0) }
            }
        }
        for tier in SummaryTier.allCases {
            _ = snapshot.readSummaries(tier, at: selection.times(of: tier), isCancelled: context.isCancelled, read)
        }
    }

    /// The share of the selected agents that this host reads.
    private func ownShare(of listed: Set<IPAddress>?) -> Double {
        let times = selection.times
        let shards = listed?.map { Selection.shard(of: $0, count: times.count) } ?? Array(times.indices)
        let duration = shards.reduce(0) { $0 + Double(times[$1].duration) }
        return duration / max(1, Double(shards.count) * Double(selection.allTimes.duration))
    }
}

extension EvidenceRow {
    fileprivate init(_ row: SummaryRow, of agent: ScannedAgent, offset: Int64, threshold: Double) {
        func drawn(_ frames: Double) -> Int { Int(min(max(1, frames, threshold), FixedSum.termMax)) }
        self.init(
            agent: agent, arrival: row.arrival - offset, isInferredEgress: row.flags.contains(.isInferredEgress),
            weight: drawn(row.frames), resolution: drawn(row.frames * min(1, row.quantum / row.bytes)))
    }
}
