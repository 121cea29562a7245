// The shapes of a part as flat tables, with which `HeaderSplitter` reads all fields of a header in one pass.

internal import Bytes

struct SplitPlans: ~Copyable {
    struct Number: BitwiseCopyable {
        let bits: HeaderBits, column: Int
    }

    /// An address is read as two words that end where it does, so neither extends beyond the header.
    struct Address: BitwiseCopyable {
        let highOffset: Int, lowOffset: Int
        let highMask: UInt64, lowMask: UInt64
        let byteCount: UInt8, column: UInt8

        fileprivate init(_ bytes: Range<Int>, column: FieldColumn) {
            let isLong = bytes.count > 8
            highOffset = isLong ? bytes.lowerBound : 0
            highMask = isLong ? .max : 0
            lowOffset = bytes.upperBound - 8
            lowMask = ~(UInt64.max << (8 * bytes.count))
            byteCount = UInt8(bytes.count)
            self.column = UInt8(column.index)
        }
    }

    /// Where the entries of a shape begin.
    struct Offsets: BitwiseCopyable {
        var numbers = 0, addresses = 0, masks = 0
    }

    private var numbers = Buffer(), addresses = Buffer(), masks = Buffer()
    private var offsets = Slab(repeating: Offsets(), count: 1)

    var count: Int { offsets.count &- 1 }

    @inline(always)
    func numbers(of shape: Int) -> BufferView<Number> {
        numbers.view(offsets[shape].numbers..<offsets[shape &+ 1].numbers)
    }

    @inline(always)
    func addresses(of shape: Int) -> BufferView<Address> {
        addresses.view(offsets[shape].addresses..<offsets[shape &+ 1].addresses)
    }

    /// The bits of all fields, for each word of the header up to the last field.
    @inline(always)
    func masks(of shape: Int) -> BufferView<UInt64> { masks.view(offsets[shape].masks..<offsets[shape &+ 1].masks) }

    @inline(never)
    mutating func append(_ shape: HeaderShape) {
        for column in FieldColumn.all {
            let bits = shape.bits(of: column)
            guard bits.mask != 0 else { continue }
            addMask(bits)
            if let bytes = shape.address(column) {
                addresses.append(Address(bytes, column: column))
                for word in 0..<AddressPrefixes.wordCount { addMask(shape.prefixBits(of: column, word: word)) }
            } else {
                numbers.append(Number(bits: bits, column: column.index))
            }
        }
        masks.pad(to: 8)
        offsets.append(Offsets(numbers: numbers.count, addresses: addresses.count, masks: masks.count))
    }

    private mutating func addMask(_ bits: HeaderBits) {
        let offset = offsets[count].masks + bits.offset
        masks.append(zeros: max(0, offset + 4 - masks.count))
        masks[offset, as: UInt32.self] |= bits.mask.bigEndian
    }
}
