// Communities as people write them: `65000:666`, `blackhole`, `65000:1:2`, `rt:65000:100`.

internal import BGP

enum Community {
    /// Names that routers know (RFC 1997, RFC 7999).
    private static let names: [String: UInt32] = [
        "blackhole": 0xFFFF_029A, "no-export": 0xFFFF_FF01, "no-advertise": 0xFFFF_FF02, "no-peer": 0xFFFF_FF04,
    ]

    /// Reads those of a member, where they are listed or joined by `-`.
    static func read<Value: Hashable>(
        _ members: MemberReader, _ name: String, expected: String, _ parse: (String) -> Value?
    ) throws(DefinitionError) -> Set<Value> {
        var values: Set<Value> = []
        for item in try members.list(name, countMax: DefinitionLimits.communities) {
            for part in parts(of: item) {
                guard let value = parse(part) else {
                    throw DefinitionError(
                        .badValue, at: members.place(of: name), "expected \(expected), found \(shown(part))")
                }
                values.insert(value)
            }
        }
        return values
    }

    /// Names such as `no-export` contain the separator themselves.
    private static func parts(of text: String) -> [String] {
        text.split(separator: "-").reduce(into: []) { parts, part in
            if parts.last == "no" { parts[parts.count - 1] += "-\(part)" } else { parts.append(String(part)) }
        }
    }

    static func standard(_ text: String) -> UInt32? {
        if let value = names[text] { return value }
        guard let parts = numbers(text, UInt16.self, count: 2) else { return nil }
        return UInt32(parts[0]) << 16 | UInt32(parts[1])
    }

    static func large(_ text: String) -> RouteAttributes.LargeCommunity? {
        numbers(text, UInt32.self, count: 3).map(RouteAttributes.LargeCommunity.init)
    }

    /// Route targets and origins (RFC 4360 section 4 and 5), of either size of AS numbers; any other in hexadecimal.
    static func extended(_ text: String) -> UInt64? {
        if text.hasPrefix("0x") { return UInt64(text.dropFirst(2), radix: 16) }
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count == 3, let type = ["rt": UInt64(2), "soo": 3][parts[0]] else { return nil }
        if let system = UInt16(parts[1]), let number = UInt32(parts[2]) {
            return type << 48 | UInt64(system) << 32 | UInt64(number)
        }
        guard let system = UInt32(parts[1]), let number = UInt16(parts[2]) else { return nil }
        return 0x0200 << 48 | type << 48 | UInt64(system) << 16 | UInt64(number)
    }

    /// Any extended community by its type, its subtype and the rest: `128:6:0`.
    static func typed(_ text: String) -> UInt64? {
        guard let parts = numbers(text, UInt64.self, count: 3), parts[0] < 256, parts[1] < 256, parts[2] < 1 << 48
        else { return nil }
        return parts[0] << 56 | parts[1] << 48 | parts[2]
    }

    static func typedText(_ value: UInt64) -> String { "\(value >> 56):\(value >> 48 & 255):\(value & (1 << 48 - 1))" }

    static func text(_ value: UInt32) -> String { "\(value >> 16):\(value & 0xFFFF)" }
    static func text(_ value: RouteAttributes.LargeCommunity) -> String {
        value.parts.map(String.init).joined(separator: ":")
    }
    static func text(_ value: UInt64) -> String { "0x" + String(value, radix: 16) }

    private static func numbers<Number: FixedWidthInteger>(_ text: String, _: Number.Type, count: Int) -> [Number]? {
        let numbers = text.split(separator: ":", omittingEmptySubsequences: false).compactMap { Number($0) }
        return numbers.count == count && text.utf8.count(where: { $0 == UInt8(ascii: ":") }) == count - 1
            ? numbers : nil
    }
}
