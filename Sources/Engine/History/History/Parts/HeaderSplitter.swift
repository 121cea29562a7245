// Splits the distinct headers of a part into the columns of their fields, and their templates.

internal import Bytes
internal import FlowLanguage
internal import Vectors

struct HeaderSplitter: ~Copyable {
    /// The indices in `columns`.
    private enum Column {
        static let shape = 0, template = 1
        static let count = field(FieldColumn.all.count)

        static func field(_ index: Int) -> Int { 2 &+ 2 &* index }
        static func prefix(_ index: Int) -> Int { 3 &+ 2 &* index }
    }

    private var columns = ColumnBuilder(columnCount: Column.count)
    private var shapes = Numbering<HeaderShape>(), plans = SplitPlans()
    private var prefixes = PrefixNumbering()
    private var templates = DictionaryWriter<Void>()

    /// Leaves the header's template in the buffer.
    /// - Returns: false if the header is stored without a shape, because the part has too many.
    @inline(always)
    mutating func append(_ header: PendingString, in buffer: inout Buffer, shape: HeaderShape) -> Bool {
        let hasRoom = plans.count < SamplePart.shapeCountMax - 1 || shapes.find(shape) != nil
        let stored = hasRoom ? shape : HeaderShape()
        let plan = shapes.number(stored)
        if plan == plans.count { plans.append(stored) }
        let row = columns.nextRow()
        row.set(Column.shape, to: UInt32(truncatingIfNeeded: plan))
        readNumbers(plans.numbers(of: plan), at: header.start, of: buffer, into: row)
        readAddresses(plans.addresses(of: plan), at: header.start, of: buffer, into: row)
        row.set(Column.template, to: template(of: header, in: &buffer, fields: plans.masks(of: plan)))
        return hasRoom
    }

    /// Writes the headers and removes them.
    /// - Parameter rows: the header of each row; nil to write each one once.
    mutating func move(rows: Vector?, to part: inout PartWriter, scratch: inout Buffer) {
        part.add(.shapes, shapes.values.flatMap(\.words))
        part.add(.shape, columns.values(of: Column.shape).selected(rows))
        part.add(.template, columns.values(of: Column.template).selected(rows))
        part.add(.templates) { templates.move(to: $0, scratch: &scratch) }
        for column in FieldColumn.all {
            let field = Column.field(column.index)
            if !columns.isZero(field) { part.add(.field(column), columns.values(of: field).selected(rows)) }
            if !columns.isZero(Column.prefix(column.index)) { addPrefixes(of: column, rows: rows, to: &part) }
        }
        columns.removeAll()
        shapes = Numbering()
        plans = SplitPlans()
        prefixes = PrefixNumbering()
    }

    private mutating func addPrefixes(of column: FieldColumn, rows: Vector?, to part: inout PartWriter) {
        let numbers = columns.values(of: Column.prefix(column.index)).selected(rows)
        let hasAbsent = shapes.values.contains { $0.address(column) == nil }
        part.add(.prefix(column), hasAbsent ? numbers : Vector(count: numbers.count) { numbers[$0] &- 1 })
        part.add(.prefixes(column), prefixes.words(of: column, withAbsent: hasAbsent))
    }

    @inline(always)
    private func readNumbers(
        _ numbers: BufferView<SplitPlans.Number>, at start: Int, of buffer: borrowing Buffer,
        into row: ColumnBuilder.Row
    ) {
        for index in numbers.indices {
            let bits = numbers[index].bits
            let word = UInt32(bigEndian: buffer[start &+ bits.offset])
            row.set(Column.field(numbers[index].column), to: (word & bits.mask) &>> bits.shift)
        }
    }

    @inline(always)
    private mutating func readAddresses(
        _ addresses: BufferView<SplitPlans.Address>, at start: Int, of buffer: borrowing Buffer,
        into row: ColumnBuilder.Row
    ) {
        for index in addresses.indices {
            let address = addresses[index]
            let high = UInt64(bigEndian: buffer[start &+ address.highOffset]) & address.highMask
            let low = UInt64(bigEndian: buffer[start &+ address.lowOffset]) & address.lowMask
            let prefix = PrefixNumbering.Prefix(
                high: high, low: low, byteCount: address.byteCount, column: address.column)
            row.set(Column.field(Int(address.column)), to: UInt32(low & 0xFFFF))
            row.set(Column.prefix(Int(address.column)), to: prefixes.number(of: prefix))
        }
    }

    @inline(always)
    private mutating func template(of header: PendingString, in buffer: inout Buffer, fields: BufferView<UInt64>)
        -> UInt32
    {
        let words = header.words(in: buffer)
        for index in fields.indices { words[index] &= ~fields[index] }
        var template = header
        templates.prepare(&template, in: buffer)
        let offset = templates.insert(template, in: buffer, value: ()).offset
        return templates[offset].number
    }
}
