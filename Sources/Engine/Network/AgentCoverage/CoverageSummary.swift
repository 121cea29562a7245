// What the samples of some agents lack in the interval of a query. All sums are of whole numbers, so they do not depend
// on how the agents are spread over workers.

package import Bytes
package import Wire

package struct CoverageSummary: Equatable, Sendable {
    /// Unit: packets.
    package fileprivate(set) var sampled = 0.0, missing = 0.0
    /// The lost share of the sub-agent that lacks most.
    package fileprivate(set) var worstShare = 0.0
    /// The same for each agent at which it is notable.
    package fileprivate(set) var notableShares: [IPAddress: Double] = [:]
    /// The sampled and the missing packets of those agents, with all their sub-agents.
    fileprivate var sampledByAgent: [IPAddress: Double] = [:], missingByAgent: [IPAddress: Double] = [:]
    /// Whether an earlier release has recorded some of the samples, so that their loss is unknown.
    package var isPartial = false
    /// The gaps: those that lack traffic first, and then the longest.
    package fileprivate(set) var gaps: [CoverageGap] = []
    /// For each step, the change of the number of gaps, and of the missing minus the sampled rate.
    fileprivate var gapChanges: [Double] = [], deficitChanges: [Double] = []

    /// Less loss is within the sampling error of nearly all results.
    package static let notableShare = 0.01
    private static let gapsMax = 100
    /// The switches on a path through three tiers.
    private static let samplesPerPacketMax = 5.0

    package init() {}

    /// The estimated share of the traffic that the samples lack. A packet counts at each port that samples it.
    package var lostShare: Double { CoverageSummary.share(missing, sampled: sampled) }

    /// An upper estimate for a total in which each packet counts once: the loss may all be at the first hop.
    package var lostShareMax: Double {
        max(lostShare, min(worstShare, lostShare * CoverageSummary.samplesPerPacketMax))
    }

    /// The most packets that are missing for each one that was counted once: all loss may be at first hops, but none of
    /// those lacks more than the worst sub-agent.
    package func missingPerCounted(samplesPerPacket: Double) -> Double {
        guard sampled > 0 else { return missing > 0 ? .infinity : 0 }
        return min(samplesPerPacket * missing / sampled, worstShare / (1 - worstShare))
    }

    /// For the agents that lack notably more than all together: the further packets for each sampled one.
    package var excessLoss: [IPAddress: Double] {
        var ratios: [IPAddress: Double] = [:]
        for (agent, ownSampled) in sampledByAgent {
            let excess = missingByAgent[agent, default: 0] / ownSampled - missing / sampled
            if (CoverageSummary.notableShare...SubAgentCoverage.amountMax).contains(excess) { ratios[agent] = excess }
        }
        return ratios
    }

    /// The steps in which gaps hide most of the traffic, so that a lack of samples is not a rate of zero.
    package var unknownSteps: [Int] {
        var gapCount = 0.0
        var deficit = 0.0
        return gapChanges.indices.dropLast().filter { step in
            gapCount += gapChanges[step]
            deficit += deficitChanges[step]
            return gapCount > 0 && deficit >= 0
        }
    }

    package mutating func removeGapsWithoutTraffic() { gaps.removeAll { !$0.lacksTraffic } }

    package mutating func merge(_ other: CoverageSummary) {
        func sum(_ a: [Double], _ b: [Double]) -> [Double] { a.isEmpty ? b : zip(a, b).map { $0 + $1 } }
        sampled += other.sampled
        missing += other.missing
        worstShare = max(worstShare, other.worstShare)
        notableShares.merge(other.notableShares, uniquingKeysWith: max)
        sampledByAgent.merge(other.sampledByAgent, uniquingKeysWith: +)
        missingByAgent.merge(other.missingByAgent, uniquingKeysWith: +)
        isPartial = isPartial || other.isPartial
        gapChanges = sum(gapChanges, other.gapChanges)
        deficitChanges = sum(deficitChanges, other.deficitChanges)
        // Two workers each have a part of a gap during which its shard moved.
        let parts = exchange(&gaps, with: []) + other.gaps
        for gap in parts.ordered(by: {
            ($0.subAgentID, $0.interval.lowerBound) < ($1.subAgentID, $1.interval.lowerBound)
        }) {
            append(gap)
        }
        rankGaps()
    }

    fileprivate mutating func append(_ gap: CoverageGap) {
        guard let last = gaps.last, last.subAgentID == gap.subAgentID, last.cause == gap.cause,
            last.lacksTraffic == gap.lacksTraffic, last.interval.upperBound == gap.interval.lowerBound
        else { return gaps.append(gap) }
        gaps[gaps.count - 1].interval = last.interval.lowerBound..<gap.interval.upperBound
    }

    fileprivate mutating func rankGaps() {
        let ranked = gaps.ordered {
            guard $0.lacksTraffic == $1.lacksTraffic else { return $0.lacksTraffic }
            return ($1.interval.count, $0.subAgentID, $0.interval.lowerBound) < (
                $0.interval.count, $1.subAgentID, $1.interval.lowerBound
            )
        }
        gaps = Array(ranked.prefix(CoverageSummary.gapsMax))
    }

    fileprivate static func share(_ missing: Double, sampled: Double) -> Double {
        missing > 0 ? (missing / (missing + sampled) * 1e4).rounded() / 1e4 : 0
    }
}

