// The dictionaries of all inputs of a merge. The columns of each input are translated to their numbers, and each output
// gets the entries that it uses.

internal import Bytes
internal import Vectors

final class MergedDictionaries {
    private var kinds = Numbering<SampleKind>(), shapes = Numbering<HeaderShape>()
    private var prefixes = TupleNumbering(width: AddressPrefixes.wordCount)
    private let templates = MergedStrings(), records = MergedStrings()

    /// With its slots in the hash table.
    private static let bytesPerKind = 64

    /// The size may exceed the limit by the dictionaries of one part.
    func hasRoom(for part: SamplePart, bytesMax: Int) -> Bool {
        let shapeCount = shapes.count + part.shapes.count { shapes.find($0) == nil }
        let bytes = kinds.count * Self.bytesPerKind + prefixes.byteCount + templates.byteCount + records.byteCount
        return shapeCount <= SamplePart.shapeCountMax && bytes <= bytesMax
    }

    /// Adds the dictionary to which a column of an input refers, if there is one.
    /// - Returns: the column with the merged numbers.
    func insert(_ values: Vector, of section: PartSection, in part: SamplePart) throws -> Vector {
        let numbers: Vector
        switch section {
        case .sample(.kind): numbers = part.kinds.map { UInt32(kinds.number($0)) }
        case .shape: numbers = part.shapes.map { UInt32(shapes.number($0)) }
        case .template: numbers = templates.insert(try part.dictionary(.templates))
        case .sample(.records): numbers = records.insert(try part.dictionary(.records))
        case .prefix(let column):
            let own = try part.prefixes(of: column)
            numbers = prefixes.numbers(own.columns, count: own.count)
        default: return values
        }
        // Samples without records have the number 0 even if the dictionary is empty.
        return (numbers.isEmpty ? [0] : numbers).clampedLookUp(try values.checked(below: max(1, numbers.count)))
    }

    /// Writes the dictionary to which a column of an output refers, if there is one.
    /// - Returns: the column with the part's own numbers.
    func extract(_ values: Vector, of section: PartSection, to part: inout PartWriter) -> Vector {
        var result = values
        func renumber() -> Vector {
            var used = TupleNumbering(width: 1)
            result = used.numbers([values], count: values.count)
            return used.column(0)
        }
        switch section {
        case .sample(.kind): part.add(.kinds, renumber().flatMap { kinds[$0].words })
        case .shape: part.add(.shapes, renumber().flatMap { shapes[$0].words })
        case .template: part.add(.templates) { templates.write(renumber(), to: $0) }
        case .sample(.records): part.add(.records) { records.write(renumber(), to: $0) }
        case .prefix(let column):
            let used = renumber()
            part.add(.prefixes(column), (0..<prefixes.width).flatMap { prefixes.column($0, of: used) })
        default: break
        }
        return result
    }
}

private final class MergedStrings {
    private var all = DictionaryWriter<Void>()
    private var scratch = Buffer()

    var byteCount: Int { all.byteCount }

    /// - Returns: the merged number of each string.
    func insert(_ dictionary: ByteDictionary) -> Vector {
        Vector(count: dictionary.count) { number in
            scratch.removeAll()
            scratch.append(dictionary[number], of: dictionary.bytes)
            var string = PendingString(from: 0, of: &scratch, kind: dictionary.kind(of: number))
            all.prepare(&string, in: scratch)
            let offset = all.insert(string, in: scratch, value: ()).offset
            return all[offset].number
        }
    }

    func write(_ numbers: Vector, to writer: ColumnWriter) {
        all.write(all.count == 0 ? [] : numbers, to: writer, scratch: &scratch)
    }
}
