// The dictionary of one address column. A prefix is an IP or MAC address without its last 16 bits, so a data centre has
// few of them however many hosts it has.
//
// An address filter first compares the last 16 bits, so it needs no index.

internal import Bytes
internal import FlowLanguage
internal import Vectors

struct AddressPrefixes {
    /// The bytes as big-endian words, filled with zeros. The lowest byte of the last one has the length of the address,
    /// or 0 for none. The first words of all prefixes come first.
    private let words: Vector
    let count: Int

    static let wordCount = 4

    init(words: Vector) {
        self.words = words
        count = words.count / Self.wordCount
    }

    subscript(number: UInt32, word: Int) -> UInt32 { words[word * count + Int(number)] }

    var columns: [Vector] { (0..<Self.wordCount).map { Vector(words[($0 * count)...].prefix(count)) } }

    /// Replaces `component` by the address as a part of a packed key, or by nothing.
    func pack(_ number: UInt32, suffix: UInt32, into component: inout Buffer) {
        component.removeAll()
        let byteCount = byteCount(number)
        guard let tag = PackedKey.addressTag(byteCount: byteCount) else { return }
        component.append(tag)
        for word in 0..<Self.wordCount { component.append(word: self[number, word]) }
        component.removeAll(from: 1 + byteCount - 2)
        component.append(UInt16(truncatingIfNeeded: suffix).bigEndian)
    }

    func ipAddress(_ number: UInt32, suffix: UInt32) -> IPAddress {
        guard byteCount(number) == 16 else { return IPAddress(v4: self[number, 0] | suffix) }
        return IPAddress(
            v6High: UInt64(high: self[number, 0], low: self[number, 1]),
            low: UInt64(high: self[number, 2], low: self[number, 3] & 0xFFFF_0000 | suffix))
    }

    func macAddress(_ number: UInt32, suffix: UInt32) -> MACAddress {
        MACAddress(UInt64(self[number, 0]) << 16 | UInt64(suffix & 0xFFFF))
    }

    private func byteCount(_ number: UInt32) -> Int { Int(self[number, Self.wordCount - 1] & 0xFF) }
}
