// The addresses of which a sample needs one to pass a filter. Searching stored bytes for them is much cheaper than
// decoding the sample, and finds them in any header or record.

internal import Bytes

package struct RequiredAddresses: Sendable {
    /// The last three bytes of an address, or of the complete bytes of a prefix. They tell hosts apart best.
    package struct Fragment: Hashable, Sendable {
        package let first: UInt8, second: UInt8, third: UInt8

        package static let byteCount = 3
    }

    package let fragments: [Fragment]

    /// With more, the search takes as long as the evaluation.
    private static let fragmentsMax = 16
    private static let keys: Set<Substring> = [
        "ipsource", "ipdestination", "ip6source", "ip6destination", "arpipsender", "arpiptarget", "macsource",
        "macdestination",
    ]

    /// nil if samples can pass without any particular address.
    package init?(filter: String?) {
        guard let filter, var reader = try? FilterReader(filter), let condition = try? reader.read(),
            let fragments = Self.fragments(of: condition), fragments.count <= Self.fragmentsMax
        else { return nil }
        self.fragments = Array(fragments)
    }

    /// May be true by chance. Does not apply to custom flows, which can have addresses as text.
    package func mayOccur(in bytes: RawSpan) -> Bool {
        for fragment in fragments where fragment.mayOccur(in: bytes) { return true }
        return false
    }

    private static func fragments(of condition: Condition) -> Set<Fragment>? {
        switch condition {
        case .not: return nil
        case .all(let conditions):
            // Independent of the order, so that both directions between two hosts require the same addresses.
            return conditions.compactMap(fragments).min { ($0.count, $0.hashValue) < ($1.count, $1.hashValue) }
        case .any(let conditions): return union(conditions.map(fragments))
        case .compare(let comparison):
            guard !comparison.isPattern, !comparison.isNegated, isAddress(comparison.subject) else { return nil }
            return union(comparison.items.map { fragments(ofValue: $0.text) })
        }
    }

    private static func union(_ alternatives: [Set<Fragment>?]) -> Set<Fragment>? {
        alternatives.contains(nil) ? nil : Set(alternatives.flatMap { $0 ?? [] })
    }

    private static func isAddress(_ term: Term) -> Bool {
        if term.name == "or" { return term.arguments.allSatisfy(isAddress) }
        return term.parts.count == 1 && isAddress(term.parts[0])
    }

    private static func isAddress(_ part: Term.Part) -> Bool {
        if let nested = part.nested { return isAddress(nested) }
        let withoutOccurrence = part.text.prefix { $0 != "." }
        return keys.contains(withoutOccurrence) || EndKey(name: part.text)?.field.isAddress == true
    }

    /// A text such as 192.168.100.200 is valid both as an IP and as a MAC address.
    private static func fragments(ofValue text: String) -> Set<Fragment>? {
        var readings: [ArraySlice<UInt8>] = []
        if let (address, length) = AddressTable.prefix(text) {
            let all = (bytes(of: address.high) + bytes(of: address.low)).suffix(address.isIPv6 ? 16 : 4)
            readings.append(all.prefix(Int(length) / 8))
        }
        if let digits = ValueReading.mac.spellings(of: text).first, let mac = UInt64(digits, radix: 16) {
            readings.append(bytes(of: mac).suffix(6))
        }
        guard !readings.isEmpty, readings.allSatisfy({ $0.count >= Fragment.byteCount }) else { return nil }
        return Set(readings.map(Fragment.init(endOf:)))
    }

    private static func bytes(of word: UInt64) -> [UInt8] {
        (0..<8).reversed().map { (index: Int) in UInt8(truncatingIfNeeded: word >> (8 * index)) }
    }
}

extension RequiredAddresses.Fragment {
    fileprivate init(endOf bytes: ArraySlice<UInt8>) {
        let last = Array(bytes.suffix(Self.byteCount))
        self.init(first: last[0], second: last[1], third: last[2])
    }

    /// Compares eight positions at a time.
    fileprivate func mayOccur(in bytes: RawSpan) -> Bool {
        let ones: UInt64 = 0x0101_0101_0101_0101
        let lastStart = bytes.byteCount - 8 - (Self.byteCount - 1)
        guard lastStart >= 0 else { return bytes.byteCount >= Self.byteCount }
        for step in 0...(lastStart + 7) / 8 {
            let start = min(8 &* step, lastStart)
            var differences = bytes.bigEndianWord(at: start) ^ (ones &* UInt64(first))
            differences |= bytes.bigEndianWord(at: start &+ 1) ^ (ones &* UInt64(second))
            differences |= bytes.bigEndianWord(at: start &+ 2) ^ (ones &* UInt64(third))
            let hasZeroByte = (differences &- ones) & ~differences & (ones << 7) != 0
            if hasZeroByte { return true }
        }
        return false
    }
}
