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
            let text: String = Self.withoutBrackets(written)
            if let address = IPAddress(text) {
                addresses.formUnion([address.description, address.unmapped.description])
            } else if Self.isPattern(text) {
                patterns.append(Self.normalized(text))
            }
        }
    }

    var hasWildcards: Bool { !patterns.isEmpty }

    /// - Parameter text: any value. Only an address can match.
    package func matches(_ text: String) -> Bool {
        if addresses.contains(text) { return true }
        if patterns.isEmpty { return false }
        guard let address = IPAddress(text) else { return false }
        guard address.isIPv6 else { return false }
        // `2001:db8::*` needs the compressed notation, and `2001:db8:0:0:*` the other.
        let notations: [[UInt8]] = [Array(address.description.utf8), Self.uncompressed(address)]
        return patterns.contains { pattern in notations.contains { Wildcards.pattern(pattern, matches: $0) } }
    }

    private static func withoutBrackets(_ text: String) -> String {
        guard text.hasPrefix("["), text.hasSuffix("]") else { return text }
        return String(text.dropFirst().dropLast())
    }

    private static func isPattern(_ text: String) -> Bool {
        guard text.contains("*") else { return false }
        return text.allSatisfy { $0.isHexDigit || ":*".contains($0) }
    }

    private static func normalized(_ pattern: String) -> [UInt8] {
        let groups: [Substring] = pattern.uppercased().split(separator: ":", omittingEmptySubsequences: false)
        return Array(groups.map(withoutLeadingZeros).joined(separator: ":").utf8)
    }

    private static func withoutLeadingZeros(_ group: Substring) -> String {
        guard let number = UInt16(group, radix: 16) else { return String(group) }
        return hexadecimal(number)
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
