// Splits the distinct headers of a part into the columns of their fields, and their templates.

internal import FlowLanguage
internal import Vectors

struct HeaderSplitter: ~Copyable {
    struct Field {
        /// By header, as far as any has had the field.
        var values = Vector(), prefixNumbers = Vector()
        var prefixes = TupleNumbering(width: AddressPrefixes.wordCount)
    }

    private var block = HeaderBlock()
    private var shapes = DistinctValues<HeaderShape>()
    private var templates = DictionaryWriter<Void>()
    private var shapeOfHeader = Vector(), templateOfHeader = Vector()
    private var fields: [FieldColumn: Field] = [:]

    /// - Returns: false if the header is stored without a shape, because the part has too many.
    @inline(__always)
    mutating func append(_ header: PendingString, in buffer: borrowing Buffer, shape: HeaderShape) -> Bool {
        let hasRoom = shapes.all.count < SamplePart.shapeCountMax - 1 || shapes.contains(shape)
        let stored = hasRoom ? shape : HeaderShape()
        block.append(header.range, of: buffer, kind: header.format.kind)
        block.shapes.append(shapes.number(of: stored, digest: stored.digest))
        if block.count == HeaderBlock.countMax { splitBlock() }
        return hasRoom
    }

    /// Writes the headers and removes them.
    /// - Parameter rows: the header of each row; nil to write each one once.
    mutating func move(rows: Vector?, to part: inout PartWriter, scratch: inout Buffer) {
        splitBlock()
        part.add(.shapes, shapes.all.flatMap(\.words))
        part.add(.shape, shapeOfHeader.selected(rows))
        part.add(.template, templateOfHeader.selected(rows))
        part.add(.templates) { templates.move(to: $0, scratch: &scratch) }
        for column in FieldColumn.all {
            guard let field = fields.removeValue(forKey: column) else { continue }
            part.add(.field(column), field.values.selected(rows))
            guard column.attribute.isAddress else { continue }
            part.add(.prefix(column), field.prefixNumbers.selected(rows))
            part.add(.prefixes(column), (0..<AddressPrefixes.wordCount).flatMap(field.prefixes.column))
        }
        shapes = DistinctValues()
        shapeOfHeader = []
        templateOfHeader = []
    }

    @inline(never)
    private mutating func splitBlock() {
        for column in FieldColumn.all {
            let bits = shapes.all.map { $0.bits(of: column) }
            guard bits.contains(where: { $0.mask != 0 }) else { continue }
            var field = fields.removeValue(forKey: column) ?? absentField()
            field.values += block.extract(bits)
            if column.attribute.isAddress {
                field.prefixNumbers += field.prefixes.numbers(extractPrefixes(of: column), count: block.count)
            }
            fields[column] = field
        }
        for var template in block.strings {
            templates.prepare(&template, in: block.bytes)
            let offset = templates.insert(template, in: block.bytes, value: ()).offset
            templateOfHeader.append(templates[offset].number)
        }
        shapeOfHeader += block.shapes
        block.removeAll()
    }

    /// For the headers of all earlier blocks.
    private func absentField() -> Field {
        let zeros = Vector(zeros: shapeOfHeader.count)
        var field = Field(values: zeros, prefixNumbers: zeros)
        if !zeros.isEmpty { _ = field.prefixes.numbers(Array(repeating: [0], count: field.prefixes.width), count: 1) }
        return field
    }

    private mutating func extractPrefixes(of column: FieldColumn) -> [Vector] {
        let shapes = shapes.all
        var words = (0..<AddressPrefixes.wordCount).map { word in
            block.extract(shapes.map { $0.prefixBits(of: column, word: word) })
        }
        let lengths = shapes.map { UInt32($0.address(column)?.count ?? 0) }.gathered(block.shapes)
        let last = words.removeLast()
        return words + [Vector(count: last.count) { last[$0] | lengths[$0] }]
    }
}
