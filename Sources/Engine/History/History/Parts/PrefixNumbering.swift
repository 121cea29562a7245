// Collects the `AddressPrefixes` of all address columns of a part. Within each column, they are numbered from 1.

internal import Bytes
internal import Vectors

struct PrefixNumbering {
    struct Prefix: NumberingKey, BitwiseCopyable {
        /// The address as a 128-bit number. Its last two bytes are replaced by its column and its length.
        fileprivate var high: UInt64 = 0, low: UInt64 = 0

        fileprivate init() {}

        @inline(always)
        init(high: UInt64, low: UInt64, byteCount: UInt8, column: UInt8) {
            self.high = high
            self.low = low & ~0xFFFF | UInt64(column) << 8 | UInt64(byteCount)
        }

        @inline(always)
        func addWords(to hasher: inout KeyedHasher) {
            hasher.combine(high)
            hasher.combine(low)
        }

        fileprivate var column: Int { Int(low >> 8 & 0xFF) }

        /// See ``AddressPrefixes``.
        fileprivate func word(_ index: Int) -> UInt32 {
            let byteCount = low & 0xFF
            let bytes = (UInt128(high) << 64 | UInt128(low & ~0xFFFF)) << (128 - 8 * byteCount)
            return UInt32(truncatingIfNeeded: (bytes | UInt128(byteCount)) >> (96 - 32 * index))
        }
    }

    private var all = Numbering<Prefix>()
    /// By the number in `all`.
    private var numberInColumn = Vector()
    private var countByColumn = Vector(zeros: FieldColumn.all.count)

    @inline(always)
    mutating func number(of prefix: Prefix) -> UInt32 {
        let index = all.number(prefix)
        if index == numberInColumn.count {
            countByColumn[prefix.column] += 1
            numberInColumn.append(countByColumn[prefix.column])
        }
        return numberInColumn[index]
    }

    /// - Parameter withAbsent: whether to begin with the entry for no address.
    func words(of column: FieldColumn, withAbsent: Bool) -> Vector {
        let wanted = column.index
        let prefixes = (withAbsent ? [Prefix()] : []) + all.values.filter { $0.column == wanted }
        return (0..<AddressPrefixes.wordCount).flatMap { index in prefixes.map { $0.word(index) } }
    }
}
