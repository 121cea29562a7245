// The two scans of a flow query in one process. The first finds the largest flows. The second counts those again step
// by step, which needs little memory however many keys there are.

internal import AgentRecords
internal import Bytes
internal import FlowLanguage
internal import Labels
internal import PacketCounting
internal import QueryScope
internal import SFlow
internal import Wire
internal import Workloads

/// What both scans count.
struct FlowScan: Sendable {
    /// What distinguishes cells with the same key.
    enum Grouping: UInt8, Sendable, WireCodable { case none, direction, agent, source }

    enum KeptCell: UInt8, Sendable, WireCodable { case largest, smallest }

    private(set) var definition: FlowDefinition
    var grouping: Grouping
    /// Restricts the query to the edge ports, or to the core ports.
    let isEdge: Bool, isCore: Bool
    let source: SourceName?
    /// Whether variances are those of packet sampling alone, as in the live tables.
    var ignoresDownsampling = false
    /// For the mode `dedup`. Instead of `grouping`, each key then has one cell for the samples that count, and further
    /// ones for those that are uncertain.
    var schedule: CountingSchedule?
    /// For the mode `direction`; see `CountingSchedule.withinSwitches`.
    var switchRules: CountingSchedule?
    /// nil for all keys.
    var partition: KeyPartition?
    /// Set if the query uses only one cell of each key. History sources may then discard the others.
    var keptCell: KeptCell?
    var usesCurrentPorts = false
    /// Whether the ``ColumnCache`` is used. It does not change the result.
    var reusesColumns = false
    var rateCorrections: [RateCorrection] = []

    /// The first scan, for several queries at once.
    static func totals(of scans: [FlowScan], _ selection: Selection, _ context: ScanContext) throws -> [ScanTotals] {
        let definitions = try scans.map { try $0.compiled(for: context) }
        // The best cell of a key shows only with all samples of an agent, so those scans are divided by agent.
        let isByAgent = scans[0].keptCell != nil
        let canBeDivided = scans.allSatisfy { ($0.keptCell != nil) == isByAgent }
        let threads = canBeDivided ? context.threads(for: selection) : SerialWork()
        let count = threads.threadCount
        var parts = threads.map(count: count) { index in
            let times = isByAgent ? selection : selection.slice(index, of: count)
            let agents = isByAgent ? AgentPartition.all(count: count)[index] : .all
            let flows = zip(scans, definitions).enumerated().map { position, flow in
                let (scan, compiled) = flow
                // The shared scans together get the memory of one scan.
                let countMax = context.cellCountMax / (position == 0 ? 1 : scans.count - 1)
                let counter = FlowCounter(scan, compiled, times, agents: agents, countMax: countMax, series: nil)
                return CountedFlow(scan: scan, compiled: compiled, counter: counter)
            }
            return (report: flows.count(times, context), tables: flows.map(\.counter.cells))
        }
        var (report, tables) = parts.removeFirst()
        while let part = parts.popLast(), !context.isCancelled() {
            report.merge(part.report)
            for (index, table) in tables.enumerated() {
                table.merge(part.tables[index], passes: scans[index].keptCell.map { AgentPasses($0, selection) })
            }
        }
        return tables.map { ScanTotals(report: report, cells: $0) }
    }

    func compiled(for context: ScanContext) throws -> CompiledFlow {
        let flow = try compiled(in: context.environment)
        guard context.hasLoadedWorkloads || !flow.usesWorkloads else { throw HistoryError.workloadsNotLoaded }
        guard context.labels != nil || !flow.usesLabels else { throw HistoryError.labelsNotLoaded }
        return flow
    }

    func compiled(in environment: FlowEnvironment) throws(QueryError) -> CompiledFlow {
        do { return try CompiledFlow(definition, environment: environment) } catch {
            throw QueryError(error.description)
        }
    }
}

extension ScanContext {
    /// The limit on the cells of one scan.
    var cellCountMax: Int { min(max(ownStore.bytesMax / 2048, 1 << 14), FlowCells.countMax) }
}

/// Which series each cell is added to.
struct SeriesLayout: Sendable {
    let steps: Steps
    /// The first `count` cells have a series each. The others are added to one more series.
    let cells: CellIndex, count: Int
    /// Whether that last series also has all cells that are not listed.
    let restHasAll: Bool

    /// The layout without the cells of the last series whose agents are read by other history sources.
    fileprivate func limited(to selection: Selection) -> SeriesLayout {
        var isRead = selection.times.map { !$0.isEmpty }
        for shard in selection.sharedShards + selection.shardsOfMovedSwitches { isRead[shard] = true }
        guard cells.count > count, isRead.contains(false) else { return self }
        var own = CellIndex()
        for number in 0..<cells.count {
            let origin = cells.origin(number)
            let isForeign = origin.kind == .numbered && !isRead[selection.shard(of: origin.agent)]
            if number < count || !isForeign { _ = own.insert(number, of: cells) }
        }
        return SeriesLayout(steps: steps, cells: own, count: count, restHasAll: restHasAll)
    }
}

