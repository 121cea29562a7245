// Matches IPv6 addresses by value. Weir prints them in upper case and compressed, and users write them in any notation:
// `2001:db8:0:a::1`, `2001:0db8:0000:000a:0:0:0:1`, `[2001:db8:0:a:*]`.

internal import Bytes

package struct AddressPatterns: Hashable, Sendable {
    /// As Weir prints them.
    private(set) var addresses: Set<String> = []
    /// In upper case, and without leading zeros.
    private var patterns: [[UInt8]] = []

    /// - Parameter texts: those that are neither an IPv6 address nor a pattern for one are left out.
    package init(_ texts: [String]) {
        for written in texts where written.utf8.contains(UInt8(ascii: ":")) {
            let isBracketed: Bool = written.hasPrefix("[") && written.hasSuffix("]")
            let text: String = isBracketed ? String(written.dropFirst().dropLast()) : written
            if let address = IPAddress(text) {
                addresses.formUnion([address.description, address.unmapped.description])
            } else if text.contains("*"), text.allSatisfy({ $0.isHexDigit || $0 == ":" || $0 == "*" }) {
                patterns.append(Self.normalized(text))
            }
        }
    }

    var hasWildcards: Bool { !patterns.isEmpty }

    /// - Parameter text: any value. Only an address can match.
    package func matches(_ text: String) -> Bool {
        if addresses.contains(text) { return true }
        guard !patterns.isEmpty, let address = IPAddress(text), address.isIPv6 else { return false }
        // `2001:db8::*` needs the compressed notation, and `2001:db8:0:0:*` the other.
        let notations: [[UInt8]] = [Array(address.description.utf8), Self.uncompressed(address)]
        return patterns.contains { pattern in notations.contains { Wildcards.pattern(pattern, matches: $0) } }
    }

    private static func normalized(_ pattern: String) -> [UInt8] {
        let groups: [String] = pattern.uppercased().split(separator: ":", omittingEmptySubsequences: false).map {
            group in
            UInt16(group, radix: 16).map(hexadecimal) ?? String(group)
        }
        return Array(groups.joined(separator: ":").utf8)
    }

    private static func uncompressed(_ address: IPAddress) -> [UInt8] {
        let shifts: [UInt64] = [48, 32, 16, 0]
        let groups: [UInt16] = [address.high, address.low].flatMap { half in
            shifts.map { UInt16(truncatingIfNeeded: half >> $0) }
        }
        return Array(groups.map(hexadecimal).joined(separator: ":").utf8)
    }

    private static func hexadecimal(_ group: UInt16) -> String { String(group, radix: 16, uppercase: true) }
}
