// The scans that follow the first one of a flow query: they give the points of the largest flows and of the rest. If
// the first scan had too many keys, the query is repeated for partitions of them.

internal import FlowLanguage

struct FlowCounts {
    /// The steps of each of the largest flows, and then those of the rest.
    private(set) var points: Tallies
    /// The same for the times at which no shard is missing; nil if those are all times.
    private(set) var combinablePoints: Tallies?
    /// The sum of the values by which the remaining flows were ranked.
    private(set) var sumOfRest = FixedSum()
    private(set) var report = ScanReport()

    private let scan: FlowScan
    private let mode: HistoryFlowsQuery.Mode
    private let function: ValueFunction
    private let steps: Steps
    private let count: Int
    private let plan: ScanPlan

    /// With so many cells for each key, no key was discarded, and partitions would hardly be smaller.
    private static let cellsPerKeyMax = 1_024

    init(
        _ scan: FlowScan, mode: HistoryFlowsQuery.Mode, function: ValueFunction, steps: Steps, count: Int,
        _ plan: ScanPlan
    ) {
        self.scan = scan
        self.mode = mode
        self.function = function
        self.steps = steps
        self.count = count
        self.plan = plan
        points = Tallies(function)
    }

    /// Whether a scan can count the rest without a list of its cells.
    private var restHasAll: Bool { function == .rate && (mode.isAdditive || mode == .avg) }
    private var listsRest: Bool { function == .rate && !restHasAll }

    /// - Parameter collection: of the first scan.
    /// - Returns: the flows to which the points belong.
    mutating func rank(_ collection: CellCollection, isExact: Bool, needsOther: Bool) async throws -> FlowRanking {
        let cells = collection.cells
        let first = FlowRanking(cells, mode: mode, count: count)
        let needsAllKeys = isExact || needsOther && function == .rate && !mode.isAdditive
        let hasManyKeys =
            mode.isAdditive || (first.top.count + first.rest.count) * Self.cellsPerKeyMax > cells.index.count
        if cells.isTruncated, needsAllKeys, hasManyKeys,
            let complete = try await rankByPartitions(maySubdivide: isExact)
        {
            return complete
        }
        try await countPoints(of: first, hasAllKeys: !cells.isTruncated)
        return first
    }

    // MARK: Partitions

    /// nil if even the smallest partition has too many keys.
    private mutating func rankByPartitions(maySubdivide: Bool) async throws -> FlowRanking? {
        var pending = KeyPartition.all.parts ?? []
        var candidates = FlowCells(function)
        var rests: [FlowCounts] = []
        while let partition = pending.popLast() {
            let cells = try await cells(of: partition)
            if cells.isTruncated {
                guard maySubdivide, let parts = partition.parts else { return nil }
                pending += parts
                continue
            }
            let ranking = FlowRanking(cells, mode: mode, count: count)
            candidates.merge(cells, keysOf: ranking.top.map(\.cell))
            guard !candidates.isTruncated else { return nil }
            rests.append(try await rest(of: ranking))
        }
        let ranking = FlowRanking(candidates, mode: mode, count: count)
        // A rest that is not listed has the samples of all partitions, and the candidates have only some.
        try await countPoints(of: ranking, hasAllKeys: !restHasAll)
        for rest in rests { add(rest, at: ranking.top.count * steps.count) }
        return ranking
    }

    private mutating func cells(of partition: KeyPartition) async throws -> FlowCells {
        var scan = scan
        scan.partition = partition
        let found = try await CellCollection(scan, function, largest: mode.isAdditive ? count : nil, from: plan.parts)
        report.merge(found.report)
        return found.cells
    }

    /// What the final scan cannot count of a partition's remaining flows.
    private func rest(of ranking: FlowRanking) async throws -> FlowCounts {
        var counts = FlowCounts(scan, mode: mode, function: function, steps: steps, count: count, plan)
        if listsRest {
            try await counts.countPoints(of: ranking.withoutTop, hasAllKeys: true)
        } else if function == .rate {
            counts.sumOfRest = ranking.sumOfRest
        }
        return counts
    }

    private mutating func add(_ rest: FlowCounts, at offset: Int) {
        sumOfRest.add(rest.sumOfRest)
        report.merge(rest.report)
        for step in rest.points.indices {
            points.merge(rest.points, step, into: offset + step)
            if let combinable = rest.combinablePoints { combinablePoints?.merge(combinable, step, into: offset + step) }
        }
    }

    // MARK: Points

    /// - Parameter hasAllKeys: whether the ranking's cells have all samples that are to be counted.
    private mutating func countPoints(of ranking: FlowRanking, hasAllKeys: Bool) async throws {
        if function == .rate { sumOfRest = ranking.sumOfRest }
        let combinable = plan.combinable(in: steps.interval)
        // The usual result of a search for a fault.
        let hasNoSamples: Bool = hasAllKeys && ranking.cells.index.count == 0 && ranking.cells.omitted == nil
        if hasNoSamples {
            points = Tallies(function, count: steps.count)
            if combinable != plan.held { combinablePoints = points }
            return
        }
        let needsScan = steps.count > 1 || !hasAllKeys || mode == .avg
        points = needsScan ? try await recount(ranking, plan) : totals(ranking)
        if combinable != plan.held { combinablePoints = try await recount(ranking, plan.restricted(to: combinable)) }
    }

    /// The totals of the first scan in the form of the second one's result.
    private func totals(_ ranking: FlowRanking) -> Tallies {
        var totals = Tallies(function, count: ranking.top.count + 1)
        for (series, row) in ranking.top.enumerated() { totals.merge(ranking.cells.tallies, row.cell, into: series) }
        guard function == .rate else { return totals }
        for row in ranking.rest { totals.merge(ranking.cells.tallies, row.cell, into: ranking.top.count) }
        if let omitted = ranking.cells.omitted { totals.merge(omitted, 0, into: ranking.top.count) }
        return totals
    }

    private mutating func recount(_ ranking: FlowRanking, _ plan: ScanPlan) async throws
        -> Tallies
    {
        var scan = scan
        var listed = CellIndex()
        let index = ranking.cells.index
        if mode == .avg { scan.grouping = .none }
        let rows = ranking.top + (listsRest ? ranking.rest : [])
        listed.reserve(rows.count)
        for row in rows {
            _ = mode == .avg ? listed.insertKey(row.cell, of: index) : listed.insert(row.cell, of: index)
        }
        let layout = SeriesLayout(steps: steps, cells: listed, count: ranking.top.count, restHasAll: restHasAll)
        let series = try await plan.series(scan, layout, function)
        report.merge(series.report)
        return series.points
    }
}
