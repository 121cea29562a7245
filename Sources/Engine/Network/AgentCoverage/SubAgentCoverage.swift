// What has arrived from one sub-agent over time, and an estimate of what has not.

internal import AgentRecords
package import Wire

package struct SubAgentCoverage: Sendable {
    /// Sums in which older reports count less.
    private struct Recent: Sendable {
        var seconds = 0.0, datagrams = 0.0
        /// Unit: packets.
        var sampled = 0.0, missing = 0.0, counted = 0.0

        /// Several polling intervals.
        private static let memorySeconds = 120.0

        var packetRate: Double { (sampled + missing) / max(1, seconds) }
        var countedRate: Double { counted / max(1, seconds) }

        mutating func add(_ report: SubAgentReport, seconds length: Double) {
            let retained = Recent.memorySeconds / (Recent.memorySeconds + length)
            seconds = seconds * retained + length
            datagrams = datagrams * retained + Double(report.datagrams)
            sampled = sampled * retained + report.sampled.x
            counted = counted * retained + report.counted.x
            missing *= retained
        }
    }

    var spans = CoverageSpans()
    private(set) var firstArrival: Int64
    private(set) var lastArrival: Int64
    /// The previous owner of the shard was listening from the last arrival until this time.
    private var handover: Int64 = 0
    /// The first datagram after the last interruption, whether the sub-agent's or Weir's.
    private(set) var heardSince: Int64
    /// The first sample after the last interruption of sampling; nil before it.
    private(set) var sampledSince: Int64?
    /// The last sample, if the counters have since shown that sampling has stopped.
    private(set) var unsampledSince: Int64?
    /// When the current gap was accepted as intended.
    var retired: Int64?
    /// 0 if it polls no ports.
    private(set) var pollingInterval: Int64 = 0
    /// The interval before a silence that was taken for a longer one, until further polls confirm that.
    private var formerPollingInterval: Int64?
    /// The lowest ifIndex that it has polled since its start.
    private(set) var firstPort = UInt32.max
    private var samplingRate = 1.0
    private var recent = Recent()
    /// The packet rate at the last sample; 0 if it has never sampled.
    private(set) var usualRate = 0.0
    /// Checks for too few samples, and for none at all.
    private var check: CounterCheck, checkSinceSample: CounterCheck
    /// The result of the last check, which applies until the next one.
    private var shortfall = 0.0
    /// The datagrams that count as lost and may still arrive, their estimated packets, and the time of the latest.
    private var overdue = (datagrams: 0.0, packets: 0.0, time: Int64(0))

    /// The limit on numbers of packets. Only forged datagrams exceed it.
    package static let amountMax = 1e24
    /// So many samples are never absent by chance.
    private static let absentSamplesMin = 30.0
    /// The absent samples must be due within this time, or the control frames of an idle port would add up to them.
    private static let absenceMax = 1_800 * Nanoseconds.second
    /// A sub-agent that is silent for longer has probably been removed, and is no longer assumed to carry traffic.
    package static let estimatedSilenceMax = 3_600 * Nanoseconds.second
    private static let pollingIntervalMax = 3_600 * Nanoseconds.second

    init(firstArrival: Int64) {
        self.firstArrival = firstArrival
        lastArrival = firstArrival
        heardSince = firstArrival
        check = CounterCheck(start: firstArrival)
        checkSinceSample = check
    }

    /// The longest pause that is not a silence. Without polls, only the absence of its usual samples shows a silence.
    var pauseMax: Int64 {
        if pollingInterval > 0 { return silenceLimit(pollingInterval) }
        let absence = SubAgentCoverage.absentSamplesMin * samplingRate / usualRate * 1e9
        guard absence < Double(SubAgentCoverage.estimatedSilenceMax) else { return .max }
        return max(SilenceRule.defaultLimit, Int64(absence))
    }

    /// The time until which a current silence lacks traffic.
    var expectedUntil: Int64 {
        max(lastArrival, min(retired ?? .max, lastArrival + SubAgentCoverage.estimatedSilenceMax))
    }

    /// The packet rate that a gap lacks.
    var expectedRate: Float { Float(unsampledSince == nil ? recent.packetRate : max(usualRate, recent.countedRate)) }

    func silences(until time: Int64, listening: () -> [Range<Int64>]) -> [Range<Int64>] {
        SilenceRule.silences(in: lastArrival..<max(lastArrival, time), limit: pauseMax) {
            includingHandover(listening())
        }
    }

    /// The latest datagrams have not been reported yet, and never are if Weir stops listening. Unless that time is a
    /// silence, the last rates are assumed for it.
    func unreportedSpan(until time: Int64, listening: () -> [Range<Int64>]) -> CoverageSpan? {
        guard var latest = spans.all.last, latest.gap ?? .unsampled == .unsampled else { return nil }
        let limit = min(pauseMax, SilenceRule.defaultLimit)
        var end = max(lastArrival, time)
        if end - lastArrival > limit, let run = includingHandover(listening()).first(where: { $0 ~= lastArrival }) {
            end = min(end, run.upperBound)
        }
        latest.interval = lastArrival..<end
        return end - lastArrival <= limit ? latest : nil
    }

    private func includingHandover(_ listening: [Range<Int64>]) -> [Range<Int64>] {
        guard handover > lastArrival else { return listening }
        // The ownership interval of this process may begin a moment after the handover.
        let adjoining = listening.prefix { $0.lowerBound <= handover + SubAgentReport.period }
        let end = max(handover, adjoining.last?.upperBound ?? 0)
        return [lastArrival..<end] + listening.dropFirst(adjoining.count)
    }

    /// - Parameter listening: the times at which the sub-agent's datagrams would have been recorded, in order.
    mutating func add(_ report: SubAgentReport, listening: () -> [Range<Int64>]) {
        var report = report
        report.sampled.clamp(lowerBound: .zero, upperBound: .init(repeating: SubAgentCoverage.amountMax))
        report.counted.clamp(lowerBound: .zero, upperBound: .init(repeating: SubAgentCoverage.amountMax))
        if report.samplingRate > 0 { samplingRate = Double(report.samplingRate) }
        var explained = 0.0
        if report.datagrams > 0 {
            let pause = report.firstArrival - lastArrival
            let wasListening = wasListening(until: max(lastArrival, report.firstArrival), listening)
            // The gap has the estimate for the datagrams that were lost in it.
            if closePause(before: report, listening: listening) {
                if wasListening { adoptInterval(pause, before: report) }
                report.lostDatagrams = 0
            }
            if unsampledSince == nil { retired = nil }
            notePolls(report)
            explained = appendSpan(report)
        } else if showsIdlePorts(report) {
            explained = appendSpan(report)
        }
        check.add(report, explained: explained)
        if report.sampled.x > 0 { noteSamples() } else { noteAbsenceOfSamples(report) }
    }

    /// Nothing is known about the time that a crash has lost, unless the sub-agent was silent before it.
    mutating func skip(_ unsaved: Range<Int64>) {
        if unsaved.lowerBound - lastArrival <= pauseMax {
            if let unreported = unreportedSpan(until: unsaved.lowerBound, listening: { [] }) {
                spans.append(unreported)
            }
            lastArrival = max(lastArrival, unsaved.upperBound)
        }
        check = CounterCheck(start: lastArrival)
        checkSinceSample = check
    }

    /// - Returns: whether the time before the report was an interruption.
    private mutating func closePause(before report: SubAgentReport, listening: () -> [Range<Int64>]) -> Bool {
        let end = max(lastArrival, report.firstArrival)
        let silences = silences(until: end, listening: listening)
        var hasRestarted = false
        switch report.continuity {
        case .continued:
            let wasIdle = pollingInterval == 0 && report.lostDatagrams <= 0
            if silences.isEmpty || wasIdle, wasListening(until: end, listening) { return false }
        case .unknown(let uptime):
            hasRestarted = uptime > 0 && Int64(uptime) * 1_000_000 <= end - lastArrival
            firstPort = .max
        }
        let cause: CoverageGap.Cause = hasRestarted ? .restart : .silent
        // A sub-agent that has been running all along was not removed.
        let estimateEnd = hasRestarted || retired != nil ? min(end, expectedUntil) : end
        // If Weir was away, the last report does not show when the sub-agent stopped.
        let wasWatched = listenedThroughout(lastArrival..<end, listening)
        let isBrief = end - lastArrival <= min(pauseMax, SubAgentCoverage.estimatedSilenceMax)
        let isQuickRestart = hasRestarted && isBrief && wasWatched
        if !wasWatched, let unreported = unreportedSpan(until: end, listening: listening) { spans.append(unreported) }
        for gap in isQuickRestart ? [lastArrival..<end] : silences {
            spans.append(CoverageSpan(interval: gap.clamped(to: 0..<estimateEnd), missing: expectedRate, gap: cause))
            spans.append(CoverageSpan(interval: gap.clamped(to: estimateEnd..<end), gap: cause))
        }
        lastArrival = end
        heardSince = end
        sampledSince = nil
        check = CounterCheck(start: end)
        checkSinceSample = check
        return true
    }

    /// Whether the polls of another sub-agent explain why this one, which only samples, sends nothing.
    private func showsIdlePorts(_ report: SubAgentReport) -> Bool {
        guard pollingInterval == 0, unsampledSince == nil else { return false }
        // The first poll after the last sample still counts traffic.
        let followsOn = (report.lastArrival - lastArrival) / 2 <= pauseMax
        return followsOn && report.counted.x < samplingRate
    }

    /// After a silence in which no datagram was lost, the sub-agent either polls less often or has stalled once.
    private mutating func adoptInterval(_ pause: Int64, before report: SubAgentReport) {
        guard case .continued = report.continuity, report.lostDatagrams <= 0 else { return }
        guard pollingInterval > 0 else { return }
        formerPollingInterval = pollingInterval
        pollingInterval = min(pause, SubAgentCoverage.pollingIntervalMax)
    }

    /// While another worker has the shard, the sub-agent's sequence numbers and counters continue without this log.
    private func wasListening(until end: Int64, _ listening: () -> [Range<Int64>]) -> Bool {
        let pause = lastArrival..<end
        return pause.count <= SubAgentReport.period || listenedThroughout(pause, listening)
    }

    private func listenedThroughout(_ pause: Range<Int64>, _ listening: () -> [Range<Int64>]) -> Bool {
        pause.isEmpty || includingHandover(listening()).contains { $0.clamped(to: pause) == pause }
    }

    /// Lost polls lengthen an interval, and changes of status shorten it, so the estimate follows both gradually.
    private mutating func notePolls(_ report: SubAgentReport) {
        guard report.pollingInterval > 0 else { return }
        if report.lastArrival - heardSince > pollingInterval { formerPollingInterval = nil }
        if let former = formerPollingInterval, report.pollingInterval <= former / 2 * 3 { pollingInterval = former }
        let longest = min(pollingInterval > 0 ? pollingInterval / 2 * 3 : .max, SubAgentCoverage.pollingIntervalMax)
        pollingInterval = max(min(report.pollingInterval, longest), pollingInterval / 8 * 7, Nanoseconds.second)
        firstPort = min(firstPort, report.firstPort)
    }

    /// - Returns: the packets that lost datagrams and dropped samples stand for.
    private mutating func appendSpan(_ report: SubAgentReport) -> Double {
        var span = CoverageSpan(interval: lastArrival..<max(lastArrival, report.lastArrival))
        let seconds = max(1e-3, Double(span.interval.count) / 1e9)
        lastArrival = span.interval.upperBound
        recent.add(report, seconds: seconds)
        let skipped = Double(max(0, report.lostDatagrams &+ report.lateDatagrams))
        let lost = skipped * recent.sampled / max(1, recent.datagrams)
        noteOverdue(datagrams: skipped, packets: lost)
        let explained = lost + report.droppedPackets
        let missing = min(max(explained, report.sampled.x * shortfall), SubAgentCoverage.amountMax)
        recent.missing += missing
        if unsampledSince != nil, retired == nil {
            span.gap = .unsampled
            span.missing = expectedRate
        } else {
            span.sampled = Float(report.sampled.x / seconds)
            span.missing = Float(missing / seconds)
        }
        spans.append(span)
        return max(0, explained - recoverLateDatagrams(of: report))
    }

    private mutating func noteOverdue(datagrams: Double, packets: Double) {
        if lastArrival - overdue.time > SubAgentReport.latenessMax { overdue = (0, 0, 0) }
        if datagrams > 0 { overdue = (overdue.datagrams + datagrams, overdue.packets + packets, lastArrival) }
    }

    /// - Returns: the packets that no longer count as lost.
    private mutating func recoverLateDatagrams(of report: SubAgentReport) -> Double {
        let arrived = min(Double(report.lateDatagrams), overdue.datagrams)
        guard arrived > 0 else { return 0 }
        let packets = overdue.packets * (arrived / overdue.datagrams)
        overdue.datagrams -= arrived
        overdue.packets -= packets
        recent.missing = max(0, recent.missing - packets)
        spans.recover(packets: packets, due: report.lateSince, since: lastArrival - SubAgentReport.latenessMax)
        return packets
    }

    private mutating func noteSamples() {
        let isFirst = usualRate == 0
        usualRate = recent.packetRate
        sampledSince = sampledSince ?? lastArrival
        retired = nil
        checkSinceSample = CounterCheck(start: lastArrival)
        if unsampledSince.take() != nil || isFirst { check = checkSinceSample }
        guard check.isComplete(at: lastArrival, pollingInterval: pollingInterval, samplingRate: samplingRate) else {
            return
        }
        let found = check.shortfall(samplingRate: samplingRate)
        if found > 0 {
            spans.revise(from: check.start) {
                $0.missing = max($0.missing, Float(min(Double($0.sampled) * found, SubAgentCoverage.amountMax)))
            }
        }
        shortfall = found
        check = checkSinceSample
    }

    /// Sampling has stopped if both the counters and the sub-agent's own past make many samples due.
    private mutating func noteAbsenceOfSamples(_ report: SubAgentReport) {
        guard unsampledSince == nil else { return }
        checkSinceSample.add(report)
        let start = checkSinceSample.start
        let absence = report.lastArrival - start
        let duePackets = min(checkSinceSample.countedWithin.x, usualRate * Double(absence) / 1e9)
        if absence > SilenceRule.defaultLimit, duePackets >= SubAgentCoverage.absentSamplesMin * samplingRate {
            unsampledSince = start
            sampledSince = nil
            let rate = expectedRate
            spans.revise(from: start) { $0 = CoverageSpan(interval: $0.interval, missing: rate, gap: .unsampled) }
        } else if absence > SubAgentCoverage.absenceMax {
            checkSinceSample = CounterCheck(start: report.lastArrival)
        }
    }
}