struct FlowSeriesRequest: HistoryRequest {
    let selection: Selection
    let scan: FlowScan
    let layout: SeriesLayout

    static let number: UInt8 = 2

    /// - Returns: the steps of the first series, then those of the second, and so on.
    func respond(_ context: ScanContext) throws -> Scanned<Tallies> {
        let compiled = try scan.compiled(for: context)
        let selection = selection.clamped(to: layout.steps.interval)
        let threads = context.threads(for: selection)
        var parts = threads.map(count: threads.threadCount) { index in
            let slice = selection.slice(index, of: threads.threadCount)
            let counter = FlowCounter(scan, compiled, slice, countMax: context.cellCountMax, series: layout)
            let report = [CountedFlow(scan: scan, compiled: compiled, counter: counter)].count(slice, context)
            return (report: report, points: counter.series?.points ?? Tallies(compiled.valueFunction))
        }
        var (report, points) = parts.removeFirst()
        for part in parts {
            report.merge(part.report)
            points.merge(part.points)
        }
        return Scanned(report: report, result: points)
    }
}

extension ScanPlan {
    /// Runs the second scan on all history sources.
    func series(_ flows: FlowScan, _ layout: SeriesLayout, _ function: ValueFunction) async throws
        -> (points: Tallies, report: ScanReport)
    {
        var points = Tallies(function, count: (layout.count + 1) * layout.steps.count)
        let report = try await scan {
            FlowSeriesRequest(selection: $0, scan: flows, layout: layout.limited(to: $0))
        } merge: { part in
            guard part.function == function, part.count == points.count else {
                throw HistoryError.invalidResponse
            }
            points.merge(part)
        }
        return (points, report)
    }
}

// MARK: Messages

extension FlowScan: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(definition.keys)
        writer.write(definition.value)
        writer.write(definition.filter)
        writer.write(definition.dropped)
        writer.write(definition.fs)
        writer.write(definition.traits.map(EncodedTraits.init))
        writer.write(definition.customFields.ordered())
        writer.write(grouping)
        writer.write(isEdge)
        writer.write(isCore)
        writer.write(source)
        writer.write(ignoresDownsampling)
        writer.write(schedule)
        writer.write(switchRules)
        writer.write(partition)
        writer.write(keptCell)
        writer.write(usesCurrentPorts)
        writer.write(reusesColumns)
        writer.write(rateCorrections)
    }

    init(from reader: inout WireReader) throws(WireError) {
        var definition = FlowDefinition(
            keys: try reader.value(), value: try reader.value(), filter: try reader.value(),
            dropped: try reader.value(), fs: try reader.value())
        definition.traits = try reader.value(EncodedTraits?.self)?.traits
        definition.customFields = Set(try reader.value([String].self))
        self.init(
            definition: definition, grouping: try reader.value(), isEdge: try reader.value(),
            isCore: try reader.value(), source: try reader.value(), ignoresDownsampling: try reader.value())
        schedule = try reader.value(CountingSchedule?.self)
        switchRules = try reader.value(CountingSchedule?.self)
        partition = try reader.value(KeyPartition?.self)
        keptCell = try reader.value(KeptCell?.self)
        usesCurrentPorts = try reader.value()
        reusesColumns = try reader.value()
        rateCorrections = try reader.value()
    }
}

private struct EncodedTraits {
    let traits: TrafficTraits
}

extension EncodedTraits: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(traits.switchEndpoints)
        writer.write(traits.knowsSwitchEndpoints)
        writer.write(Dictionary(uniqueKeysWithValues: traits.servicePorts.map { (UInt32($0), $1) }))
    }

    init(from reader: inout WireReader) throws(WireError) {
        var traits = TrafficTraits()
        traits.switchEndpoints = try reader.value()
        traits.knowsSwitchEndpoints = try reader.value()
        for (number, timeline) in try reader.value([UInt32: Dated<Bool>].self) {
            guard let port = UInt16(exactly: number) else { throw reader.fault(.badValue) }
            traits.servicePorts[port] = timeline
        }
        self.traits = traits
    }
}

extension FlowSeriesRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(selection)
        writer.write(scan)
        writer.write(layout.steps)
        writer.write(layout.cells)
        writer.write(layout.count)
        writer.write(layout.restHasAll)
    }

    init(from reader: inout WireReader) throws(WireError) {
        (selection, scan) = (try reader.value(), try reader.value())
        let steps: Steps = try reader.value()
        layout = SeriesLayout(
            steps: steps, cells: try reader.value(), count: try reader.integer(in: 0...Steps.pointsMax / steps.count),
            restHasAll: try reader.value())
    }
}
