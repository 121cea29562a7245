// The text of a scrape while it is written. A line consists of about ten short pieces, and appending one to an array
// costs several times as much as copying it.

@safe
final class LineBuffer {
    private var base = UnsafeMutableRawPointer.allocate(byteCount: 0, alignment: 1)
    private var capacity = 0
    private(set) var count = 0

    deinit { unsafe base.deallocate() }

    @inline(never)
    func reserve(_ byteCount: Int) {
        guard byteCount > capacity else { return }
        let larger = UnsafeMutableRawPointer.allocate(byteCount: byteCount, alignment: 1)
        unsafe larger.copyMemory(from: base, byteCount: count)
        unsafe base.deallocate()
        unsafe base = larger
        capacity = byteCount
    }

    /// Removes and returns the text.
    func take() -> [UInt8] {
        defer { count = 0 }
        return unsafe Array(UnsafeBufferPointer(start: base.assumingMemoryBound(to: UInt8.self), count: count))
    }

    @inline(always)
    func append(_ bytes: [UInt8]) { unsafe bytes.withUnsafeBufferPointer { unsafe append($0) } }

    @inline(always)
    func append(_ range: Range<Int>, of bytes: [UInt8]) {
        precondition(range.lowerBound >= 0 && range.upperBound <= bytes.count, "BUG: a range outside the text")
        unsafe bytes.withUnsafeBufferPointer { unsafe append(UnsafeBufferPointer(rebasing: $0[range])) }
    }

    @inline(always)
    func append(literal: StaticString) {
        unsafe append(UnsafeBufferPointer(start: literal.utf8Start, count: literal.utf8CodeUnitCount))
    }

    func append(_ text: consuming String) { text.withUTF8 { unsafe append($0) } }

    /// Appends a label's value, with escapes.
    func append(escaping value: String) {
        let start = count
        append(value)
        // In bounds: these bytes have just been written.
        for offset in start..<count
        where PrometheusText.needsEscape(unsafe base.load(fromByteOffset: offset, as: UInt8.self)) {
            count = start
            return append(PrometheusText.escaped(value))
        }
    }

    func append(decimal number: UInt64) {
        var digitCount = 1
        var rest = number
        while rest >= 10 {
            rest /= 10
            digitCount += 1
        }
        let digits = unsafe extend(by: digitCount)
        rest = number
        for offset in (0..<digitCount).reversed() {
            unsafe digits.storeBytes(of: UInt8(ascii: "0") + UInt8(rest % 10), toByteOffset: offset, as: UInt8.self)
            rest /= 10
        }
    }

    @inline(always)
    private func append(_ bytes: UnsafeBufferPointer<UInt8>) {
        guard let start = bytes.baseAddress else { return }
        unsafe extend(by: bytes.count).copyMemory(from: start, byteCount: bytes.count)
    }

    /// All writes go through here.
    /// - Returns: the address of the new bytes, which the caller must set.
    @inline(always)
    private func extend(by byteCount: Int) -> UnsafeMutableRawPointer {
        if byteCount > capacity - count { reserve(2 * (count + byteCount)) }
        defer { count += byteCount }
        return unsafe base + count
    }
}
