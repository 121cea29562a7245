// The format of values in messages between the nodes of a cluster: the fields of a type in order, without names or tags. The
// node protocol's version determines these fields. Optional ones are in TaggedFields.swift.
//
//     unsigned   1–10 bytes   seven bits a byte, lowest first, the high bit says that more follow (LEB128)
//     signed     1–10 bytes   zigzag: 0, -1, 1, -2 … as unsigned 0, 1, 2, 3 …
//     word       8 bytes      least significant byte first
//     number     8 bytes      bit pattern of the Double as a word
//     bytes      unsigned n, then n bytes
//     list       unsigned n, then n values
//     dictionary list of keys and values, by ascending key
//     optional   0, or 1 and the value

package struct WireWriter: Sendable {
    package let format: WireFormat
    private var positionalBytes: [UInt8] = []
    private var taggedFields = TaggedFieldWriter()

    package init(_ format: WireFormat = .positional, reservingBytes count: Int = 0) {
        self.format = format
        positionalBytes.reserveCapacity(count)
    }

    /// The complete message.
    package var bytes: [UInt8] {
        format == .tagged ? taggedFields.message(positionalBytes: positionalBytes) : positionalBytes
    }

    package mutating func write(byte: UInt8) { positionalBytes.append(byte) }

    package mutating func write(unsigned value: UInt64) {
        var rest = value
        if rest >> 56 != 0 {
            // Time stamps are this large, and one `append` is much faster than eight.
            var word: UInt64 = 0
            for index in 0..<8 { word |= (rest >> (7 * index) & 0x7f | 0x80) << (8 * index) }
            write(word: word)
            rest >>= 56
        }
        while rest >= 0x80 {
            positionalBytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        positionalBytes.append(UInt8(truncatingIfNeeded: rest))
    }

    package mutating func write(signed value: Int64) {
        write(unsigned: UInt64(bitPattern: value << 1 ^ value >> 63))
    }

    package mutating func write(word: UInt64) {
        unsafe withUnsafeBytes(of: word.littleEndian) { unsafe positionalBytes.append(contentsOf: $0) }
    }

    package mutating func write(number: Double) { write(word: number.bitPattern) }

    package mutating func write(bytes other: [UInt8]) {
        write(unsigned: UInt64(other.count))
        positionalBytes += other
    }

    package mutating func write(text: String) {
        write(unsigned: UInt64(text.utf8.count))
        positionalBytes += text.utf8
    }

    package mutating func write(_ value: some WireCodable) { value.encode(into: &self) }

    /// Attaches an optional field to the current position. The positional format omits it.
    package mutating func write<Value: WireCodable>(_ value: Value?, tag: WireTag) {
        guard format == .tagged, let value else { return }
        taggedFields.add(value.encoded(.tagged), tag: tag.rawValue, at: positionalBytes.count)
    }

    /// Attaches an optional field that takes no room while it is false.
    package mutating func write(flag: Bool, tag: WireTag) {
        if flag { write(true, tag: tag) }
    }
}
