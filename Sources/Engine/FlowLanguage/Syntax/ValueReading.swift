// Converts the value that a user writes in a comparison to the form that the key has: protocols by name, numbers in
// hexadecimal, addresses and MACs in any notation. Compared literally, such values would never match.

internal import Bytes
internal import SFlow

/// The form of an expression's values, as far as it is known in advance.
enum ValueReading: Hashable, Sendable {
    case text
    /// A fixed text, which stands for an absent value.
    case word(String)
    case number(NumberNames)
    /// An ifIndex, or a word if a packet has no single interface.
    case interface
    /// An IPv4 or IPv6 address, either if nil; a prefix matches all addresses in it.
    case address(isIPv6: Bool?)
    /// An address truncated to this many bits.
    case network(bits: UInt64)
    case mac
    /// The vendor part of a MAC address, its first half.
    case vendor
    case boolean
    case bits
    case direction
    case discardReason
    case dscpName
    case upperCase, lowerCase
    /// Two letters of ISO 3166-1.
    case countryCode
    /// A host name with a trailing dot, as name servers return it.
    case hostName

    /// Words for something else than one interface.
    private static let noInterfaces = ["internal", "multiple", "discard", "unknown"]
    /// Lengths of existing bit strings: ECN, the flags of IPv4, TOS, the flags of TCP.
    private static let bitCounts = [2, 3, 8, 9]

    /// The values that a user may mean by a text; empty if there are none.
    func spellings(of text: String) -> [String] {
        let lower = text.lowercased()
        switch self {
        case .text: return [text]
        case .word(let word): return text == word ? [text] : []
        case .number(let names):
            return ValueReading.number(text).map { [$0] } ?? names.number(lower).map { ["\($0)"] } ?? []
        case .interface:
            return ValueReading.noInterfaces.contains(lower) ? [lower] : ValueReading.number(text).map { [$0] } ?? []
        case .address(let isIPv6):
            guard let prefix = AddressTable.prefix(text), isIPv6 == nil || isIPv6 == prefix.address.isIPv6 else {
                return []
            }
            return [text]
        case .network(let bits):
            guard let prefix = AddressTable.prefix(text) else { return [] }
            return [text.contains("/") ? text : "\(text)/\(min(bits, prefix.address.isIPv6 ? 128 : 32))"]
        case .mac: return ValueReading.hexadecimal(text, digits: 12)
        case .vendor: return ValueReading.hexadecimal(text, digits: 6)
        case .boolean:
            return ["true", "yes", "1"].contains(lower)
                ? ["true"] : ["false", "no", "0"].contains(lower) ? ["false"] : []
        case .bits: return ValueReading.bits(text)
        case .direction: return ["ingress", "egress"].contains(lower) ? [lower] : []
        case .discardReason:
            if let code = UInt32(text) { return [DiscardReason.name(code)] }
            return DiscardReason.code(lower) != nil || lower.hasPrefix("reason_") ? [lower] : []
        case .dscpName: return [NumberNames.dscp.number(lower).map { DSCP.name(UInt8($0)) } ?? text]
        case .upperCase: return [text.uppercased()]
        case .lowerCase: return [lower]
        case .countryCode: return text.utf8.count == 2 ? [text.uppercased()] : []
        case .hostName: return text.hasSuffix(".") ? [text] : [text, text + "."]
        }
    }

    /// Completes "expected …".
    var expected: String {
        switch self {
        case .text, .word, .dscpName, .upperCase, .lowerCase, .hostName: "a string"
        case .number(let names):
            """
            a number\(names.example.map { " or a name such as \($0)" } ?? ""); for a range use \
            range:key:lowest:highest=true
            """
        case .interface:
            "an ifIndex, \(ValueReading.noInterfaces.joined(separator: ", ")); to match a name use ifname:key"
        case .address(let isIPv6): "an \(isIPv6 == nil ? "IP" : isIPv6 == true ? "IPv6" : "IPv4") address or prefix"
        case .network: "an IP address or prefix"
        case .mac: "a MAC address of 12 hexadecimal digits"
        case .vendor: "the first 6 hexadecimal digits of a MAC address"
        case .boolean: "true or false"
        case .bits: "binary digits (0 and 1)"
        case .direction: "ingress or egress"
        case .countryCode: "a two-letter country code; to match a name use country:key:name"
        case .discardReason: "a discard reason by name or number, such as ttl_exceeded"
        }
    }

