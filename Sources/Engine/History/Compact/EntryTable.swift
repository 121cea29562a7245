// The entries of a compact frame, without their payloads: a table of agents, and a table of each agent's entries in
// turn. Times and sequence numbers are stored as differences from the previous entry.

internal import Bytes

struct CompactEntry: BitwiseCopyable {
    var entry: Entry
    /// Its samples or port points, by their numbers in the frame.
    var firstItem = 0, itemCount = 0
    /// Of a datagram's header.
    var subAgent: UInt32 = 0, sequenceNumber: UInt32 = 0, uptime: UInt32 = 0

    var items: Range<Int> { firstItem..<firstItem + itemCount }

    fileprivate static let origin = CompactEntry(entry: Entry(arrival: 0, agent: IPAddress(v4: 0)))

    /// The time of the agent's start in milliseconds, which hardly changes.
    fileprivate var boot: UInt32 {
        get { UInt32(truncatingIfNeeded: entry.arrival / 1_000_000) &- uptime }
        set { uptime = UInt32(truncatingIfNeeded: entry.arrival / 1_000_000) &- newValue }
    }
}

struct EntryTable: ~Copyable {
    private struct AgentRow: BitwiseCopyable {
        var high: UInt64, low: UInt64, isIPv6: UInt32, entryCount: UInt32
    }

    private struct EntryRow: BitwiseCopyable {
        /// Captures have no nanoseconds, so these have columns of their own.
        var microseconds: UInt64, nanoseconds: UInt32
        var itemCount: UInt32, subAgent: UInt32, sequenceNumber: UInt32, boot: UInt32
        var weight: UInt8, rarity: UInt8, rank: UInt8, level: UInt8
    }

    private var agents = Buffer(), rows = Buffer()
    private var previous = CompactEntry.origin
    private var firstArrival: Int64 = 0

    /// More than fit into a datagram.
    private static let itemsPerEntryMax = 8_192

    mutating func append(_ next: CompactEntry) {
        let entry = next.entry
        if rows.count == 0 {
            (previous, firstArrival) = (.origin, entry.arrival)
            previous.entry.arrival = firstArrival
        }
        if rows.count == 0 || entry.agent != previous.entry.agent {
            agents.append(
                AgentRow(
                    high: entry.agent.high, low: entry.agent.low, isIPv6: entry.agent.isIPv6 ? 1 : 0, entryCount: 0))
        }
        agents[agents.count - MemoryLayout<AgentRow>.size, as: AgentRow.self].entryCount += 1
        rows.append(
            EntryRow(
                microseconds: UInt64(bitPattern: entry.arrival / 1000 - previous.entry.arrival / 1000).zigzag,
                nanoseconds: UInt32(entry.arrival % 1000), itemCount: UInt32(next.itemCount), subAgent: next.subAgent,
                sequenceNumber: (next.sequenceNumber &- previous.sequenceNumber).zigzag,
                boot: (next.boot &- previous.boot).zigzag,
                weight: entry.weight, rarity: UInt8(entry.rarity), rank: UInt8(entry.rank), level: UInt8(entry.level)))
        previous = next
    }

    /// For an entry that is no datagram.
    mutating func append(_ entry: Entry, itemCount: Int) {
        var next = CompactEntry(entry: entry, itemCount: itemCount)
        next.boot = 0
        append(next)
    }

    /// Writes the entries and removes them.
    mutating func move(to writer: ColumnWriter) {
        writer.write(UInt64(firstArrival))
        writer.write(table: agents, width: MemoryLayout<AgentRow>.size)
        writer.write(table: rows, width: MemoryLayout<EntryRow>.size)
        agents.removeAll()
        rows.removeAll()
    }

    /// - Returns: the selected entries, and the number of items of all.
    mutating func read(from reader: ColumnReader, selecting filter: EntryFilter) throws -> (
        entries: [CompactEntry], itemCount: Int
    ) {
        agents.removeAll()
        rows.removeAll()
        var next = CompactEntry.origin
        var entries: [CompactEntry] = []
        var first = 0
        next.entry.arrival = Int64(clamping: try reader.number())
        let agentCount = try reader.read(table: &agents, width: MemoryLayout<AgentRow>.size)
        let count = try reader.read(table: &rows, width: MemoryLayout<EntryRow>.size)
        if filter.agents == nil { entries.reserveCapacity(count) }
        for index in 0..<agentCount {
            let agent: AgentRow = agents[row: index]
            let end = first + Int(agent.entryCount)
            guard end <= count else { throw DamagedFrame() }
            next.entry.agent =
                agent.isIPv6 == 1
                ? IPAddress(v6High: agent.high, low: agent.low) : IPAddress(v4: UInt32(truncatingIfNeeded: agent.low))
            let isSelected = filter.includes(next.entry.agent)
            for row in first..<end {
                try EntryTable.advance(&next, by: rows[row: row])
                guard isSelected, filter.interval.contains(next.entry.arrival) else { continue }
                entries.append(next)
                entries[entries.count - 1].entry.arrival -= filter.offset
            }
            first = end
        }
        return (entries, next.items.upperBound)
    }

    @inline(__always)
    private static func advance(_ next: inout CompactEntry, by row: EntryRow) throws {
        guard row.itemCount <= itemsPerEntryMax else { throw DamagedFrame() }
        let boot = next.boot &+ row.boot.unzigzag
        let arrival =
            (next.entry.arrival / 1000 &+ Int64(bitPattern: row.microseconds.unzigzag)) &* 1000
            &+ Int64(row.nanoseconds)
        next.entry = Entry(
            arrival: arrival, agent: next.entry.agent, weight: max(1, row.weight), rarity: Int(row.rarity & 15),
            rank: Int(row.rank & 15),
            level: Int(row.level & 15))
        (next.firstItem, next.itemCount) = (next.items.upperBound, Int(row.itemCount))
        next.subAgent = row.subAgent
        next.sequenceNumber &+= row.sequenceNumber.unzigzag
        next.boot = boot
    }
}
