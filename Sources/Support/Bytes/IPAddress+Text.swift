// Addresses as text: how the REST API prints them, and the spellings that it reads.

extension IPAddress: CustomStringConvertible, LosslessStringConvertible {
    /// IPv4 dotted; IPv6 compressed as RFC 5952 section 4 says, but in upper case, as the REST API prints addresses.
    public var description: String {
        guard isIPv6 else {
            return "\(low >> 24 & 255).\(low >> 16 & 255).\(low >> 8 & 255).\(low & 255)"
        }
        let groups = self.groups
        let gap = IPAddress.longestZeroRun(groups)
        var text = ""
        var index = 0
        while index < 8 {
            if index == gap.lowerBound, !gap.isEmpty {
                text += "::"
                index = gap.upperBound
                continue
            }
            if index > 0, index != gap.upperBound || gap.isEmpty { text += ":" }
            text += String(groups[index], radix: 16, uppercase: true)
            index += 1
        }
        return text
    }

    /// Reads either family in any usual spelling (upper or lower case, compressed or not, dotted tail); nil for
    /// anything else, a zone index or leading zeros in a dotted part included.
    public init?(_ text: String) {
        guard text.utf8.count <= 45 else { return nil }
        if !text.utf8.contains(UInt8(ascii: ":")) {
            guard let v4 = IPAddress.parseDotted(text[...]) else { return nil }
            self.init(v4: v4)
            return
        }
        guard let groups = IPAddress.parseGroups(text) else { return nil }
        let high = groups[0..<4].reduce(UInt64(0)) { $0 << 16 | UInt64($1) }
        let low = groups[4..<8].reduce(UInt64(0)) { $0 << 16 | UInt64($1) }
        self.init(v6High: high, low: low)
    }

    private var groups: [UInt16] {
        (0..<8).map { (index: Int) in
            let half = index < 4 ? high : low
            let shift: Int = 48 - 16 * (index & 3)
            return UInt16(truncatingIfNeeded: half >> shift)
        }
    }

    /// The first longest run of at least two zero groups; empty when there is none.
    private static func longestZeroRun(_ groups: [UInt16]) -> Range<Int> {
        var best = 0..<0
        var start = 0
        for index in 0...8 where index == 8 || groups[index] != 0 {
            if index - start >= 2, index - start > best.count { best = start..<index }
            start = index + 1
        }
        return best
    }

    private static func parseDotted(_ text: Substring) -> UInt32? {
        var value: UInt32 = 0
        var octet: UInt32?
        var dotCount = 0
        for byte in text.utf8 {
            if byte == UInt8(ascii: "."), let complete = octet.take() {
                value = value << 8 | complete
                dotCount += 1
                continue
            }
            let hasLeadingZero = octet == 0
            guard (0x30...0x39).contains(byte), !hasLeadingZero else { return nil }
            let extended = 10 * (octet ?? 0) + UInt32(byte - 0x30)
            guard extended <= 255 else { return nil }
            octet = extended
        }
        guard dotCount == 3, let octet else { return nil }
        return value << 8 | octet
    }

    private static func parseGroups(_ text: String) -> [UInt16]? {
        let halves = text.split(separator: "::", maxSplits: 2, omittingEmptySubsequences: false)
        guard halves.count <= 2 else { return nil }
        var parsed: [[UInt16]] = []
        for (index, half) in halves.enumerated() {
            guard let part = parseHalf(half, isLast: index == halves.count - 1) else { return nil }
            parsed.append(part)
        }
        if parsed.count == 1 { return parsed[0].count == 8 ? parsed[0] : nil }
        let missing = 8 - parsed[0].count - parsed[1].count
        guard missing >= 1 else { return nil }
        return parsed[0] + [UInt16](repeating: 0, count: missing) + parsed[1]
    }

    private static func parseHalf(_ half: Substring, isLast: Bool) -> [UInt16]? {
        if half.isEmpty { return [] }
        var groups: [UInt16] = []
        let parts = half.split(separator: ":", omittingEmptySubsequences: false)
        for (index, part) in parts.enumerated() {
            if isLast, index == parts.count - 1, part.utf8.contains(UInt8(ascii: ".")) {
                guard let v4 = parseDotted(part) else { return nil }
                groups += [UInt16(v4 >> 16), UInt16(v4 & 0xFFFF)]
                continue
            }
            guard (1...4).contains(part.utf8.count), part.utf8.allSatisfy(isHexDigit), let group = UInt16(part, radix: 16)
            else { return nil }
            groups.append(group)
        }
        return groups.count <= 8 ? groups : nil
    }

    /// Necessary because `UInt16(_:radix:)` accepts a sign.
    private static func isHexDigit(_ byte: UInt8) -> Bool {
        (0x30...0x39).contains(byte) || (0x41...0x46).contains(byte) || (0x61...0x66).contains(byte)
    }
}
