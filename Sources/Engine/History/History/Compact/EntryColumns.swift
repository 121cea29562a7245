// Reads what `EntryTable` wrote, as one column for each field.

internal import Bytes
internal import Vectors

struct EntryColumns {
    struct AgentRun: BitwiseCopyable {
        let address: IPAddress
        let start: Int, end: Int

        var entries: Range<Int> { start..<end }
    }

    private(set) var agents: [AgentRun] = []
    /// In stored time.
    let arrivals: [Int64]
    /// Where the samples or port points of each entry end.
    let itemEnds: Vector
    /// A byte each for the weight, the exempt levels, the rank and the level.
    let sampling: Vector
    /// Empty unless they were requested.
    private var sequenceNumbers = Vector()
    private var subAgents = Vector(), boots = Vector()

    /// The 32-bit words of `EntryTable.EntryRow`.
    private enum Word: Int {
        case microseconds, highMicroseconds, nanoseconds, itemCount, subAgent, sequenceNumber, boot, sampling

        static let ofHeaders = subAgent.rawValue...boot.rawValue
    }

    /// - Parameter withHeaders: whether the fields of the datagrams' headers are needed.
    init(_ reader: ColumnReader, withHeaders: Bool) throws {
        var microseconds = Int64(clamping: try reader.number()) / 1000
        // The first entry follows an imaginary one with the same arrival and an uptime of 0.
        let firstBoot = UInt32(truncatingIfNeeded: microseconds / 1000)
        var agentRows = Buffer()
        try reader.read(table: &agentRows, width: MemoryLayout<EntryTable.AgentRow>.size)
        let count = try reader.readColumns(width: MemoryLayout<EntryTable.EntryRow>.size) {
            withHeaders || !Word.ofHeaders.contains($0 / 4)
        }
        func column(_ word: Word) -> Vector { reader.columns.words(word.rawValue) }

        let (low, high, nanoseconds) = (column(.microseconds), column(.highMicroseconds), column(.nanoseconds))
        arrivals = Array(count: count) {
            microseconds &+= Int64(bitPattern: UInt64(high: high[$0], low: low[$0]).unzigzag)
            return microseconds &* 1000 &+ Int64(nanoseconds[$0])
        }
        let itemCounts = try column(.itemCount).checked(below: EntryTable.itemsPerEntryMax + 1)
        guard itemCounts.reduce(0, { $0 &+ Int($1) }) <= UInt32.max else { throw DamagedFrame() }
        itemEnds = itemCounts.runningSums
        sampling = column(.sampling)
        if withHeaders {
            subAgents = column(.subAgent)
            sequenceNumbers = column(.sequenceNumber).sumsOfDifferences
            boots = column(.boot).sumsOfDifferences.map { $0 &+ firstBoot }
        }
        var end = 0
        agents = Array(count: agentRows.count / MemoryLayout<EntryTable.AgentRow>.size) {
            let row: EntryTable.AgentRow = agentRows[row: $0]
            end += Int(row.entryCount)
            return AgentRun(address: row.address, start: end - Int(row.entryCount), end: end)
        }
        guard end == count else { throw DamagedFrame() }
    }

    var agentOfEntry: Vector { Vector(runsEndingAt: Vector(count: agents.count) { UInt32(agents[$0].end) }) }
    var count: Int { arrivals.count }
    var itemCount: Int { Int(itemEnds.last ?? 0) }

    @inline(__always)
    func items(_ index: Int) -> Range<Int> { (index == 0 ? 0 : Int(itemEnds[index - 1]))..<Int(itemEnds[index]) }

    /// - Parameter offset: is subtracted from the arrival.
    @inline(__always)
    func entry(_ index: Int, of agent: IPAddress, offset: Int64) -> Entry {
        let word = Int(sampling[index])
        return Entry(
            arrival: arrivals[index] &- offset, agent: agent, weight: max(1, UInt8(truncatingIfNeeded: word)),
            exemptLevels: word >> 8 & 15, rank: word >> 16 & 15, level: word >> 24 & 15)
    }

    func selected(by filter: EntryFilter, where isWanted: (_ index: Int) -> Bool = { _ in true }) -> [CompactEntry] {
        var entries: [CompactEntry] = []
        for agent in agents where filter.includes(agent.address) {
            for index in agent.entries where filter.interval.contains(arrivals[index]) && isWanted(index) {
                let items = items(index)
                var next = CompactEntry(
                    entry: entry(index, of: agent.address, offset: 0), firstItem: items.lowerBound,
                    itemCount: items.count)
                if !boots.isEmpty {
                    next.subAgent = subAgents[index]
                    next.sequenceNumber = sequenceNumbers[index]
                    next.boot = boots[index]
                }
                next.entry.arrival -= filter.offset
                entries.append(next)
            }
        }
        return entries
    }
}

extension Vector {
    /// The values of which these are the zigzag-encoded differences.
    var sumsOfDifferences: Vector { Vector(count: count) { self[$0].unzigzag }.runningSums }
}
