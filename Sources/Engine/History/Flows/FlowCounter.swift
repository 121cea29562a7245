// Adds the samples that match a definition to their cells or series.

internal import Bytes
internal import FlowLanguage
internal import NetworkModel
internal import Queries
internal import SFlow
internal import ShardEngine

final class FlowCounter: HitConsumer {
    /// Whether the cell of a sample depends on more than its key.
    let readsSource: Bool
    let readsPackets: Bool
    private let scan: FlowScan
    private let portClasses: [PortClass]
    private let series: SeriesLayout?
    private let stepCount: Int
    private(set) var cells: FlowCells
    private(set) var points: Tallies
    private var datagram = CountedDatagram()
    private var agent: ScannedAgent?
    private var roles: [SourceName: PortRoles.Directions] = [:]
    /// The counting rules of the current datagram, and those of its agent among them.
    private var period = CountingPeriod(0..<0, .countingAll)
    private var exceptions = CountingRules.Exceptions()
    private var origin = CellOrigin()
    private var step = 0
    /// Set while the hits are rows of a summary.
    var summary: SummaryTerm?
    /// By series: the rows that await ``spreadRows(over:)``.
    private lazy var rowSums = Tallies(.rate, count: (series?.count ?? 0) + 1)

    init(_ scan: FlowScan, _ selection: Selection, cells: FlowCells, series: SeriesLayout?) {
        self.scan = scan
        self.cells = cells
        self.series = series
        portClasses = [selection.agents.portClass, scan.isEdge ? .edge : nil, scan.isCore ? .core : nil].compactMap(
            \.self)
        readsSource =
            scan.grouping != .none || scan.source != nil || !portClasses.isEmpty || !selection.agents.selectsAllSources
        readsPackets = scan.schedule != nil
        if readsPackets { self.cells.margins = CountingMargins() }
        stepCount = series?.steps.count ?? 0
        points = Tallies(cells.tallies.function, count: ((series?.count ?? 0) + 1) * stepCount)
    }

    /// Changes whenever the results of ``cell(of:source:named:isIngress:)`` become invalid.
    var generation: Int { cells.generation }

    func begin(_ scanned: ScannedDatagram) {
        let entry = scanned.entry
        begin(arrival: entry.arrival, weight: scanned.weight)
        if readsPackets, !period.interval.contains(entry.arrival), let schedule = scan.schedule {
            period = schedule.period(at: entry.arrival)
            agent = nil
        }
        guard readsSource, agent !== scanned.agent else { return }
        if readsPackets { exceptions = period.rules.exceptions(of: entry.agent) }
        agent = scanned.agent
        if scan.grouping != .none, scan.grouping != .direction {
            origin = CellOrigin(agent: entry.agent, kind: .numbered)
        }
        if scan.grouping == .role { roles = scan.roles.byAgent[entry.agent] ?? [:] }
    }

    /// Sufficient unless `readsSource`.
    @inline(__always)
    func begin(arrival: Int64, weight: Int) {
        datagram = CountedDatagram(number: datagram.number + 1, arrival: arrival, weight: weight)
        datagram.clusterFactor = scan.ignoresDownsampling ? 0 : Double(weight) * Double(weight - 1)
        if stepCount > 0 { step = series?.steps.index(of: arrival) ?? 0 }
    }

    /// Adds samples of the current datagram to a rate.
    /// - Parameter sample: returns a negative cell for one that is not counted.
    @inline(always)
    func addRates(_ samples: Range<Int>, _ sample: (Int) -> RateTerm) {
        guard stepCount > 0 else { return cells.addRates(samples, of: datagram, sample) }
        let (stepCount, step) = (stepCount, step)
        points.addRates(samples, of: datagram) { index in
            var term = sample(index)
            term.cell = term.cell &* stepCount &+ step
            return term
        }
    }

    func consume(_ hit: SampleHit, key: RawSpan, label: Int) {
        guard !readsPackets else { return countOnce(hit, key: key) }
        add(
            hit.operand, scale: hit.scale,
            to: cell(of: key, source: hit.source, named: hit.sourceName, isIngress: hit.isIngress))
    }

    private func countOnce(_ hit: SampleHit, key: RawSpan) {
        guard selects(hit.source, named: hit.sourceName), !hit.operand.number.isNaN else { return }
        let inlet = Inlet(source: hit.source, isIngress: hit.isIngress, input: hit.input)
        // A custom flow is reported once.
        let verdict = hit.sourceName == nil ? period.rules.verdict(for: hit.packet, at: inlet, exceptions) : .first
        let isRate = cells.tallies.function == .rate
        var operand = hit.operand
        if isRate, exceptions.isSampledTwice(at: inlet, output: hit.output) { operand.number /= 2 }
        add(operand, scale: hit.scale, to: verdict.isCounted ? cell(of: key, CellOrigin()) : nil)
        guard stepCount == 0 else { return }
        let value = isRate ? min(abs(operand.number), FixedSum.termMax) : 1
        cells.margins?.add(value * Double(hit.scale), times: datagram.weight, verdict)
        guard isRate, verdict.uncertainty > 0 else { return }
        var uncertain = hit.operand
        uncertain.number = value * verdict.uncertainty
        add(
            uncertain, scale: hit.scale,
            to: cell(of: key, CellOrigin(kind: verdict.isCounted ? .maybeRepeated : .maybeNew)))
    }

