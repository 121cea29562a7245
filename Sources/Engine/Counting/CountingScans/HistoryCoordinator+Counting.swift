// Collects the evidence for counting rules from all history sources. It comes from the history, and so costs ingest
// nothing.

internal import AgentCoverage
package import AgentRecords
internal import CountingAnalysis
package import History
internal import PacketCounting
package import QueryScope

extension HistoryCoordinator {
    /// - Throws: ``HistoryError``.
    package func countingEvidence(
        of agents: AgentSelector, source: SourceName?, in interval: Range<Int64>
    ) async throws -> CollectedEvidence {
        func survey(_ interval: Range<Int64>) -> SurveyRequest {
            SurveyRequest(
                agents: agents, interval: interval.clamped(to: 0..<historyTimeMax), reading: .datagrams,
                needsNames: true, summaries: SummaryNeeds(purpose: .evidence))
        }
        return try await admitted {
            var request = survey(interval)
            var collected = CollectedEvidence()
            // Too much evidence is downsampled further, which treats all ports alike.
            for costMax in [1, 4, 16, 256].map({ ScanPlan.costMax * 3 / 4 / $0 }) {
                var plan = try await self.plan(request, isExact: false, costMax: costMax)
                // The first or last moments of a recording are too little to go by.
                let margin = CountingTimeline.epoch
                if let held = plan.held.bounds, plan.held.duration < margin / 2 {
                    request = survey(held.lowerBound - margin..<held.upperBound + margin)
                    plan = try await self.plan(request, isExact: false, costMax: costMax)
                }
                collected = try await plan.evidence(from: .source(source), in: request.interval)
                if !collected.isOverLimit { break }
            }
            return collected
        }
    }

    /// The evidence of the samples that match, by their keys. A query waits for it, so it is smaller than that of a
    /// network.
    /// - Throws: ``HistoryError``.
    package func countingEvidence(
        of agents: AgentSelector, matching match: SampleMatch, in interval: Range<Int64>
    ) async throws -> CollectedEvidence {
        let request: SurveyRequest = try match.survey(of: agents, in: interval.clamped(to: 0..<historyTimeMax))
        func evidence(costMax: Int) async throws -> CollectedEvidence {
            try await plan(request, isExact: false, costMax: costMax).evidence(
                from: .match(match), in: request.interval)
        }
        return try await admitted {
            let first: CollectedEvidence = try await evidence(costMax: MatchingBudget.cost)
            let factor: Int = min(MatchingBudget.observations / max(1, first.count), MatchingBudget.factors.upperBound)
            guard first.isDownsampled, MatchingBudget.factors.contains(factor) else { return first }
            return try await evidence(costMax: factor * MatchingBudget.cost)
        }
    }
}

private enum MatchingBudget {
    /// The first scan reads about as many samples as there should be observations.
    static let cost: Int = ScanPlan.costMax / 8
    static let observations = 60_000
    /// If few of them match, a second scan reads this many times as much.
    static let factors: ClosedRange<Int> = 4...16
}

private enum EvidenceSamples {
    /// nil for all data sources.
    case source(SourceName?)
    case match(SampleMatch)
}

extension ScanPlan {
    fileprivate func evidence(from samples: EvidenceSamples, in interval: Range<Int64>) async throws
        -> CollectedEvidence
    {
        // While a shard is missing, the ports after its agents would seem to be the first.
        let gaps = unrecorded(in: interval, unreadable: Intervals()).filter { held.overlaps($0.interval) }
        let complete = held.subtracting(gaps.reduce(into: Intervals()) { $0.insert($1.interval) })
        let plan = gaps.isEmpty || complete.isEmpty ? self : restricted(to: complete)
        let slots = TimeSlots(covering: held.bounds ?? 0..<0)
        var collected = CollectedEvidence(slots: slots, gap: complete.isEmpty ? gaps.last : nil)
        let report: ScanReport
        switch samples {
        case .source(let source):
            report = try await plan.scan {
                CountingEvidenceRequest(selection: $0, source: source, slotLength: Int(slots.length))
            } merge: {
                collected.add($0)
            }
        case .match(let match):
            report = try await plan.scan {
                MatchingEvidenceRequest(selection: $0, match: match, slotLength: Int(slots.length))
            } merge: { parts in
                for (row, var part) in parts {
                    part.row = row
                    collected.add(part)
                }
            }
        }
        collected.hasDrawnRows = report.summaries.threshold > 0
        collected.isDownsampled = report.coarsest > 1 || collected.hasDrawnRows
        if case .source = samples, let bounds = held.bounds {
            collected.lostShare = try await agentCoverage(Steps(bounds, step: nil)).lostShare
        }
        return collected
    }
}
