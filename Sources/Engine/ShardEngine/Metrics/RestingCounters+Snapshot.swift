// Resting counters in a snapshot: one piece per agent, sorted by structure and data source.

internal import AgentRecords
internal import Bytes
internal import MetricCatalogue
internal import Wire

extension RestingCounters {
    func write(of agent: IPAddress, into writer: inout WireWriter) {
        let rows = agents[agent] ?? [:]
        writer.write(agent)
        writer.write(unsigned: UInt64(rows.count))
        for (key, start) in rows.ordered(by: { $0.key < $1.key }) {
            writer.write(unsigned: UInt64(key.table.structure.index))
            writer.write(key.table.instance)
            writer.write(key.source)
            writer.write(start.uptimeMilliseconds)
            writer.write(start.slowSeconds)
            writer.write(signed: start.arrival)
            for word in start.words { writer.write(word) }
        }
    }

    mutating func read(_ reader: inout WireReader, _ catalogue: Catalogue) throws(WireError) -> IPAddress {
        let agent = try reader.value(IPAddress.self)
        let count = try reader.count(minimumBytes: 6, limit: Limits.sourcesPerAgent * Limits.tablesPerAgent)
        guard count > 0, agents[agent] == nil else { throw reader.fault(.badValue) }
        var last: Key?
        for _ in 0..<count {
            let place = try reader.place(below: catalogue.structures.count)
            // Exact: a catalogue has at most 256 structures.
            let table = StructureTable.Key(
                structure: StructureID(index: UInt8(truncatingIfNeeded: place)), instance: try reader.integer())
            let key = Key(table: table, source: try reader.value())
            if let last, last >= key { throw reader.fault(.badValue) }
            last = key
            let uptime: UInt32 = try reader.integer()
            let slow = try StructureTable.RowState.readSlowSeconds(&reader)
            let arrival = try reader.time()
            var words: [UInt32] = []
            for _ in 0..<catalogue.structures[place].counterWordCount { words.append(try reader.integer()) }
            guard !words.isEmpty else { throw reader.fault(.badValue) }
            add(Start(words: words, uptimeMilliseconds: uptime, slowSeconds: slow, arrival: arrival), key, of: agent)
        }
        return agent
    }
}
