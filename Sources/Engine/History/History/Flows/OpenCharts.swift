// The charts that clients are refreshing. A refresh takes the ranking and the older points from an earlier query, and
// scans only the newest steps. After a minute all is counted again, which picks up late datagrams and new counting
// rules, labels and hosts.
//
// An exact sliding table would not be cheaper: among flows of a similar size the ranking changes with every step, and
// a flow that enters it needs a scan of the entire range for its points.

internal import AgentRecords
internal import FlowLanguage
internal import QueryScope
internal import Synchronization

package final class OpenCharts: Sendable {
    /// All that the counts depend on, apart from the interval and what has been recorded.
    struct Key: Hashable {
        let definition: FlowDefinition
        let definitionsVersion: UInt64
        let agents: AgentSelector
        let source: SourceName?
        let mode: HistoryFlowsQuery.Mode
        let count: Int
        let step: Int64
        /// False with `labels=current`.
        let usesDatedFacts: Bool
        let usesCurrentPorts: Bool
    }

    private struct State {
        var charts: [Key: (chart: OpenChart, expiry: Duration)] = [:]
        /// As of the last call of `removeExpired`.
        var now: Duration = .zero
    }

    private let state = Mutex(State())

    package static let lifetimeSeconds = 60
    /// The console's largest chart has 100 flows of 120 points. Together they take at most about 30 MB.
    private static let countMax = 32, pointsMax = 12_500

    subscript(key: Key) -> OpenChart? { state.withLock { $0.charts[key]?.chart } }

    func retain(_ chart: OpenChart, as key: Key) {
        guard chart.pointCount <= Self.pointsMax else { return }
        state.withLock { state in
            guard state.charts.count < Self.countMax || state.charts[key] != nil else { return }
            state.charts[key] = (chart, state.now + .seconds(Self.lifetimeSeconds))
        }
    }

    /// - Parameter now: by a monotonic clock, because the time of the data stands still at the end of a replay.
    package func removeExpired(at now: Duration) {
        state.withLock { state in
            state.now = now
            state.charts = state.charts.filter { $0.value.expiry > now }
        }
    }
}

extension OpenCharts.Key {
    /// nil unless the query may be refreshed. Only sums have a rest that needs no list of its flows.
    init?(_ query: HistoryFlowsQuery, _ function: ValueFunction, _ context: QueryContext) {
        guard let version = query.refreshableWithDefinitions, let step = query.step else { return nil }
        guard function == .rate, query.mode == .sum || query.mode == .dedup else { return nil }
        guard !query.isExact, query.handle == nil else { return nil }
        self.init(
            definition: query.definition, definitionsVersion: version, agents: query.agents, source: query.source,
            mode: query.mode, count: query.count, step: step, usesDatedFacts: context.facts != nil,
            usesCurrentPorts: query.usesCurrentPorts)
    }
}

struct OpenChart: Sendable {
    /// With the cells of the listed flows only.
    private let counted: FlowPoints
    private let steps: Steps
    private let count: Int
    let level: Int
    private let held: Intervals
    /// The end of the last step that is reused.
    private let settledUntil: Int64

    /// Datagrams may be on their way to a worker for so long. Unit: nanoseconds.
    private static let settlingTime = 10 * second

    /// nil if the query is cheap to repeat, or has not read all shards.
    init?(_ all: FlowPoints, of query: HistoryFlowsQuery, _ steps: Steps, _ plan: ScanPlan) {
        guard !plan.isSmall, plan.readsOnlyCompleteSamples else { return nil }
        let settledCount = Int((Int64(steps.interval.count) - Self.settlingTime) / steps.length)
        guard settledCount > 0 else { return nil }
        var listed = FlowCells(.rate)
        listed.merge(all.ranking.cells, keysOf: all.ranking.top.map(\.cell))
        listed.isTruncated = all.ranking.cells.isTruncated
        let ranking = FlowRanking(listed, mode: query.mode, count: query.count)
        counted = FlowPoints(ranking: ranking, points: all.points, report: all.report, margins: all.margins)
        self.steps = steps
        count = query.count
        level = plan.level
        held = plan.held
        settledUntil = steps[settledCount - 1].upperBound
    }

    fileprivate var pointCount: Int { counted.points.count }

    /// nil if all has to be counted again.
    /// - Parameter plan: reads ``level``.
    func refreshed(to later: Steps, _ scan: FlowScan, _ plan: ScanPlan) async throws -> FlowPoints? {
        guard isContinued(by: later), plan.readsOnlyCompleteSamples else { return nil }
        let reused = later.interval.lowerBound..<settledUntil
        guard plan.held.clamped(to: reused) == held.clamped(to: reused) else { return nil }

        let recent = plan.restricted(to: Intervals(settledUntil..<later.interval.upperBound))
        var listed = CellIndex()
        for row in counted.ranking.top { _ = listed.insert(row.cell, of: counted.ranking.cells.index) }
        let layout = SeriesLayout(steps: later, cells: listed, count: listed.count, restHasAll: true)
        var (points, report) = try await recent.series(scan, layout, .rate)
        addSettledPoints(to: &points, layout)

        let largest = try await CellCollection(scan, .rate, largest: listed.count + 1, from: recent.parts)
        report.merge(largest.report)
        report.merge(counted.report)
        guard report.unreadable.isEmpty, !hasNewFlow(largest.cells, beside: points, layout) else { return nil }
        let total = points.indices.reduce(into: FixedSum()) { $0.add(points[$1].sum) }
        return FlowPoints(
            ranking: counted.ranking, points: points, report: report, margins: counted.margins.around(total))
    }

    private func isContinued(by later: Steps) -> Bool {
        let advances = 0...Int64(OpenCharts.lifetimeSeconds) * second
        let shift = later.interval.lowerBound - steps.interval.lowerBound
        guard later.length == steps.length, shift.isMultiple(of: steps.length) else { return false }
        guard advances.contains(shift), later.interval.lowerBound < settledUntil else { return false }
        return advances.contains(later.interval.upperBound - steps.interval.upperBound)
    }

    private func addSettledPoints(to points: inout Tallies, _ layout: SeriesLayout) {
        let first = steps.index(of: layout.steps.interval.lowerBound)
        for series in 0...layout.count {
            for step in first...steps.index(of: settledUntil - 1) {
                let target = series * layout.steps.count + step - first
                points.merge(counted.points, series * steps.count + step, into: target)
            }
        }
    }

    /// Whether a flow belongs in the list by its newest steps alone, as an attack does.
    private func hasNewFlow(_ recent: FlowCells, beside points: Tallies, _ layout: SeriesLayout) -> Bool {
        let totals = (0..<layout.count).map { series in
            (0..<layout.steps.count).reduce(0) { $0 + points.value(series * layout.steps.count + $1) }
        }
        let smallest = layout.count < count ? 0 : totals.min() ?? .infinity
        return recent.tallies.indices.contains { cell in
            guard recent.index.origin(cell).kind == .anywhere, recent.tallies.value(cell) > smallest else {
                return false
            }
            return layout.cells.numberOfKey(cell, of: recent.index) == nil
        }
    }
}

extension ScanPlan {
    fileprivate var readsOnlyCompleteSamples: Bool {
        let hasAllShards = unheld.allSatisfy { $0.intersection(held).isEmpty }
        return hasAllShards && excluded.isEmpty && !FlowSources(self).hasSummaries
    }
}
