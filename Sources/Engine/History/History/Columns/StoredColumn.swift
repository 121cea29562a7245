// A column of 32-bit numbers in a part. It begins with unsigned LEB128 numbers:
//
//     codec, number of rows, size of the dictionary (0 for none), its values; with one, the column has their indices
//     packed       base, width; then the bits (`BitPacking`)
//     compressed   the bytes that are constant; for each of the four bytes the size of its zstd frame, or 0; the frames
//     predicted    the same for the residuals, with the samples' headers as their keys
//
// An empty section stands for any number of zeros.

internal import Bytes
internal import Vectors

enum ColumnCodec: Int {
    case packed, compressed, predicted
}

struct StoredColumn {
    let codec: ColumnCodec
    let count: Int
    private let dictionary: Vector
    private let body: SectionReader

    static let dictionaryCountMax = 256
    /// The dictionary of kinds is the longest column.
    private static let countMax = SampleKind.wordCount * SamplePart.sampleCountMax

    /// - Parameter section: not empty, and followed by the padding of `BitPacking`.
    init(_ section: SectionReader) throws {
        var section = section
        guard let codec = ColumnCodec(rawValue: try section.number()) else { throw DamagedFrame() }
        self.codec = codec
        count = try section.number(max: Self.countMax)
        dictionary = try (0..<section.number(max: Self.dictionaryCountMax)).map { _ in UInt32(try section.number()) }
        body = section
    }

    /// For the codec `packed`.
    /// - Parameter rows: nil for all.
    func unpack(rows: Vector?) throws -> Vector {
        var body = body
        guard let packing = BitPacking(base: UInt32(try body.number()), width: try body.number()) else {
            throw DamagedFrame()
        }
        let bits = try body.take(packing.byteCount(of: count))
        return try lookUp(bits.withPaddedBytes { packing.unpack($0, count: count, rows: rows) })
    }

    /// For the other codecs.
    /// - Parameter keys: of the prediction.
    func decompress(with reader: ColumnReader, keys: Vector?) throws -> Vector {
        let values = try planes(with: reader).values(of: nil)
        guard codec == .predicted else { return try lookUp(values) }
        guard let keys, keys.count == count else { throw DamagedFrame() }
        return try lookUp(values.restored(predictedBy: keys))
    }

    /// The first step of ``decompress(with:keys:)``.
    func planes(with reader: ColumnReader) throws -> BytePlanes {
        var body = body
        var planes = BytePlanes(constant: UInt32(try body.number()), count: count)
        let sizes = try (0..<4).map { _ in try body.number() }
        for (byte, size) in sizes.enumerated() where size > 0 {
            planes.varying.append((byte, try body.take(size).withBytes { try reader.decompress($0, count: count) }))
        }
        return planes
    }

    func lookUp(_ codes: Vector) throws -> Vector {
        dictionary.isEmpty ? codes : dictionary.clampedLookUp(try codes.checked(below: dictionary.count))
    }
}

/// The decompressed bytes of a column. Joining them often takes longer than decompressing them.
struct BytePlanes {
    fileprivate let constant: UInt32, count: Int
    fileprivate var varying: [(byte: Int, plane: [UInt8])] = []

    /// - Parameter rows: nil for all.
    func values(of rows: Vector?) -> Vector {
        var values = Vector(repeating: constant, count: rows?.count ?? count)
        for (byte, plane) in varying { values.insert(plane: plane.selected(rows), at: byte) }
        return values
    }
}

/// Some bytes of a part. They come from disk, so every size is checked.
struct SectionReader {
    private let part: [UInt8]
    private var range: Range<Int>

    init(_ part: [UInt8]) {
        self.part = part
        range = part.indices.dropLast(BitPacking.paddingBytes)
    }

    var count: Int { range.count }
    var isEmpty: Bool { range.isEmpty }

    mutating func number(max: Int = Int(UInt32.max)) throws -> Int {
        var number = 0
        for shift in stride(from: 0, to: 32, by: 7) {
            guard let offset = range.popFirst() else { break }
            number |= Int(part[offset] & 0x7F) << shift
            guard number <= max else { break }
            if part[offset] < 0x80 { return number }
        }
        throw DamagedFrame()
    }

    mutating func take(_ byteCount: Int) throws -> SectionReader {
        guard byteCount <= range.count else { throw DamagedFrame() }
        var taken = self
        taken.range = range.prefix(byteCount)
        range.removeFirst(byteCount)
        return taken
    }

    func withBytes<Result>(_ body: (RawSpan) throws -> Result) rethrows -> Result {
        // Any bytes are valid values.
        try body(unsafe part.span.bytes.extracting(range))
    }

    fileprivate func withPaddedBytes<Result>(_ body: (RawSpan) -> Result) -> Result {
        // Any bytes are valid values.
        body(unsafe part.span.bytes.extracting(droppingFirst: range.lowerBound))
    }
}

extension Vector {
    /// For stored numbers that are used as indices.
    func checked(below limit: Int) throws -> Vector {
        guard allAre(below: limit) else { throw DamagedFrame() }
        return self
    }
}
