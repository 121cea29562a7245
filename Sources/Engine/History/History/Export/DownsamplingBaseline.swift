// The downsampling of each time when an export begins. Expiry and eviction delete the finer layers first, so a page
// that has lost its samples does not look unreadable, only downsampled. Its report cannot prove a change: a page that
// has no datagram of a quiet agent states the downsampling of the busiest one.

internal import QueryScope

package struct DownsamplingBaseline: Sendable {
    private let needsPayload: Bool
    /// The times at each downsampling, of any source.
    private var tiers: [Int: Intervals] = [:]

    init(of plan: ScanPlan, needsPayload: Bool) async throws {
        self.needsPayload = needsPayload
        for part in plan.parts { tiers.merge(try await currentTiers(of: part.source)) { $0.union($1) } }
    }

    /// The selected times of which the source has deleted samples since.
    func timesDownsampledSince(on source: PlannedSource, in selection: Selection) async throws -> Intervals {
        var changed = Intervals()
        for (oneIn, times) in try await currentTiers(of: source) where oneIn > 1 {
            let selected = times.intersection(selection.allTimes)
            changed.formUnion(tiers.reduce(selected) { $1.key >= oneIn ? $0.subtracting($1.value) : $0 })
        }
        return changed
    }

    private func currentTiers(of source: PlannedSource) async throws -> [Int: Intervals] {
        guard let status = try await source.respond(to: SurveyRequest.status).status else { return [:] }
        return needsPayload ? status.payloadTiersWithAbsent : status.tiers
    }
}

extension HistoryCoordinator {
    /// Must precede the total of an export, so that no change after the total is missed.
    package func downsamplingBaseline(for query: HistoryFlowsQuery) async throws -> DownsamplingBaseline {
        let needsPayload = query.readsPayload ?? false
        let survey = SurveyRequest(
            agents: .all, interval: query.interval, reading: .datagrams, needsPayload: needsPayload)
        return try await DownsamplingBaseline(of: plan(survey, isExact: true), needsPayload: needsPayload)
    }
}
