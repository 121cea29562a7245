// A range of addresses: of a group, of a route.

/// The addresses that share their first `length` bits. Host bits are 0.
package struct AddressPrefix: Hashable, Sendable, CustomStringConvertible, LosslessStringConvertible {
    package let address: IPAddress
    /// Unit: bits, 0–32 or 0–128.
    package let length: Int

    /// Clears the host bits. nil when `length` exceeds the size of the address.
    package init?(_ address: IPAddress, length: Int) {
        guard (0...(address.isIPv6 ? 128 : 32)).contains(length) else { return nil }
        self.length = length
        if address.isIPv6 {
            self.address = IPAddress(
                v6High: address.high & AddressPrefix.mask(length), low: address.low & AddressPrefix.mask(length - 64))
        } else {
            // An IPv4 address is the lower half of the word, so its mask covers 32 bits more.
            self.address = IPAddress(v4: UInt32(truncatingIfNeeded: address.low & AddressPrefix.mask(32 + length)))
        }
    }

    /// Parses `10.0.0.0/8`, `FC00::/7` or a plain address, and clears the host bits.
    package init?(_ text: String) {
        guard let written = AddressPrefix.parts(of: text) else { return nil }
        self.init(written.address, length: written.length)
    }

    /// For what users write: nil for `203.0.113.7/3`, where a mistyped length covers a large part of the internet.
    package init?(exactly text: String) {
        guard let written = AddressPrefix.parts(of: text) else { return nil }
        self.init(written.address, length: written.length)
        guard address == written.address else { return nil }
    }

    /// The error message for a prefix with host bits; nil for any other text.
    package static func hostBitsProblem(in text: String) -> String? {
        guard let prefix = network(ofMistyped: text), let address = parts(of: text)?.address else { return nil }
        return "\"\(text)\" has host bits set; write \(address) for the address, or \(prefix) for the network"
    }

    private static func parts(of text: String) -> (address: IPAddress, length: Int)? {
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard let first = parts.first, let address = IPAddress(String(first)) else { return nil }
        guard parts.count == 2 else { return (address, address.isIPv6 ? 128 : 32) }
        // `Int` alone would accept a sign.
        guard (1...3).contains(parts[1].utf8.count), parts[1].utf8.allSatisfy({ (0x30...0x39).contains($0) }),
            let length = Int(parts[1])
        else { return nil }
        return (address, length)
    }

    /// The network of a text such as `10.1.1.5/24`; nil unless the text is a prefix with host bits.
    package static func network(ofMistyped text: String) -> AddressPrefix? {
        AddressPrefix(exactly: text) == nil ? AddressPrefix(text) : nil
    }

    package var description: String {
        length == (address.isIPv6 ? 128 : 32) ? address.description : "\(address)/\(length)"
    }

    /// A mask of the upper `count` bits; 0 for a negative count, all ones above 63.
    private static func mask(_ count: Int) -> UInt64 { count <= 0 ? 0 : UInt64.max << UInt64(64 - min(count, 64)) }
}
