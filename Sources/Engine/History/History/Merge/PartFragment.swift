// The datagrams of one part whose agents' hashes begin with the same bits, while they wait in the scratch file of a
// merge. There, a fragment has its `CompactEntry`s, and then a plane for each byte of a column that varies within the
// part. All columns have a row for each sample, and refer to the `MergedDictionaries`.

internal import Bytes
internal import Vectors

struct PartFragment {
    /// How the fragments of a part store a column.
    struct Column {
        /// The bytes that have no plane.
        var constant: UInt32 = 0
        /// A bit for each byte that has one.
        var planeMask: UInt8 = 0
        var firstPlane = 0

        /// nil for a constant byte.
        func plane(ofByte byte: Int) -> Int? {
            planeMask >> byte & 1 == 0 ? nil : firstPlane + (planeMask & (1 << byte - 1)).nonzeroBitCount
        }
    }

    /// The leading bits of the hashes.
    let hashRange: Int
    let entryCount: Int, sampleCount: Int
    /// Its share of the size of the part's entries in their blocks.
    let entryBytes: Int
    /// By section.
    let columns: [Column]
    /// In the scratch file.
    private(set) var position: Range<Int>

    private static let hashBits = 6
    static let rangeCount = 1 << hashBits

    var rowCount: Int { entryCount + sampleCount }

    /// Relative to its position.
    func bytes(ofPlane plane: Int) -> Range<Int> {
        let start = entryCount * MemoryLayout<CompactEntry>.size + plane * sampleCount
        return start..<start + sampleCount
    }
}

extension PartFragment {
    static func cut(
        _ part: SamplePart, entryBytes: Int, _ dictionaries: MergedDictionaries, to scratch: any MergeScratch
    ) throws -> [PartFragment] {
        let entries = try validEntries(of: part)
        let (columns, planes) = try planes(of: part, dictionaries)
        let ranges = entries.map { UInt32($0.entry.agent.stableHash >> (UInt64.bitWidth - hashBits)) }
        let ends = ranges.runEnds.map(Int.init)
        // A part is ordered by hash.
        guard ends.count <= rangeCount else { throw DamagedFrame() }
        var stored = Buffer()
        var fragments: [PartFragment] = []
        for (first, end) in zip([0] + ends, ends) {
            let start = stored.count
            let samples = entries[first].firstItem..<entries[end - 1].items.upperBound
            for entry in entries[first..<end] { stored.append(entry) }
            // Any bytes are valid values.
            for plane in planes { stored.append(bytes: unsafe plane.span.bytes.extracting(samples)) }
            fragments.append(
                PartFragment(
                    hashRange: Int(ranges[first]), entryCount: end - first, sampleCount: samples.count,
                    entryBytes: entryBytes * (end - first) / entries.count, columns: columns,
                    position: start..<stored.count))
        }
        let offset = try scratch.append(stored.array)
        for index in fragments.indices { fragments[index].position = fragments[index].position.moved(by: offset) }
        return fragments
    }

    private static func validEntries(of part: SamplePart) throws -> [CompactEntry] {
        let all = try part.entries(withHeaders: true)
        let entries = all.selected(by: EntryFilter(interval: 0..<historyTimeMax))
        guard entries.count == all.count, !entries.isEmpty else { throw DamagedFrame() }
        return entries
    }

    private static func planes(of part: SamplePart, _ dictionaries: MergedDictionaries) throws
        -> (columns: [Column], planes: [[UInt8]])
    {
        var columns = [Column](repeating: Column(), count: PartSection.count)
        var planes: [[UInt8]] = []
        func add(_ section: PartSection, rows: Vector?) throws {
            let values = try dictionaries.insert(part.takeColumn(section), of: section, in: part)
            let varying = values.varyingBits
            var column = Column(constant: values.first ?? 0, firstPlane: planes.count)
            let bySample = varying == 0 ? [] : rows.map(values.clampedLookUp) ?? values
            for byte in 0..<4 where varying >> (8 * byte) & 0xFF != 0 {
                column.constant &= ~(0xFF << (8 * byte))
                column.planeMask |= 1 << byte
                planes.append(bySample.plane(byte))
            }
            columns[section.index] = column
        }
        guard part.sampleCount > 0 else { return (columns, planes) }
        let headers = try part.headers(of: nil)
        for section in PartSection.ofSamples { try add(section, rows: nil) }
        for section in PartSection.ofHeaders { try add(section, rows: headers) }
        return (columns, planes)
    }
}
