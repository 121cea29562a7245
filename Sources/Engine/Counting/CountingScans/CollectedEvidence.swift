// The evidence for counting rules on its way from all history sources to the one that evaluates it. The coordinator
// between them reads only the size of each part.

package import CountingAnalysis
package import History
package import PacketCounting
internal import Wire

package struct CollectedEvidence: Sendable {
    private(set) var parts: [EvidencePart] = []
    var slots = TimeSlots(covering: 0..<0)
    /// See `CoverageSummary.lostShare`.
    var lostShare = 0.0
    var hasDrawnRows = false
    var isDownsampled = false
    /// Set if some shards are missing all the time.
    package var gap: HistoryGap?

    /// The number of observations. One that was made before and after its shard moved counts twice.
    package private(set) var count = 0
    package var start: Int64 { slots.interval.lowerBound }
    package var end: Int64 { slots.interval.upperBound }
    /// Whether its rules may be reused. If they lack a shard, its packets count twice when it returns.
    package var isFinal: Bool { count > 0 && gap == nil }
    var isOverLimit: Bool { count > CountingEvidence.observationsMax }

    mutating func add(_ part: EvidencePart) {
        guard !isOverLimit else { return }
        parts.append(part)
        count += part.count
    }

    func merged() throws(HistoryError) -> CountingEvidence { try merged(parts) }

    /// See `MatchingRules`. Evidence beyond the limit gives none.
    package func matchingRules(
        of window: Range<Int64>, defaults: RowKey, hasAllRows: Bool, usual: CountingSchedule, network: KnownPorts
    )
        throws(HistoryError) -> MatchingRules
    {
        guard !isOverLimit else { return MatchingRules() }
        var byRow: [RowKey: CountingEvidence] = [:]
        for (row, parts) in Dictionary(grouping: parts, by: \.row) { byRow[row] = try merged(parts) }
        return MatchingRules(
            of: window, byRow, slots, defaults: defaults, hasAllRows: hasAllRows, usual: usual, network: network)
    }

    private func merged(_ parts: [EvidencePart]) throws(HistoryError) -> CountingEvidence {
        var evidence = CountingEvidence()
        for part in parts {
            guard let decoded = try? part.evidence() else { throw .invalidResponse }
            evidence.merge(decoded)
        }
        evidence.hasDrawnRows = hasDrawnRows
        evidence.isDownsampled = isDownsampled
        return evidence
    }

    /// Encodes the evidence without the gap, which only the coordinator needs.
    func encode(into writer: inout WireWriter) {
        writer.write(parts)
        writer.write(interval: slots.interval)
        writer.write(number: lostShare)
        writer.write(hasDrawnRows)
        writer.write(isDownsampled)
    }
}

extension CollectedEvidence {
    init(from reader: inout WireReader) throws(WireError) {
        parts = try reader.value()
        count = parts.reduce(0) { $0 + $1.count }
        slots = TimeSlots(covering: try reader.interval().clamped(to: 0..<historyTimeMax))
        lostShare = try reader.finiteNumber()
        hasDrawnRows = try reader.value()
        isDownsampled = try reader.value()
    }
}

/// The evidence of one history source.
struct EvidencePart: Sendable {
    private enum Body {
        case decoded(CountingEvidence)
        case encoded(EncodedMessage)
    }

    let count: Int
    /// The key of its samples, if a scan has divided them. Not part of the encoding.
    var row = RowKey([])
    private let body: Body

    init(_ evidence: CountingEvidence) {
        count = evidence.count
        body = .decoded(evidence)
    }

    func evidence() throws(WireError) -> CountingEvidence {
        switch body {
        case .decoded(let evidence): evidence
        case .encoded(let message): try message.decode(CountingEvidence.self)
        }
    }
}

extension EvidencePart: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(quantities: count)
        switch body {
        case .decoded(let evidence): writer.write(EncodedMessage(evidence))
        case .encoded(let message): writer.write(message)
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        count = try reader.quantity()
        body = .encoded(try reader.value())
    }
}
