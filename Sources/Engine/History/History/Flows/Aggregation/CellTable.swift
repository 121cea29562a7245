// The cells of one scan, as tuples of numbers. Only those that leave the process get a packed key; see `FlowCells`.

internal import Bytes
internal import FlowLanguage
internal import Vectors

/// A `CellOrigin` as two numbers.
struct OriginCode: BitwiseCopyable {
    /// Stands for everything but the index of the data source.
    var group: UInt32 = 0
    var index: UInt32 = 0

    static var anywhere: OriginCode { OriginCode() }
}

/// The origins of some terms.
struct OriginColumns {
    var groups: Vector, indices: Vector

    var columns: [Vector] { [groups, indices] }

    func gathered(_ rows: Vector) -> OriginColumns {
        OriginColumns(groups: groups.gathered(rows), indices: indices.gathered(rows))
    }

    mutating func set(_ row: Int, to origin: OriginCode) {
        groups[row] = origin.group
        indices[row] = origin.index
    }
}

extension OriginColumns {
    init(_ codes: [OriginCode]) { self.init(groups: codes.map { $0.group }, indices: codes.map { $0.index }) }
    init(groups: Vector) { self.init(groups: groups, indices: Vector(zeros: groups.count)) }
    init(repeating group: UInt32, count: Int) { self.init(groups: Vector(repeating: group, count: count)) }
}

/// Unchecked Sendable, and safe: it has one owner at a time, which is its scan and then ``RetainedTotals``.
final class CellTable: @unchecked Sendable {
    let codes: ValueCodes
    let keyCount: Int
    /// Whether cells with the same key can differ in their origin.
    let hasOrigins: Bool
    /// By cell. Those without samples do not exist for callers.
    var tallies: Tallies
    /// Everything about the result but its cells.
    var summary: FlowCells
    private var numbering: TupleNumbering
    /// With the name of a custom flow's data source as their key.
    private var groups = CellIndex()
    private var packed = Buffer()

    /// Beyond this, the tallies get all of their memory at once, so that they are never copied.
    private static let smallCountMax = 16_384

    /// - Parameter countMax: of the cells that are exported.
    init(_ function: ValueFunction, keyCount: Int, hasOrigins: Bool, countMax: Int = FlowCells.countMax) {
        self.keyCount = keyCount
        self.hasOrigins = hasOrigins
        codes = ValueCodes(bytesMax: Self.bytesMax(exporting: countMax))
        tallies = Tallies(function)
        summary = FlowCells(function, countMax: countMax)
        numbering = TupleNumbering(width: keyCount + (hasOrigins ? 2 : 0))
        _ = group(CellOrigin())
    }

    static func bytesMax(exporting countMax: Int) -> Int { 4 * FlowCells.bytesPerCell * countMax }

    var count: Int { numbering.count }
    var bytesMax: Int { Self.bytesMax(exporting: summary.countMax) }
    var byteCount: Int { count * bytesPerCell + tallies.sketchBytes + dictionaryBytes }
    var dictionaryBytes: Int { codes.byteCount + groups.byteCount }
    var isFull: Bool { byteCount > bytesMax }
    /// Whether a quarter is free, so that making room is not needed again soon.
    var hasRoom: Bool { 4 * byteCount <= 3 * bytesMax }
    var bytesPerCell: Int { numbering.bytesPerTuple + tallies.bytesPerItem }

    var nonemptyCells: Vector { tallies.nonemptyIndices }

    // MARK: Origins

    /// - Parameter origin: without the index of its data source.
    func group(_ origin: CellOrigin, name: RawSpan = RawSpan()) -> UInt32 { UInt32(groups.insert(name, origin)) }

    var groupOrigins: [CellOrigin] { (0..<groups.count).map(groups.origin) }
    var groupOfCell: Vector { hasOrigins ? numbering.column(keyCount) : Vector(zeros: count) }
    var keyColumns: [Vector] { (0..<keyCount).map(numbering.column) }

    func origin(_ cell: Int) -> CellOrigin {
        guard hasOrigins else { return CellOrigin() }
        return origin(OriginCode(group: numbering[cell, keyCount], index: numbering[cell, keyCount + 1]))
    }

    func origin(_ code: OriginCode) -> CellOrigin {
        var origin = groups.origin(Int(code.group))
        origin.source |= UInt64(code.index)
        return origin
    }

    // MARK: Finding cells

    /// The cell of each hit.
    /// - Parameters:
    ///   - origins: by hit; nil if all are `anywhere`.
    ///   - inserts: if false, unknown cells are `TupleNumbering.absent`.
    func cells(_ keys: KeyColumns, _ origins: OriginColumns?, inserts: Bool) -> Vector {
        func lookUp(_ columns: [Vector], count: Int) -> Vector {
            inserts ? numbering.numbers(columns, count: count) : numbering.find(columns, count: count)
        }
        defer { addTallies() }
        guard hasOrigins else { return keys.map(lookUp) }
        guard let origins else {
            return keys.map { lookUp($0 + repeatElement(Vector(zeros: $1), count: 2), count: $1) }
        }
        return lookUp(keys.byHit + origins.columns, count: keys.hitCount)
    }

