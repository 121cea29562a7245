// Decides the true sampling rate of one direction of a port whose samples stand for more than its counters have.
//
// The first such window makes the rate suspect. Minutes of windows with the same ratio decide it. The correction ends
// as soon as the port reports another rate, or a window fits the reported rate and not the corrected one.

internal import AgentRecords
internal import Wire

struct PortRate {
    /// Samples that were recorded with the reported rate, and their true one.
    struct Span {
        let start: Int64, end: Int64
        let trueRate: UInt32
    }

    /// The first estimate of the true rate, or the first one outside the error of that.
    struct Decision {
        let time: Int64
        let trueRate: UInt32
        /// See ``RateCorrection/error``.
        let error: Double

        func includes(_ rate: UInt32) -> Bool { abs(Double(rate) / Double(trueRate) - 1) <= error }
    }

    let reportedRate: UInt32
    /// What its samples count with; nil while that is undecided.
    private(set) var trueRate: UInt32?
    private var decision: Decision?
    /// The latest windows with the same ratio.
    private var evidence: RateEvidence?
    /// While the rate is undecided: the windows before those, since a fault begins in the middle of one.
    private var earlier: [Span] = []

    /// Without a further window, a suspicion ends after this time. Unit: nanoseconds.
    static let evidenceLifetime: Int64 = 900_000_000_000
    private static let earlierMax: Int = 8

    init(reportedRate: UInt32) { self.reportedRate = reportedRate }

    /// Continues a correction that was decided before a restart.
    init(resuming stored: RateCorrection) {
        let time: Int64 = stored.interval.lowerBound
        reportedRate = stored.reportedRate
        trueRate = stored.trueRate
        decision = Decision(time: time, trueRate: stored.trueRate, error: stored.error)
        earlier = [Span(start: time, end: time, trueRate: stored.trueRate)]
    }

    var affectsSamples: Bool { trueRate != nil || evidence?.isSuspicious == true }

    func isSuspected(at now: Int64) -> Bool {
        guard trueRate == nil, let evidence else { return false }
        return evidence.isSuspicious && now - evidence.end < Self.evidenceLifetime
    }

    /// - Parameter mayBeWrongRate: whether nothing else explains an excess in this window.
    /// - Returns: nil if nothing speaks against the reported rate any more.
    func adding(_ window: RateEvidence, mayBeWrongRate: () -> Bool) -> PortRate? {
        guard trueRate != nil || mayBeWrongRate() else { return nil }
        var next = self
        let joined: RateEvidence? = evidence.flatMap { $0.predicts(window) ? $0.followed(by: window) : nil }
        if let joined, joined.isExcessive(significance: 0) {
            next.evidence = joined
        } else if window.excessiveWindows > 0 {
            // Counters that have turned wrong change no decision.
            guard window.hasCountedPacketSize, mayBeWrongRate() else { return trueRate == nil ? nil : self }
            if trueRate == nil { next.earlier = Array(spans.suffix(Self.earlierMax - 1)) }
            next.evidence = window
        } else {
            return nil
        }
        guard let evidence = next.evidence, evidence.isConclusive else { return next }
        if trueRate == nil { next.earlier = next.spans }
        next.trueRate = evidence.trueRate
        if decision?.includes(evidence.trueRate) != true {
            next.decision = Decision(time: evidence.end + 1, trueRate: evidence.trueRate, error: evidence.rateError)
        }
        return next
    }

    /// All samples of this finding that were recorded with the reported rate.
    private var spans: [Span] {
        guard trueRate == nil, let evidence else { return earlier }
        // The datagram of the last poll was still recorded as reported.
        return earlier + [Span(start: evidence.start, end: evidence.end + 1, trueRate: max(1, evidence.trueRate))]
    }

    /// nil unless the rate is suspected or decided.
    func finding(of port: SwitchPort, isEgress: Bool, at now: Int64) -> RateFinding? {
        func correction(_ span: Span) -> RateCorrection {
            RateCorrection(
                port: port, isEgress: isEgress, reportedRate: reportedRate, trueRate: span.trueRate,
                interval: span.start..<span.end, error: decision?.error ?? 0)
        }
        guard trueRate != nil || isSuspected(at: now), let first = spans.first, let last = spans.last else {
            return nil
        }
        let mismatch: SamplingMismatch? = evidence.map {
            SamplingMismatch(
                isEgress ? .output : .input, sampled: 8 * $0.sampled[1] / $0.seconds,
                counted: 8 * $0.counted[1] / $0.seconds, samples: Int(min($0.samples, 1e15)), isRateLimited: false)
        }
        let current = Span(
            start: first.start, end: max(first.start, evidence?.end ?? last.end), trueRate: trueRate ?? last.trueRate)
        let later: Span? = decision.map { Span(start: $0.time, end: Int64.max, trueRate: $0.trueRate) }
        return RateFinding(
            state: trueRate == nil ? .suspected : .corrected, current: correction(current),
            earlier: spans.map(correction), decision: later.map(correction), mismatch: mismatch)
    }
}

extension PortRate: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(reportedRate)
        writer.write(trueRate)
        writer.write(decision)
        writer.write(evidence)
        writer.write(earlier)
    }

    init(from reader: inout WireReader) throws(WireError) {
        reportedRate = try reader.value()
        trueRate = try reader.value(UInt32?.self)
        decision = try reader.value(Decision?.self)
        evidence = try reader.value(RateEvidence?.self)
        earlier = try reader.value()
        guard trueRate != 0, earlier.count <= Self.earlierMax else { throw reader.fault(.badValue) }
    }
}

extension PortRate.Decision: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(time)
        writer.write(trueRate)
        writer.write(number: error)
    }

    init(from reader: inout WireReader) throws(WireError) {
        (time, trueRate, error) = (try reader.time(), try reader.value(), try reader.amount())
        guard trueRate > 0, error <= 1 else { throw reader.fault(.badValue) }
    }
}

extension PortRate.Span: WireCodable {
    func encode(into writer: inout WireWriter) {
        for time in [start, end] { writer.write(time) }
        writer.write(trueRate)
    }

    init(from reader: inout WireReader) throws(WireError) {
        (start, end, trueRate) = (try reader.time(), try reader.time(), try reader.value())
        guard start <= end, trueRate > 0 else { throw reader.fault(.badValue) }
    }
}