    private func selects(_ source: DataSource, named name: String?) -> Bool {
        for portClass in portClasses where agent?.portClass(source) != portClass { return false }
        guard agent?.admits(source) != false else { return false }
        return scan.source.map { $0 == name.map(SourceName.named) ?? .numbered(source) } ?? true
    }

    @inline(__always)
    func add(_ operand: FlowOperand, scale: UInt32, to cell: Int?) {
        datagram.samples += 1
        guard let cell else { return }
        if let summary {
            addRow(operand.number * Double(scale), summary, to: cell)
        } else if stepCount == 0 {
            cells.add(operand, scale: scale, of: datagram, to: cell)
        } else {
            points.add(operand, scale: scale, of: datagram, to: cell * stepCount + step)
        }
    }

    @inline(never)
    private func addRow(_ value: Double, _ term: SummaryTerm, to cell: Int) {
        guard !value.isNaN else { return }
        let row = Tally(value, term, arrival: datagram.arrival)
        if stepCount == 0 { cells.add(row, to: cell) } else { rowSums.add(row, to: cell) }
    }

    /// Divides the rows since the last call among the steps that have these times.
    func spreadRows(over times: Intervals) {
        guard let shares = series?.steps.shares(of: times) else { return }
        for (series, sum) in rowSums.items.enumerated() where sum.samples > 0 {
            for (step, share) in shares { points.add(sum.part(share), to: series * stepCount + step) }
        }
        rowSums = Tallies(.rate, count: rowSums.items.count)
    }

    /// Finds the cells of several keys at once, which is faster. Does nothing if a cell depends on more than its key.
    /// - Parameter found: called with the index of a key, and its cell.
    @inline(__always)
    func findCells(_ ranges: [Range<Int>], of keys: RawSpan, found: (Int, Int?) -> Void) {
        guard !readsSource else { return }
        if cells.index.count > 1024 { cells.index.prefetch(ranges, of: keys, origin) }
        // Cells that have no samples yet would be the first to be dropped.
        for index in ranges.indices where !cells.isFull {
            found(index, cell(of: keys.extracting(ranges[index]), origin))
        }
    }

    @inline(__always)
    func prefetch(cell: Int) { cells.tallies.items.prefetch(element: cell) }

    /// Retains the table once, not for each cell.
    @inline(never)
    func prefetchCells(of terms: BufferView<RateTerm>) {
        let items = cells.tallies.items
        for index in terms.indices { items.prefetch(element: terms[index].cell) }
    }

    /// The cell or series of a sample of the current agent; nil if it is not counted.
    /// - Parameter name: the data source of a custom flow.
    func cell(of key: RawSpan, source: DataSource, named name: String?, isIngress: Bool) -> Int? {
        guard readsSource else { return cell(of: key, origin) }
        guard selects(source, named: name) else { return nil }
        var origin = origin
        switch scan.grouping {
        case .none, .agent: break
        case .direction: origin.kind = isIngress ? .ingress : .egress
        case .role:
            let port = name == nil ? roles[.numbered(source)] : nil
            switch (isIngress ? port?.ingress : port?.egress) ?? scan.roles.unlisted {
            case .edge: return cell(of: key, CellOrigin())
            case .transit: return nil
            case .unknown: break
            }
            fallthrough
        case .source:
            if let name { return cell(of: key, named: name) }
            origin.source = UInt64(source.classNumber) << 32 | UInt64(source.index)
        }
        return cell(of: key, origin)
    }

    private func cell(of key: RawSpan, named name: String) -> Int? {
        // Any bytes are valid values, and the buffer is only read during the call.
        let bytes = unsafe Array(name.utf8) + key.withUnsafeBytes { unsafe Array($0) }
        return cell(
            of: unsafe bytes.span.bytes, CellOrigin(agent: origin.agent, kind: .named, source: UInt64(name.utf8.count)))
    }

    private func cell(of key: RawSpan, _ origin: CellOrigin) -> Int? {
        if scan.partition?.contains(key.extracting(droppingFirst: origin.nameBytes)) == false { return nil }
        guard stepCount > 0, let count = series?.count else { return cells.insert(key, origin) }
        let listed = series?.cells.number(of: key, origin)
        // By role, the rest is the traffic at edge ports whose flows are not listed.
        if scan.grouping == .role, listed.map({ $0 >= count }) ?? (origin.kind != .anywhere) { return nil }
        return listed.map { min($0, count) } ?? (series?.restHasAll == true ? count : nil)
    }
}
