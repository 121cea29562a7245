// The entries of a compact frame, without their payloads: a table of agents, and a table of each agent's entries in
// turn. Times and sequence numbers are stored as differences from the previous entry. `EntryColumns` reads them.

internal import Bytes

package struct CompactEntry: BitwiseCopyable {
    package var entry: Entry
    /// The entry's samples or port points, by their numbers in the frame.
    var firstItem = 0, itemCount = 0
    /// The fields of a datagram's header.
    package var subAgent: UInt32 = 0, sequenceNumber: UInt32 = 0, uptime: UInt32 = 0

    package var items: Range<Int> { firstItem..<firstItem + itemCount }

    fileprivate static let origin = CompactEntry(entry: Entry(arrival: 0, agent: IPAddress(v4: 0)))

    /// The time of the agent's start in milliseconds, which hardly changes.
    var boot: UInt32 {
        get { UInt32(truncatingIfNeeded: entry.arrival / 1_000_000) &- uptime }
        set { uptime = UInt32(truncatingIfNeeded: entry.arrival / 1_000_000) &- newValue }
    }
}

struct EntryTable: ~Copyable {
    struct AgentRow: BitwiseCopyable {
        var high: UInt64, low: UInt64, isIPv6: UInt32, entryCount: UInt32

        var address: IPAddress {
            isIPv6 == 1 ? IPAddress(v6High: high, low: low) : IPAddress(v4: UInt32(truncatingIfNeeded: low))
        }
    }

    struct EntryRow: BitwiseCopyable {
        /// Captures have no nanoseconds, so these have columns of their own.
        var microseconds: UInt64, nanoseconds: UInt32
        var itemCount: UInt32, subAgent: UInt32, sequenceNumber: UInt32, boot: UInt32
        var weight: UInt8, exemptLevels: UInt8, rank: UInt8, level: UInt8
    }

    private var agents = Buffer(), rows = Buffer()
    private var previous = CompactEntry.origin
    private var firstArrival: Int64 = 0

    /// More than fit into a datagram.
    static let itemsPerEntryMax = 8_192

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
                weight: entry.weight, exemptLevels: UInt8(entry.exemptLevels), rank: UInt8(entry.rank),
                level: UInt8(entry.level)))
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
}
