// Fills the gaps between polls. The leader does this, because the counters before a gap may be on another worker, or
// only in the bucket.

internal import AgentCoverage
internal import Bytes
package import History
internal import QueryScope

extension HistoryCoordinator {
    /// Most gaps are short, and a long search reads all checkpoints.
    private static let searchLengths = [3 * PortHour.length, CounterGap.lengthMax]
    /// The time for which a missing worker is awaited, if it may have the earlier counters.
    private static let workerWaitMax = 3 * PortHour.slotLength
    /// The workers of a new cluster begin to record within this time.
    private static let startSkewMax = 5 * second
    /// A resumption's time follows from the agent's clock. The poll before it can have arrived a little later,
    /// and may be the only one that its worker has.
    private static let arrivalJitterMax = 10 * second
    /// A port that has counted less is probably new, and its gap is not worth the long search.
    private static let longSearchOctetsMin = 1e9
    private static let batchesPerRun = 32

    /// Called periodically on the leader. A node that does not respond has its turn in a later call.
    package func fillCounterGaps() async throws {
        for source in sources() {
            do {
                for _ in 0..<Self.batchesPerRun {
                    let resumed = try await source.respond(to: ResumptionsRequest())
                    guard !resumed.searched.isEmpty, let gaps = try await gaps(before: resumed.all) else { break }
                    _ = try await source.respond(to: StoreGapsRequest(gaps: gaps, searched: resumed.searched))
                    if resumed.all.isEmpty { break }
                }
            } catch HistoryError.disabled, HistoryError.busy, is HostUnavailable {
                continue
            }
        }
    }

    /// nil if a missing worker is awaited.
    private func gaps(before resumptions: [Resumption]) async throws -> [IPAddress: AgentGaps]? {
        let times = resumptions.map(\.counters.time)
        guard let first = times.min(), let last = times.max() else { return [:] }
        var found: [IPAddress: AgentGaps] = [:]
        var pending = resumptions
        let departures = Dictionary(grouping: await identities().uses.filter(\.hasEnded), by: \.address)
        for length in Self.searchLengths where !pending.isEmpty {
            let window = max(0, first - length)..<last + Self.arrivalJitterMax
            let plan = try await plan(SurveyRequest(agents: .all, interval: window, reading: .usage), isExact: true)
            let search = try await plan.lastCounters(before: pending, in: window)
            if past.upperBound - first < Self.workerWaitMax, !search.unknown.isEmpty, lacksWorker(plan, before: first) {
                return nil
            }
            let namesakes = search.gaps.isEmpty ? [:] : try await plan.namesakes(of: pending, in: window)
            for (agent, more) in search.gaps {
                // While a switch had another address, its traffic was recorded there.
                let absences =
                    departures[agent, default: []].map { $0.left + CounterGap.lengthMin }
                    + namesakes[agent, default: []]
                let gaps = (found[agent]?.gaps ?? []) + more.filter { !absences.contains(where: $0.interval.contains) }
                let unrecorded = Intervals(union: gaps.map(\.interval)).subtracting(plan.held(of: agent))
                found[agent] = AgentGaps(gaps: gaps, unrecorded: unrecorded.clamped(to: window))
            }
            pending = search.unknown.filter { $0.counters.octets.sum() >= Self.longSearchOctetsMin }
        }
        return found
    }

    private func lacksWorker(_ plan: ScanPlan, before time: Int64) -> Bool {
        plan.unrecorded(in: max(0, time - HistorySnapshot.pollingMax)..<time, unreadable: Intervals()).contains { gap in
            gap.reason != nil || gap.shardCount < gap.neededCount && gap.interval.count > Self.startSkewMax
        }
    }
}

private struct GapSearch {
    var gaps: [IPAddress: [CounterGap]] = [:]
    /// No earlier counters were found for these.
    var unknown: [Resumption] = []
}

extension ScanPlan {
    fileprivate func lastCounters(before resumptions: [Resumption], in window: Range<Int64>) async throws -> GapSearch {
        var latest: [LastCounters?] = resumptions.map { _ in nil }
        var search = GapSearch()
        let report = try await scan { _ in
            LastCountersRequest(resumptions: resumptions, window: window)
        } merge: { counters in
            guard counters.count == latest.count else { throw HistoryError.invalidResponse }
            latest = zip(latest, counters).map(LastCounters.later)
        }
        for (last, resumption) in zip(latest, resumptions) {
            if last == nil { search.unknown.append(resumption) }
            guard let last, !last.hasOtherName else { continue }
            guard let gap = CounterGap(from: last.value, to: resumption) else { continue }
            // Unreadable polls may have some of these bytes, and may be repaired.
            guard !report.unreadable.overlaps(gap.interval) else { continue }
            search.gaps[resumption.port.agent, default: []].append(gap)
        }
        return search
    }
}
