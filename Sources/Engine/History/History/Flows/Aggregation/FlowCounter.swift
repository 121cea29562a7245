// Adds batches of hits to their cells or series, for every aggregation mode, or to the rows of an export.

internal import Bytes
internal import FlowLanguage
internal import Vectors

final class FlowCounter {
    let cells: CellTable
    /// nil in the first scan.
    let series: SeriesPoints?
    /// If set, it gets the selected hits of each batch, with their entire packets, and nothing is counted.
    var observer: ((_ hits: Vector?, HitBatch) -> Void)?
    let rateCorrections: RateCorrectionTable
    private let rows: SampleRowWriter?
    private let scan: FlowScan
    private let sources: SourceSelection
    /// The mode `dedup` has one of these two.
    private let deduplicator: Deduplicator?
    private let rowDeduplicator: RowDeduplicator?
    private var passes: AgentPasses?
    private var firstAttempt: HitsByAgent?
    /// Whether that has failed, so that the pass must be repeated.
    private var repeatsPass = false
    private var datagramCount = 0

    /// - Parameters:
    ///   - agents: only for a first scan that keeps one cell of each key.
    ///   - countMax: see ``CellTable``.
    init(
        _ scan: FlowScan, _ definition: CompiledFlow, _ selection: Selection, agents: AgentPartition = .all,
        countMax: Int, series: SeriesLayout?, rows: SampleRowWriter? = nil
    ) {
        let hasOrigins = scan.grouping != .none || scan.schedule != nil
        let table = CellTable(
            definition.valueFunction, keyCount: definition.keyCount, hasOrigins: hasOrigins, countMax: countMax)
        self.scan = scan
        self.rows = rows
        rateCorrections = RateCorrectionTable(scan.rateCorrections)
        self.series = series.map { SeriesPoints($0, in: table, hasCountingRules: scan.schedule != nil) }
        cells = table
        sources = SourceSelection(scan, selection.agents)
        let isFiltered: Bool = scan.definition.filter != nil
        let byRow: RowDeduplicator? = scan.schedule.flatMap {
            RowDeduplicator($0, keyCount: definition.keyCount, isFiltered: isFiltered)
        }
        rowDeduplicator = byRow
        deduplicator = byRow == nil ? scan.schedule.map { Deduplicator($0, isFiltered: isFiltered) } : nil
        guard series == nil, rows == nil else { return }
        passes = scan.keptCell.map { AgentPasses($0, selection, agents: agents) }
        let hasAllSamples = selection.sharedShards.isEmpty && selection.summaries.all.isEmpty
        if let kept = scan.keptCell, [.source, .agent].contains(scan.grouping), scan.schedule == nil,
            definition.valueFunction == .rate, hasAllSamples
        {
            firstAttempt = HitsByAgent(kept, into: table)
        }
        if scan.schedule != nil { cells.summary.margins = CountingMargins() }
    }

    var codes: ValueCodes { cells.codes }
    /// Whether batches need these members.
    var readsSources: Bool { cells.hasOrigins || !sources.selectsAll }
    var readsPackets: Bool { deduplicator != nil || rowDeduplicator != nil || observer != nil }
    var readsSubnets: Bool { deduplicator?.readsSubnets ?? rowDeduplicator?.readsSubnets ?? false }
    /// Whether hits may lack a component of their key. Adding them to a spare cell is faster than removing them.
    var skipsIncompleteKeys: Bool { series == nil && rows == nil && !readsSources && cells.tallies.function == .rate }

    /// Whether the rest of the pass is of no use.
    var abandonsPass: Bool { repeatsPass || rows?.isFull == true }

    /// See ``HitBatch/decisions``.
    func cachedDecisions(of batch: HitBatch) -> Vector? {
        sources.selectsAll ? deduplicator?.cachedDecisions(of: batch) : nil
    }

    /// See ``Deduplicator/transitFlags(of:)``.
    func transitFlags(of rows: PartRows) throws -> Vector? {
        sources.selectsAll ? try deduplicator?.transitFlags(of: rows) : nil
    }

    /// Whether the sum of what does not count is needed.
    var sumsRepeats: Bool { cells.summary.margins != nil }

    var includesAllAgents: Bool { !repeatsPass && passes.map { $0.hashes == 0...UInt64.max } ?? true }

