// A row-major matrix for the values of counter tables. Many columns say little at all ports of an agent: errors are 0,
// unsupported counters are absent, and a status is 0 or 1. Such a column takes two bits per row until it gets another
// value.
//
// ```
// row: | codes of the narrow columns | first wide column | second wide column | …
// ```

/// A type with four common values, which have the codes 0 to 3.
protocol PackedValue {
    associatedtype Word: FixedWidthInteger & UnsignedInteger & Sendable

    init(word: Word)
    var word: Word { get }
    init(code: Word)
    /// nil unless it is one of the common values.
    var code: Word? { get }
}

struct PackedRows<Value: PackedValue>: Sendable {
    private var words: [Value.Word] = []
    /// A bit for each column that has a code instead of a word. A wide column never becomes narrow again.
    private var narrowColumns: UInt32
    /// Words per row.
    private(set) var stride: Int

    init(columnCount: Int) {
        let narrowCount = min(columnCount, Value.Word.bitWidth / 2)
        narrowColumns = ~(UInt32.max << narrowCount)
        stride = columnCount == 0 ? 0 : 1 + columnCount - narrowCount
    }

    subscript(row: Int, column: Int) -> Value {
        @inline(__always) get {
            guard isNarrow(column) else { return Value(word: words[row * stride + offset(ofWide: column)]) }
            return Value(code: words[row * stride] &>> (2 &* column) & 3)
        }
        @inline(__always) set {
            if isNarrow(column) {
                if let code = newValue.code { return setCode(code, row: row, column: column) }
                widen(column)
            }
            words[row * stride + offset(ofWide: column)] = newValue.word
        }
    }

    /// Adds a row whose values all have the code 0.
    mutating func appendRow() {
        guard stride > 0 else { return }
        words.append(0)
        words += repeatElement(Value(code: 0).word, count: stride - 1)
    }

    /// Replaces a row with the last one.
    mutating func removeRow(_ row: Int) {
        let last = words.count - stride
        for offset in 0..<stride { words[row * stride + offset] = words[last + offset] }
        words.removeLast(stride)
    }

    mutating func reserveRows(_ count: Int) { words.reserveCapacity(count * stride) }

    @inline(__always)
    private func isNarrow(_ column: Int) -> Bool { narrowColumns >> UInt(bitPattern: column) & 1 == 1 }

    @inline(__always)
    private func offset(ofWide column: Int) -> Int {
        let narrowBefore = narrowColumns & ~(UInt32.max << UInt(bitPattern: column))
        return 1 &+ column &- narrowBefore.nonzeroBitCount
    }

    @inline(__always)
    private mutating func setCode(_ code: Value.Word, row: Int, column: Int) {
        let shift = 2 &* column
        let difference = (words[row * stride] &>> shift & 3) ^ code
        if difference != 0 { words[row * stride] ^= difference &<< shift }
    }

    @inline(never)
    private mutating func widen(_ column: Int) {
        let inserted = offset(ofWide: column)
        var wider: [Value.Word] = []
        wider.reserveCapacity(words.capacity / stride * (stride + 1))
        for row in 0..<words.count / stride {
            for offset in 0..<inserted { wider.append(words[row * stride + offset]) }
            wider.append(self[row, column].word)
            for offset in inserted..<stride { wider.append(words[row * stride + offset]) }
        }
        words = wider
        narrowColumns &= ~(1 << column)
        stride += 1
    }

    // MARK: Prefetching

    mutating func prefetchHeader() { words.prefetchHeader() }
    mutating func prefetchFirst() { words.prefetchFirst() }
    mutating func prefetch(row: Int) { words.prefetch(row * stride..<(row + 1) * stride) }

    @inline(__always)
    mutating func prefetch(row: Int, column: Int) {
        words.prefetch(row &* stride &+ (isNarrow(column) ? 0 : offset(ofWide: column)))
    }
}

extension Double: PackedValue {
    init(word: UInt64) { self.init(bitPattern: word) }
    var word: UInt64 { bitPattern }

    @inline(__always)
    init(code: UInt64) {
        switch code {
        case 0: self = .nan
        case 1: self = .missing
        case 2: self = 0
        default: self = 1
        }
    }

    var code: UInt64? {
        switch bitPattern {
        case (0.0).bitPattern: 2
        case (1.0).bitPattern: 3
        case Double.nan.bitPattern: 0
        case Double.missing.bitPattern: 1
        default: nil
        }
    }
}

/// Agents report an unsupported counter as the maximum.
extension UInt32: PackedValue {
    init(word: UInt32) { self = word }
    var word: UInt32 { self }
    init(code: UInt32) { self = code == 3 ? .max : code }

    var code: UInt32? {
        if self == .max { return 3 }
        return self < 3 ? self : nil
    }
}
