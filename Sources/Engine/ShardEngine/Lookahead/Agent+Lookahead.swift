// Prefetching of an agent's parts.

internal import AgentRecords
internal import Bytes

extension Agent {
    /// Prefetches its sub-agents and the directory of its flows.
    func prefetchBooks() {
        subAgents.prefetchHeader()
        subAgents.prefetch(0..<1)
        floodMeter.map(Uncounted.init)?.prefetch(byteCount: 128)
        flowReferences.prefetch(0)
        flowReferences.prefetch(8)
        prefetchDirectory()
    }

    /// Prefetches the beginning of the first definitions' states, so that their TLB misses overlap; `FlowBatch`
    /// prefetches the rest.
    func prefetchFlowTables() {
        for index in 0..<min(flowReferences.count, 16) { flowReferences[index]?.prefetch(byteCount: 1) }
    }

    func prefetchDirectory() { Uncounted(flowDirectory).prefetch(byteCount: FlowDirectory.sampledBytes) }

    /// Number of counter tables whose rows are prefetched for a sample: those of an interface.
    private static let tablesAhead = 2

    /// Prefetches where the rows of a data source are in the first counter tables.
    func prefetchPlacesOfRows(_ source: Int) {
        for place in 0..<min(tables.count, Agent.tablesAhead) { tables[place].prefetchHeaders(source) }
        fabric.counters.prefetchHeader()
        prefetchName(of: source)
    }

    /// Prefetches those rows.
    func prefetchRows(_ source: Int) {
        for place in 0..<min(tables.count, Agent.tablesAhead) { tables[place].prefetchRow(ofSource: source) }
        fabric.counters.prefetch(source..<source &+ 1)
    }

    /// Prefetches the packet counts that fabric health updates after the datagram.
    func prefetchPacketSeries(_ source: Int) {
        guard source < fabric.counters.count else { return }
        fabric.counters[source].series.rings.map(Uncounted.init)?.prefetch(byteCount: PacketSeries.Rings.byteCount)
    }

    /// Prefetches the first counter tables, and the properties that only counter samples use.
    func prefetchTables() {
        tables.prefetchHeader()
        tables.prefetch(0..<Agent.tablesAhead)
        Uncounted(self).prefetch(byteCount: Agent.polledBytes)
    }

    /// Prefetches the first rows of a table. Accesses the table in place: a copy would change the reference counts of
    /// all its arrays.
    func prefetchRows(_ key: StructureTable.Key) {
        guard let place = table(key) else { return }
        tables[place].rows.prefetchFirst()
        tables[place].numbers.prefetchFirst()
    }

    /// Prefetches the texts of a table's first row.
    func prefetchTexts(_ key: StructureTable.Key) {
        guard let place = table(key) else { return }
        tables[place].rows.prefetchHeader()
        tables[place].texts.prefetchFirst()
    }
}

extension StructureTable {
    /// Prefetches what `prefetchRow` reads, and the headers of the arrays that it does not.
    mutating func prefetchHeaders(_ source: Int) {
        rowOfSource.prefetchHeader()
        rowOfSource.prefetch(source)
        rows.prefetchHeader()
        numbers.prefetchHeader()
        counterWords.prefetchHeader()
    }

    /// Prefetches the values of a data source.
    mutating func prefetchRow(ofSource source: Int) {
        guard let row = row(ofSource: source) else { return }
        rows.prefetch(row)
        numbers.prefetch(row: row)
        counterWords.prefetch(row: row)
    }
}