    /// False if the agent belongs to another pass, so that its samples need no evaluation.
    func includes(_ agent: AgentIdentity) -> Bool {
        !repeatsPass && passes?.hashes.contains(scan.address(of: agent).stableHash) ?? true
    }

    /// Call it after each pass over the selection.
    /// - Returns: whether another one is needed.
    func beginNextPass() -> Bool {
        if exchange(&repeatsPass, with: false) { return true }
        guard let hits = firstAttempt.take() else { return passes?.beginNext(in: cells) ?? false }
        hits.finish()
        return false
    }

    /// May renumber ``codes``.
    func add(_ batch: HitBatch) {
        defer { makeRoom() }
        // Names of data sources need the full table.
        if firstAttempt != nil, !batch.sourceNames.isEmpty { abandonFirstAttempt() }
        guard !repeatsPass else { return }
        var batch = batch
        rateCorrections.apply(to: &batch)
        batch.isUnweighted = batch.datagrams.weights.allAre(below: 2)
        batch.firstDatagramNumber = datagramCount + 1
        batch.ignoresDownsampling = scan.ignoresDownsampling
        datagramCount += batch.datagrams.count

        let hits = sources.apply(to: hitsOfPass(in: batch), of: batch)
        if let observer { return observer(hits, batch) }
        if let rows { return rows.add(shares(hits, of: batch), of: batch, codes) }
        if let rowDeduplicator { return rowDeduplicator.count(hits, of: batch, in: cells) { add($0, of: $1) } }
        for terms in deduplicator?.terms(hits, of: batch, in: cells) ?? scan.terms(hits, of: batch, in: cells) {
            add(terms, of: batch)
        }
    }

    /// The share of a packet that each counted hit stands for.
    private func shares(_ hits: Vector?, of batch: HitBatch) -> CellTerms {
        var packets = batch
        packets.values = .integers(Vector(repeating: 1, count: batch.count))
        return deduplicator?.terms(hits, of: packets, in: cells).first ?? scan.terms(hits, of: packets, in: cells)[0]
    }

    private func add(_ all: CellTerms, of batch: HitBatch) {
        var terms = all
        if let partition = scan.partition {
            terms = terms.subset(positions(of: batch.keys.subset(terms.hits), in: partition))
        }
        if let series { return series.add(terms, of: batch) }

        if let firstAttempt { return firstAttempt.add(terms, of: batch, address: scan.address) }
        // Rows without a hit can get a cell too, and different incomplete keys could have the same packed form.
        let keys = batch.keys.subset(terms.hits).mergingIncomplete
        let indices = cells.cells(keys, terms.origins, inserts: true)
        cells.tallies.add(terms, of: batch, to: indices)
        if skipsIncompleteKeys { cells.clearCellWithoutKey() }
    }

    /// May renumber ``codes``, to which filters add even if nothing matches.
    func makeRoom() {
        if let series { return series.makeRoom() }
        if firstAttempt?.isFull == true { abandonFirstAttempt() }
        guard cells.isFull else { return }
        cells.compactLargeDictionaries()
        if !cells.hasRoom { passes?.postponeAgents(in: cells) }
        if !cells.hasRoom { cells.shrink() }
    }

    private func abandonFirstAttempt() {
        firstAttempt = nil
        repeatsPass = true
    }

    /// Agents may have been postponed while their hits were waiting. nil for all hits.
    private func hitsOfPass(in batch: HitBatch) -> Vector? {
        guard passes?.hasPostponedAgents == true else { return nil }
        let isIncluded = batch.datagrams.agents.map(includes).gathered(batch.datagrams.agentIndices)
        let hits = Vector(indicesBelow: batch.count) { isIncluded[code: batch.datagramOfHit[$0]] }
        return hits.count < batch.count ? hits : nil
    }

    private func positions(of keys: KeyColumns, in partition: KeyPartition) -> Vector? {
        var packed = Buffer()
        let codes = codes
        return keys.map { columns, count in
            Vector(count: count) { row in
                packed.removeAll()
                for column in columns { codes.append(column[row], to: &packed) }
                return packed.withBytes(partition.contains) ? 1 : 0
            }
        }.nonzeroIndices
    }
}
