// The two forms in which a column can be stored: the smallest, and the fastest to read. `StoredColumn` has the format.

internal import Vectors

struct ColumnEncodings {
    private var codes: Vector
    private var dictionary = Vector()
    private let packing: BitPacking
    /// nil if it would save nothing.
    private var compressed: [UInt8]?

    /// zstd cannot shrink less than this.
    private static let compressedBytesMin = 32
    /// So many rows show whether a dictionary may be small enough.
    private static let probeRows = 1_024

    /// nil if all values are zero.
    /// - Parameter keys: by which the values may be predictable.
    init?(_ values: Vector, keys: Vector?, _ writer: ColumnWriter) {
        let direct = BitPacking(for: values.isEmpty ? [0] : values)
        guard direct.base > 0 || direct.width > 0 else { return nil }
        codes = values
        if direct.width > 8, let found = Self.dictionary(of: values) { (dictionary, codes) = found }
        packing = dictionary.isEmpty ? direct : BitPacking(for: codes)
        guard packing.byteCount(of: codes.count) > Self.compressedBytesMin else { return }
        let residuals = keys.map(codes.residuals)
        if let residuals, isWorthPredicting(residuals) {
            compressed = compress(residuals, as: .predicted, writer)
        } else {
            compressed = compress(codes, as: .compressed, writer)
        }
        if bytesForSpeed <= 0 { compressed = nil }
    }

    var smallest: [UInt8] { compressed ?? fastest }
    var fastest: [UInt8] { packedHead + packing.pack(codes) }

    /// The difference between their sizes.
    var bytesForSpeed: Int { compressed.map { packedHead.count + packing.byteCount(of: codes.count) - $0.count } ?? 0 }

    private var packedHead: [UInt8] { head(.packed, followedBy: [Int(packing.base), packing.width]) }

    /// The keys must predict at least half of the changes; zstd finds the runs itself.
    private func isWorthPredicting(_ residuals: Vector) -> Bool {
        2 * (codes.count - residuals.zeroCount) < codes.count - codes.repeatCount
    }

    private func compress(_ values: Vector, as codec: ColumnCodec, _ writer: ColumnWriter) -> [UInt8] {
        let varying = values.varyingBits
        var constant = values[0]
        let frames = (0..<4).map { byte -> [UInt8] in
            let mask = UInt32(0xFF) << (8 * byte)
            guard varying & mask != 0 else { return [] }
            constant &= ~mask
            return writer.compress(plane: values.plane(byte))
        }
        return frames.reduce(into: head(codec, followedBy: [Int(constant)] + frames.map(\.count))) { $0 += $1 }
    }

    private func head(_ codec: ColumnCodec, followedBy numbers: [Int]) -> [UInt8] {
        let all = [codec.rawValue, codes.count, dictionary.count] + dictionary.map(Int.init) + numbers
        return all.reduce(into: []) { $0.append(leb128: $1) }
    }

    /// nil if too many values are distinct.
    private static func dictionary(of values: Vector) -> (values: Vector, codes: Vector)? {
        let countMax = min(StoredColumn.dictionaryCountMax, values.count / 8)
        guard countMax > 1 else { return nil }
        var numbering = TupleNumbering(width: 1)
        var codes = Vector()
        while codes.count < values.count {
            let rows = Vector(values[codes.count...].prefix(probeRows + codes.count))
            codes += numbering.numbers([rows], count: rows.count)
            guard numbering.count <= countMax else { return nil }
        }
        return (numbering.column(0), codes)
    }
}

extension [UInt8] {
    mutating func append(leb128 number: Int) {
        var rest = number
        while rest >= 0x80 {
            append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        append(UInt8(rest))
    }
}