    fileprivate var isAddress: Bool {
        switch self {
        case .address, .network: true
        default: false
        }
    }

    /// Whether letters in the value are digits or parts of a code, so that patterns ignore their case.
    var ignoresCase: Bool {
        switch self {
        case .address, .network, .mac, .vendor, .upperCase, .lowerCase, .countryCode, .hostName, .boolean: true
        default: false
        }
    }

    private static func number(_ text: String) -> String? {
        if text.hasPrefix("0x") || text.hasPrefix("0X") { return UInt64(text.dropFirst(2), radix: 16).map { "\($0)" } }
        // Fields of custom flows may be negative, and have fractions.
        let isPlain = text.utf8.allSatisfy { $0.isDigit || $0 == UInt8(ascii: ".") || $0 == UInt8(ascii: "-") }
        return isPlain && Double(text) != nil ? text : nil
    }

    private static func bits(_ text: String) -> [String] {
        if text.utf8.allSatisfy({ $0 == UInt8(ascii: "0") || $0 == UInt8(ascii: "1") }) { return [text] }
        guard text.hasPrefix("0x"), let bits = UInt16(text.dropFirst(2), radix: 16) else { return [] }
        return bitCounts.filter { bits >> UInt16($0) == 0 }.map { count in
            let digits = String(bits, radix: 2)
            return String(repeating: "0", count: count - digits.utf8.count) + digits
        }
    }

    /// The digits without their separators, of which several are common.
    private static func hexadecimal(_ text: String, digits: Int) -> [String] {
        let bare = text.uppercased().filter { !":-.".contains($0) }
        return bare.utf8.count == digits && bare.utf8.allSatisfy { $0.isDigit || (0x41...0x46).contains($0) }
            ? [bare] : []
    }
}

extension FlowKey {
    /// Keys for whose values users write names, or whose values have only one case.
    private static let special: [String: ValueReading] = {
        let readings: [(ValueReading, [String])] = [
            (
                .number(.protocols),
                ["protocol", "proxyprotocol", "icmpunreachableprotocol"] + sides("ipprotocol", "ip6nexthdr")
            ),
            (.number(.etherTypes), ["greprotocol"] + sides("ethernetprotocol")),
            (.number(.dscp), ["ipdscp", "ip6dscp"]),
            (.number(.dnsTypes), ["dnsqtype"]), (.dscpName, ["ipdscpname", "ip6dscpname"]),
            (.interface, ["inputifindex", "outputifindex"]), (.direction, ["direction"]), (.discardReason, ["reason"]),
            (.upperCase, ["dnsqtypename", "httpmethod", "ibbtopname", "ibbtoptransport"]),
            (.lowerCase, ["dnsqname", "stack"]),
            (.upperCase, ["ibbtaethtype", "ibbtnakname", "uettypename", "uetnackname", "uetopname", "srv6segments"]),
        ]
        return Dictionary(
            readings.flatMap { reading, names in names.map { ($0, reading) } }, uniquingKeysWith: { first, _ in first })
    }()

    /// The names, and the same fields for both sides of a tunnel.
    private static func sides(_ names: String...) -> [String] {
        names + names.map { "input" + $0 } + names.map { "output" + $0 }
    }

    var reading: ValueReading {
        if let special = FlowKey.special[name] { return special }
        switch form {
        case .number: return .number(.none)
        case .text: return .text
        case .mac: return .mac
        case .boolean: return .boolean
        case .bits: return .bits
        case .address: return .address(isIPv6: isIPv6)
        }
    }

    /// nil if the addresses may belong to either family.
    private var isIPv6: Bool? {
        let answers = Set(
            origins.map { origin -> Bool? in
                switch origin {
                case .ipv4: false
                case .ipv6, .fabric: true
                case .record(let field): field.shape == .ipv4 ? false : field.shape == .ipv6 ? true : nil
                default: nil
                }
            })
        return answers.count == 1 ? answers.first ?? nil : nil
    }
}

extension Collection<ValueReading> {
    /// Whether a value that looks like a prefix is one, and no arbitrary text.
    var areOfAddresses: Bool { contains(where: \.isAddress) && !contains(.text) }
}