// MARK: Moving shards

extension SubAgentCoverage {
    /// The state with which the next owner of the shard continues. The past stays with the datagrams.
    func handedOver(at time: Int64, listening: () -> [Range<Int64>]) -> SubAgentCoverage {
        var state = self
        state.spans = CoverageSpans()
        if let latest = spans.all.last { state.spans.append(latest) }
        let end = max(lastArrival, time)
        if wasListening(until: end, listening) || !silences(until: end, listening: listening).isEmpty {
            state.handover = end
        }
        return state
    }

    /// Converts the times of a handed-over state to those of another log.
    mutating func shift(by offset: Int64) {
        func shifted(_ time: Int64) -> Int64 { min(max(0, time + offset), 1 << 62) }
        firstArrival = shifted(firstArrival)
        lastArrival = shifted(lastArrival)
        heardSince = shifted(heardSince)
        overdue.time = shifted(overdue.time)
        handover = shifted(handover)
        unsampledSince = unsampledSince.map(shifted)
        retired = retired.map(shifted)
        check.start = shifted(check.start)
        checkSinceSample.start = shifted(checkSinceSample.start)
        for var span in exchange(&spans, with: CoverageSpans()).all {
            span.interval = shifted(span.interval.lowerBound)..<shifted(span.interval.upperBound)
            spans.append(span)
        }
    }

