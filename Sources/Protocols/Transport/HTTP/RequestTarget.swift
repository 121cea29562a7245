// Splits a request target, alike for both protocols.

/// The path and the query of a request target (RFC 9112, section 3.2), both still percent-encoded, except for
/// characters that need no encoding: limits that are chosen by path would otherwise miss `/%65vents/`, which is `/events/` (RFC 3986, section 6.2.2.2).
struct RequestTarget: Equatable {
    var path: String
    var query: String?

    /// Accepts the origin form (`/a?b`), the absolute form (`http://host/a?b`, as sent to proxies) and `*`; drops a fragment,
    /// which targets should not have. Nil for anything else.
    init?(_ target: String) {
        // Scalars, because a delimiter can form one `Character` with its neighbour.
        var rest = target.unicodeScalars[...]
        if rest.first != "/" && target != "*" {
            guard let authority = Self.afterScheme(target[...]) else { return nil }
            rest = authority.unicodeScalars.drop { $0 != "/" && $0 != "?" && $0 != "#" }
        }
        rest = rest.prefix { $0 != "#" }
        let path = rest.prefix { $0 != "?" }
        self.path = path.isEmpty ? "/" : Self.normalized(Substring(path))
        query = path.endIndex < rest.endIndex ? Self.normalized(Substring(rest[path.endIndex...].dropFirst())) : nil
    }

    /// Text with a malformed escape is returned unchanged, and the router rejects it. Decoding around such an escape would
    /// create a new one (`%%36%32` becomes `%62`), which the router would then decode a second time.
    private static func normalized(_ text: Substring) -> String {
        var result: [UInt8] = [], rest = text.utf8.makeIterator()
        while let byte = rest.next() {
            guard byte == UInt8(ascii: "%") else {
                result.append(byte)
                continue
            }
            guard let high = rest.next(), let low = rest.next(), let decoded = hexadecimal(high, low) else { return String(text) }
            result += isUnreserved(decoded) ? [decoded] : [byte, high, low]
        }
        return String(decoding: result, as: UTF8.self)
    }

    private static func hexadecimal(_ high: UInt8, _ low: UInt8) -> UInt8? {
        let digits = [high, low].compactMap { Character(UnicodeScalar($0)).hexDigitValue }
        return digits.count == 2 ? UInt8(digits[0] << 4 | digits[1]) : nil
    }

    private static func isUnreserved(_ byte: UInt8) -> Bool {
        let character = Character(UnicodeScalar(byte))
        return character.isASCII && (character.isLetter || character.isNumber || "-._~".contains(character))
    }

    private static func afterScheme(_ target: Substring) -> Substring? {
        for scheme in ["http://", "https://"] where equalIgnoringCase(target.prefix(scheme.count), scheme) {
            return target.dropFirst(scheme.count)
        }
        return nil
    }
}
