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
    private let selectsAllSources: Bool
    private let series: SeriesLayout?
    private let stepCount: Int
    private(set) var cells: FlowCells
    private(set) var points: Tallies
    /// For the totals of a rate whose cells depend on more than their keys.
    private let deferred: DeferredCells?
    /// Without `deferred`, it is abandoned when it is full.
    private var log: RateLog?
    private var datagram = CountedDatagram()
    private var agent: ScannedAgent?
    private var roles: [SourceName: PortRoles.Directions] = [:]
    /// The counting rules of the current datagram, and those of its agent among them.
    private var period = CountingPeriod(0..<0, .countingAll)
    private var exceptions = CountingRules.Exceptions()
    private var excessLoss = 0.0
    private var lastVerdict: (packet: PacketIdentity, inlet: Inlet, verdict: CountingVerdict)?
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
        selectsAllSources = scan.source == nil && portClasses.isEmpty && selection.agents.selectsAllSources
        readsSource = scan.grouping != .none || !selectsAllSources
        readsPackets = scan.schedule != nil
        if readsPackets { self.cells.margins = CountingMargins() }
        stepCount = series?.steps.count ?? 0
        points = Tallies(cells.tallies.function, count: ((series?.count ?? 0) + 1) * stepCount)
        let sumsRate = series == nil && cells.tallies.function == .rate
        if sumsRate, scan.grouping != .none {
            deferred = DeferredCells(countMax: cells.countMax, ignoresDownsampling: scan.ignoresDownsampling)
            log = deferred?.log
        } else {
            deferred = nil
            if sumsRate, scan.retainsLog { log = RateLog(cellCountMax: cells.countMax) }
        }
    }

    /// Ends the first scan.
    func finish(_ selection: Selection, _ report: ScanReport) -> ScanTotals {
        deferred?.finish(&cells, keeping: scan.keptCell, selection)
        let isLogValid = !cells.isTruncated && deferred?.isLogComplete != false
        return ScanTotals(report: report, cells: cells, log: scan.retainsLog && isLogValid ? log : nil)
    }

    var usesCurrentPorts: Bool { scan.usesCurrentPorts }

    /// Whether ``findCells(_:of:found:)`` gives the numbers of keys, for ``consume(_:key:number:)``.
    var numbersKeys: Bool { deferred != nil }

    /// Changes whenever the results of ``cell(of:source:isIngress:)`` become invalid.
    var generation: Int { deferred?.generation ?? cells.generation }

    func begin(_ scanned: ScannedDatagram) {
        let entry = scanned.entry
        begin(arrival: entry.arrival, weight: scanned.weight)
        if readsPackets, !period.interval.contains(entry.arrival), let schedule = scan.schedule {
            period = schedule.period(at: entry.arrival)
            agent = nil
        }
        guard readsSource, agent !== scanned.agent else { return }
        if readsPackets {
            exceptions = period.rules.exceptions(of: scanned.agent.currentAddress)
            excessLoss = scan.schedule?.excessLoss[entry.agent] ?? 0
        }
        lastVerdict = nil
        agent = scanned.agent
        if scan.grouping != .none, scan.grouping != .direction {
            origin = CellOrigin(agent: usesCurrentPorts ? scanned.agent.currentAddress : entry.agent, kind: .numbered)
        }
        if scan.grouping == .role { roles = scan.roles.byAgent[entry.agent] ?? [:] }
    }

    /// Sufficient unless `readsSource`.
    @inline(__always)
    func begin(arrival: Int64, weight: Int) {
        datagram = CountedDatagram(number: datagram.number + 1, arrival: arrival, weight: weight)
        if !scan.ignoresDownsampling { datagram.accountForDownsampling() }
        if stepCount > 0 { step = series?.steps.index(of: arrival) ?? 0 }
    }

    /// Adds samples of the current datagram to a rate.
    /// - Parameter sample: returns a negative cell for one that is not counted.
    @inline(always)
    func addRates(_ samples: Range<Int>, _ sample: (Int) -> RateTerm) {
        if log?.isFull == true { log = nil }
        if let log {
            for index in samples {
                let term = sample(index)
                guard term.cell >= 0, !term.value.isNaN else { continue }
                log.append(term.value, scale: UInt32(term.scale), nil, of: datagram, to: term.cell)
            }
        }
        guard stepCount > 0 else { return cells.addRates(samples, of: datagram, sample) }
        let (stepCount, step) = (stepCount, step)
        points.addRates(samples, of: datagram) { index in
            var term = sample(index)
            term.cell = term.cell &* stepCount &+ step
            return term
        }
    }

    func consume(_ hit: SampleHit, key: RawSpan, label: Int) { consume(hit, key: key, number: nil) }

    /// - Parameter number: of the key, if it is known; see ``numbersKeys``.
    func consume(_ hit: SampleHit, key: RawSpan, number: Int?) {
        var number = number
        guard !readsPackets else { return countOnce(hit, key: key, number: &number) }
        let origin = origin(of: hit.source, named: hit.sourceName, isIngress: hit.isIngress)
        guard origin?.kind == .named, let name = hit.sourceName else {
            return add(hit.operand, scale: hit.scale, to: key, &number, at: origin)
        }
        // Any bytes are valid values, and the buffer is only read during the call.
        let bytes = unsafe Array(name.utf8) + key.withUnsafeBytes { unsafe Array($0) }
        number = nil
        add(hit.operand, scale: hit.scale, to: unsafe bytes.span.bytes, &number, at: origin)
    }

    private func countOnce(_ hit: SampleHit, key: RawSpan, number: inout Int?) {
        guard selectsAllSources || selects(hit.source, named: hit.sourceName), !hit.operand.number.isNaN else { return }
        let inlet = Inlet(source: hit.source, isIngress: hit.isIngress, input: hit.input)
        // A custom flow is reported once.
        let verdict = hit.sourceName == nil ? verdict(for: hit.packet, at: inlet) : .first
        let isRate = cells.tallies.function == .rate
        var operand = hit.operand
        if isRate, exceptions.isSampledTwice(at: inlet, output: hit.output) { operand.number /= 2 }
        add(operand, scale: hit.scale, to: key, &number, at: verdict.isCounted ? CellOrigin() : nil)
        guard stepCount == 0 else { return }
        let value = isRate ? min(abs(operand.number), FixedSum.termMax) : 1
        cells.margins?.add(value * Double(hit.scale), times: datagram.weight, verdict)
        guard isRate else { return }
        if verdict.uncertainty > 0 {
            operand.number = value * verdict.uncertainty
            let origin = CellOrigin(kind: verdict.isCounted ? .maybeRepeated : .maybeNew)
            add(operand, scale: hit.scale, to: key, &number, at: origin)
        }
        guard excessLoss > 0, verdict.isCounted else { return }
        operand.number = min(value * excessLoss, FixedSum.termMax)
        add(operand, scale: hit.scale, to: key, &number, at: CellOrigin(kind: .maybeNew))
        // The coordinator allows for the loss of all traffic, but a filter may select mostly this agent's.
        if scan.definition.filter != nil {
            cells.margins?.add(missing: operand.number * Double(hit.scale), times: datagram.weight)
        }
    }

    /// Summaries have the rows of a source next to each other.
    private func verdict(for packet: PacketIdentity, at inlet: Inlet) -> CountingVerdict {
        if let last = lastVerdict, last.inlet == inlet, last.packet.hasSameRule(as: packet) { return last.verdict }
        let verdict = period.rules.verdict(for: packet, at: inlet, exceptions)
        lastVerdict = (packet, inlet, verdict)
        return verdict
    }

    /// - Parameter origin: nil if the sample is not counted.
    private func add(
        _ operand: FlowOperand, scale: UInt32, to key: RawSpan, _ number: inout Int?, at origin: CellOrigin?
    ) {
        guard let origin else { return add(operand, scale: scale, to: nil) }
        guard let deferred else { return add(operand, scale: scale, to: cell(of: key, origin)) }
        if number == nil, isInPartition(key, origin) { number = deferred.number(of: key, &cells) }
        guard let number, !operand.number.isNaN else { return }
        deferred.beginTerm(at: origin, &cells)
        deferred.log.append(operand.number, scale: scale, summary, of: datagram, to: number)
    }

    private func selects(_ source: DataSource, named name: String?) -> Bool {
        for portClass in portClasses where agent?.portClass(source) != portClass { return false }
        guard agent?.admits(source) != false else { return false }
        return scan.source.map { $0 == name.map(SourceName.named) ?? .numbered(source) } ?? true
    }

    @inline(__always)
    func add(_ operand: FlowOperand, scale: UInt32, to cell: Int?) {
        datagram.samples += 1
        guard let cell, !operand.number.isNaN else { return }
        if log?.isFull == true { log = nil }
        log?.append(operand.number, scale: scale, summary, of: datagram, to: cell)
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
        log?.spreadRows(over: times)
        guard let shares = series?.steps.shares(of: times) else { return }
        for (series, sum) in rowSums.items.enumerated() where sum.samples > 0 {
            for (step, share) in shares { points.add(sum.part(share), to: series * stepCount + step) }
        }
        rowSums = Tallies(.rate, count: rowSums.items.count)
    }

    /// Replaces the second scan.
    /// - Parameter index: of the first scan's cells.
    func count(_ log: RateLog, of index: CellIndex) {
        let seriesOfCell = (0..<index.count).map { number in
            Int32(index.withBytes(number) { cell(of: $0, index.origin(number)) } ?? -1)
        }
        let terms = log.terms
        @inline(always) func series(at position: Int) -> Int {
            terms[position].cell < 0 ? -1 : Int(seriesOfCell[Int(terms[position].cell)])
        }
        var spreads = log.spreads[...]
        for number in log.runs.indices {
            let run = log.runs[number]
            let positions = log.positions(ofRun: number)
            guard positions.lowerBound < log.rowCount else {
                begin(arrival: run.arrival, weight: run.weight)
                addRates(positions) {
                    RateTerm(cell: series(at: $0), value: terms[$0].value, scale: Double(terms[$0].scale))
                }
                continue
            }
            for position in positions {
                if series(at: position) >= 0 { rowSums.add(log.row(at: position, of: run), to: series(at: position)) }
                if spreads.first?.end == position + 1 { spreadRows(over: spreads.removeFirst().times) }
            }
        }
    }

    /// Finds the cells of several keys at once, which is faster. Does nothing if a cell depends on more than its key,
    /// unless ``numbersKeys``.
    /// - Parameter found: called with the index of a key, and its cell.
    @inline(__always)
    func findCells(_ ranges: [Range<Int>], of keys: RawSpan, found: (Int, Int?) -> Void) {
        if let deferred {
            deferred.keys.prefetch(ranges, of: keys, CellOrigin())
            for index in ranges.indices where deferred.hasRoomForKey {
                let key = keys.extracting(ranges[index])
                found(index, isInPartition(key, CellOrigin()) ? deferred.number(of: key, &cells) : nil)
            }
            return
        }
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
    func cell(of key: RawSpan, source: DataSource, isIngress: Bool) -> Int? {
        guard let origin = origin(of: source, named: nil, isIngress: isIngress) else { return nil }
        return cell(of: key, origin)
    }

    /// - Parameter name: the data source of a custom flow.
    private func origin(of source: DataSource, named name: String?, isIngress: Bool) -> CellOrigin? {
        guard readsSource else { return origin }
        guard selectsAllSources || selects(source, named: name) else { return nil }
        var origin = origin
        switch scan.grouping {
        case .none, .agent: break
        case .direction: origin.kind = isIngress ? .ingress : .egress
        case .role:
            let port = name == nil ? roles[.numbered(source)] : nil
            switch (isIngress ? port?.ingress : port?.egress) ?? scan.roles.unlisted {
            case .edge: return CellOrigin()
            case .transit: return nil
            case .unknown: break
            }
            fallthrough
        case .source:
            if let name { return CellOrigin(agent: origin.agent, kind: .named, source: UInt64(name.utf8.count)) }
            let source = usesCurrentPorts ? agent?.renumbering?[source] ?? source : source
            origin.source = UInt64(source.classNumber) << 32 | UInt64(source.index)
        }
        return origin
    }

    private func isInPartition(_ key: RawSpan, _ origin: CellOrigin) -> Bool {
        scan.partition?.contains(key.extracting(droppingFirst: origin.nameBytes)) ?? true
    }

    private func cell(of key: RawSpan, _ origin: CellOrigin) -> Int? {
        guard isInPartition(key, origin) else { return nil }
        guard stepCount > 0, let count = series?.count else { return cells.insert(key, origin) }
        let listed = series?.cells.number(of: key, origin)
        // By role, the rest is the traffic at edge ports whose flows are not listed.
        if scan.grouping == .role, listed.map({ $0 >= count }) ?? (origin.kind != .anywhere) { return nil }
        return listed.map { min($0, count) } ?? (series?.restHasAll == true ? count : nil)
    }
}