    /// Continues with a handed-over state, after the spans from when this process had the shard before.
    mutating func adopt(_ state: SubAgentCoverage, listening: () -> [Range<Int64>]) {
        guard state.lastArrival >= lastArrival else { return }
        var past = spans
        if let unreported = unreportedSpan(until: state.lastArrival, listening: listening) { past.append(unreported) }
        for silence in silences(until: state.lastArrival, listening: listening) {
            let expected = silence.clamped(to: 0..<expectedUntil)
            past.append(CoverageSpan(interval: expected, missing: expectedRate, gap: .silent))
        }
        if var latest = state.spans.all.last {
            latest.interval = latest.interval.clamped(to: (past.all.last?.interval.upperBound ?? 0)..<Int64.max)
            past.append(latest)
        }
        let first = min(firstArrival, state.firstArrival)
        self = state
        firstArrival = first
        spans = past
    }
}

extension SubAgentCoverage: WireCodable {
    package func encode(into writer: inout WireWriter) {
        for time in [firstArrival, lastArrival, heardSince, pollingInterval] { writer.write(time) }
        for time in [unsampledSince, retired] { writer.write(time ?? 0) }
        writer.write(firstPort)
        for amount in [samplingRate, usualRate, recent.seconds, recent.datagrams, recent.sampled, recent.missing] {
            writer.write(amount)
        }
        for amount in [recent.counted, shortfall] { writer.write(amount) }
        writer.write(handover)
        writer.write(check)
        writer.write(checkSinceSample)
        writer.write(spans)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(firstArrival: try reader.coveredTime())
        lastArrival = try reader.coveredTime()
        heardSince = try reader.coveredTime()
        pollingInterval = min(try reader.coveredTime(), SubAgentCoverage.pollingIntervalMax)
        if case let time = try reader.coveredTime(), time > 0 { unsampledSince = time }
        if case let time = try reader.coveredTime(), time > 0 { retired = time }
        firstPort = try reader.value()
        samplingRate = max(1, try reader.coveredAmount())
        usualRate = abs(try reader.coveredAmount())
        recent.seconds = try reader.coveredAmount()
        recent.datagrams = try reader.coveredAmount()
        recent.sampled = try reader.coveredAmount()
        recent.missing = try reader.coveredAmount()
        recent.counted = try reader.coveredAmount()
        shortfall = try reader.coveredAmount()
        handover = try reader.coveredTime()
        check = try reader.value()
        checkSinceSample = try reader.value()
        spans = try reader.value()
        guard spans.all.last?.interval.upperBound ?? 0 <= lastArrival else { throw reader.fault(.badValue) }
    }
}