/// Builds a summary from the agents of a log.
package struct CoverageReader {
    /// A part of the query's interval, and the log's time minus the query's.
    package typealias Window = (interval: Range<Int64>, offset: Int64)

    private let interval: Range<Int64>, step: Int64
    /// In the log's time.
    private let now: Int64
    private var result = CoverageSummary()

    /// Bounds the memory while gaps are collected.
    private static let unrankedGapsMax = 10_000

    package init(interval: Range<Int64>, step: Int64, now: Int64) {
        (self.interval, self.step, self.now) = (interval, step, now)
        result.gapChanges = Array(repeating: 0, count: index(of: interval.upperBound - 1) + 2)
        result.deficitChanges = result.gapChanges
    }

    package var summary: CoverageSummary {
        var summary = result
        summary.rankGaps()
        return summary
    }

    /// - Parameter isListed: whether the query names the agent, and so expects it also before it was first heard.
    package mutating func add(
        _ agent: IPAddress, of log: CoverageLog, in windows: [Window], isListed: Bool, listening: () -> [Range<Int64>]
    ) {
        let entries = log.byAgent[agent] ?? []
        let before = (sampled: result.sampled, missing: result.missing)
        for entry in entries {
            add(
                entry.coverage, of: SubAgentID(agent: agent, subAgent: entry.subAgent), in: windows,
                listening: listening)
        }
        if result.notableShares[agent] != nil {
            result.sampledByAgent[agent] = result.sampled - before.sampled
            result.missingByAgent[agent] = result.missing - before.missing
        }
        guard isListed, let start = log.start else { return }
        let unheard = start..<max(start, entries.map(\.coverage.firstArrival).min() ?? now)
        for silence in SilenceRule.silences(in: unheard, limit: SilenceRule.defaultLimit, listening: listening) {
            for part in parts(of: silence, in: windows) { markSteps(overlapping: part) }
        }
    }

    private mutating func add(
        _ coverage: SubAgentCoverage, of id: SubAgentID, in windows: [Window], listening: () -> [Range<Int64>]
    ) {
        let before = (sampled: result.sampled, missing: result.missing)
        for span in coverage.spans.all { add(span, of: id, in: windows) }
        for silence in coverage.silences(until: now, listening: listening) {
            let expected = silence.clamped(to: 0..<coverage.expectedUntil)
            add(CoverageSpan(interval: expected, missing: coverage.expectedRate, gap: .silent), of: id, in: windows)
            for part in parts(of: silence, in: windows) { markSteps(overlapping: part) }
        }
        if let latest = coverage.unreportedSpan(until: now, listening: listening) { add(latest, of: id, in: windows) }
        let share = CoverageSummary.share(result.missing - before.missing, sampled: result.sampled - before.sampled)
        result.worstShare = max(result.worstShare, share)
        if share >= max(CoverageSummary.notableShare, result.notableShares[id.agent] ?? 0) {
            result.notableShares[id.agent] = share
        }
        if result.gaps.count > CoverageReader.unrankedGapsMax { result.rankGaps() }
    }

    private mutating func add(_ span: CoverageSpan, of subAgentID: SubAgentID, in windows: [Window]) {
        for part in parts(of: span.interval, in: windows) {
            let seconds = Double(part.count) / 1e9
            result.sampled += (Double(span.sampled) * seconds).rounded()
            result.missing += (Double(span.missing) * seconds).rounded()
            // A step has the rates at its middle.
            let deficit = Double(span.missing - span.sampled).rounded(.awayFromZero)
            result.deficitChanges[boundary(nearest: part.lowerBound)] += deficit
            result.deficitChanges[boundary(nearest: part.upperBound)] -= deficit
            guard let cause = span.gap else { continue }
            markSteps(overlapping: part)
            result.append(
                CoverageGap(subAgentID: subAgentID, interval: part, cause: cause, lacksTraffic: span.missing > 0))
        }
    }

    private mutating func markSteps(overlapping gap: Range<Int64>) {
        result.gapChanges[index(of: gap.lowerBound)] += 1
        result.gapChanges[index(of: gap.upperBound - 1) + 1] -= 1
    }

    /// Converts the log's times to the query's.
    private func parts(of times: Range<Int64>, in windows: [Window]) -> [Range<Int64>] {
        windows.compactMap { window in
            let shifted = times.lowerBound - window.offset..<times.upperBound - window.offset
            let part = shifted.clamped(to: window.interval).clamped(to: interval)
            return part.isEmpty ? nil : part
        }
    }

    private func index(of time: Int64) -> Int { Int((time - interval.lowerBound) / step) }

    private func boundary(nearest time: Int64) -> Int {
        time == interval.upperBound ? index(of: time - 1) + 1 : index(of: time + step / 2)
    }
}

extension CoverageSummary: WireCodable {
    package func encode(into writer: inout WireWriter) {
        for amount in [sampled, missing, worstShare] { writer.write(amount) }
        writer.write(notableShares)
        writer.write(sampledByAgent)
        writer.write(missingByAgent)
        writer.write(isPartial)
        writer.write(gaps)
        writer.write(gapChanges)
        writer.write(deficitChanges)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        sampled = try reader.coveredAmount()
        missing = try reader.coveredAmount()
        worstShare = min(1, try reader.coveredAmount())
        notableShares = try reader.value()
        guard notableShares.values.allSatisfy({ $0 >= 0 && $0 <= 1 }) else { throw reader.fault(.badValue) }
        sampledByAgent = try reader.value()
        missingByAgent = try reader.value()
        isPartial = try reader.value()
        gaps = try reader.value()
        gapChanges = try reader.value()
        deficitChanges = try reader.value()
        guard gapChanges.count == deficitChanges.count else { throw reader.fault(.badValue) }
    }
}