    /// The same for cells with packed keys.
    func cells(_ index: CellIndex, inserts: Bool) -> Vector {
        let origins = (0..<index.count).map { number in
            var origin = index.origin(number)
            let sourceIndex = origin.kind == .named ? 0 : UInt32(truncatingIfNeeded: origin.source)
            origin.source -= UInt64(sourceIndex)
            let group = index.withBytes(number) { self.group(origin, name: $0.extracting(first: origin.nameBytes)) }
            return OriginCode(group: group, index: sourceIndex)
        }
        return cells(keys(of: index), OriginColumns(origins), inserts: inserts)
    }

    func keys(of index: CellIndex) -> KeyColumns {
        var columns = [Vector](repeating: [], count: keyCount)
        for number in 0..<index.count {
            let nameBytes = index.origin(number).nameBytes
            index.withBytes(number) { codes.split($0.extracting(droppingFirst: nameBytes), into: &columns) }
        }
        return KeyColumns(columns: columns, rowCount: index.count)
    }

    func keys(of cells: Vector) -> KeyColumns {
        let columns = (0..<keyCount).map { numbering.column($0, of: cells) }
        return KeyColumns(columns: columns, rowCount: cells.count)
    }

    /// For a table of rates without origins.
    func clearCellWithoutKey() {
        let cell = numbering.find(Array(repeating: [ValueCodes.absent], count: keyCount), count: 1)[0]
        if keyCount > 0, cell != TupleNumbering.absent { tallies.clearRate(Int(cell)) }
    }

    private func addTallies() {
        if count > Self.smallCountMax { tallies.reserve(bytesMax / bytesPerCell + SamplePart.sampleCountMax) }
        tallies.append(count: count - tallies.count)
    }

    // MARK: Merging

    /// Adds the table of another thread of the same scan.
    /// - Parameter passes: set if only the best cell of each key is needed.
    func merge(_ other: CellTable, passes: AgentPasses?) {
        summary.merge(other.summary)
        let all = other.nonemptyCells
        for start in stride(from: 0, to: all.count, by: SamplePart.sampleCountTarget) {
            let foreign = Vector(all[start...].prefix(SamplePart.sampleCountTarget))
            let columns = (0..<numbering.width).map { translate(column: $0, of: foreign, in: other) }
            let own = numbering.numbers(columns, count: foreign.count)
            addTallies()
            for (from, to) in zip(foreign, own) { tallies.merge(other.tallies, Int(from), into: Int(to)) }
            if isFull { passes?.retainBestCells(of: self) }
            if isFull { shrink() }
        }
        passes?.retainBestCells(of: self)
    }

    private func translate(column: Int, of cells: Vector, in other: CellTable) -> Vector {
        let foreign = other.numbering.column(column, of: cells)
        if column < keyCount { return codes.translate(foreign, of: other.codes) }
        return column == keyCount ? foreign.mapDistinct { UInt32(groups.insert(Int($0), of: other.groups)) } : foreign
    }

    // MARK: Exporting

    func exported(_ cells: Vector) -> FlowCells {
        var exported = summary
        exported.reserve(min(cells.count, summary.countMax))
        for cell in cells.lazy.map(Int.init) {
            let number = withBytes(cell) { exported.insert($0, origin(cell)) }
            exported.merge(tallies, cell, into: number)
        }
        return exported
    }

    /// As in a ``CellIndex``.
    private func withBytes<Result>(_ cell: Int, _ body: (RawSpan) -> Result) -> Result {
        packed.removeAll()
        if hasOrigins { groups.withBytes(Int(numbering[cell, keyCount])) { packed.append(bytes: $0) } }
        for column in 0..<keyCount { codes.append(numbering[cell, column], to: &packed) }
        return packed.withBytes(body)
    }

    // MARK: Making room

    /// Renumbers these cells, and removes all others.
    /// - Parameter cells: in ascending order.
    func retain(_ cells: Vector) {
        guard cells.count < count else { return }
        numbering.retain(cells)
        tallies.retain(cells)
    }

    /// Removes the codes and groups that no cell has. The cells retain their numbers.
    func compactDictionaries() {
        var columns = codes.retain(keyColumns)
        if hasOrigins { columns += [compactGroups(), numbering.column(keyCount + 1)] }
        let count = count
        numbering = TupleNumbering(width: numbering.width)
        _ = numbering.numbers(columns, count: count)
    }

    /// - Returns: the new group of each cell.
    private func compactGroups() -> Vector {
        let former = groupOfCell
        var isUsed = [Bool](repeating: false, count: groups.count)
        isUsed[Int(OriginCode.anywhere.group)] = true
        for group in former { isUsed[Int(group)] = true }
        return groups.retain(isUsed).gathered(former)
    }

    func compactLargeDictionaries() { if dictionaryBytes > bytesMax / 4 { compactDictionaries() } }

    /// Frees at least a quarter of the memory. If that takes cells with samples, the smallest ones are dropped: large
    /// flows remain, but their totals may lack samples, so the coordinator has them counted again.
    func shrink() {
        var retained = nonemptyCells
        while true {
            retain(retained)
            compactLargeDictionaries()
            guard !hasRoom, count > 1 else { return }
            retained = tallies.largerHalf
            summary.isTruncated = true
        }
    }
}
