// Patterns for names, in which `*` stands for any text, and `\*` for a star.
//
// A backslash is also an ordinary character, and `CORP\*` must match `CORP\alice`. A pattern with `\*` therefore has
// two readings, and matches what either matches.

package struct Wildcards: Hashable, Sendable {
    /// As the user wrote them.
    package let texts: [String]
    private let literals: Set<String>
    private let patterns: [[UInt8]]
    private let addresses: AddressPatterns

    private static let star = UInt8(ascii: "*"), backslash = UInt8(ascii: "\\")
    /// Stands for any text in the reading with escapes. UTF-8 does not have this byte.
    private static let anyText: UInt8 = 0xFF

    package init(_ texts: [String]) {
        self.texts = texts
        literals = Set(texts.filter { !$0.utf8.contains(Self.star) })
        patterns = texts.filter { $0.utf8.contains(Self.star) }.map { Array($0.utf8) }
        addresses = AddressPatterns(texts)
    }

    package var isEmpty: Bool { texts.isEmpty }
    /// The number of those with a `*`, which must be tried one by one.
    package var patternCount: Int { patterns.count }

    /// All texts that those without a `*` match.
    package var literalMatches: Set<String> { literals.union(addresses.addresses) }

    /// Each text that a pattern matches begins with one of these.
    var patternPrefixes: Set<ArraySlice<UInt8>> {
        // An address has other notations than its pattern.
        guard !addresses.hasWildcards else { return [[]] }
        return Set(patterns.map { pattern in pattern.prefix { $0 != Self.star && $0 != Self.backslash } })
    }

    /// Whether any of them matches. Only the empty pattern matches a missing value.
    package func matches(_ text: String?) -> Bool {
        if literals.contains(text ?? "") { return true }
        guard let text else { return false }
        if addresses.matches(text) { return true }
        guard !patterns.isEmpty else { return false }
        let bytes = Array(text.utf8)
        return patterns.contains { Self.pattern($0, matches: bytes) }
    }

    package static func pattern(_ pattern: [UInt8], matches text: [UInt8]) -> Bool {
        if Self.pattern(pattern, wildcard: star, matches: text) { return true }
        return unescaped(pattern).map { Self.pattern($0, wildcard: anyText, matches: text) } ?? false
    }

    /// The pattern for a text as it is.
    package static func escaped(_ text: String) -> String {
        String(decoding: text.utf8.flatMap { $0 == star ? [backslash, star] : [$0] }, as: UTF8.self)
    }

    /// For each reading of a pattern, the literal texts between its wildcards.
    package static func readings(of pattern: String) -> [[String]] {
        func parts(of bytes: [UInt8], between wildcard: UInt8) -> [String] {
            bytes.split(separator: wildcard, omittingEmptySubsequences: false).map {
                String(decoding: $0, as: UTF8.self)
            }
        }
        let bytes: [UInt8] = Array(pattern.utf8)
        return [parts(of: bytes, between: star)] + (unescaped(bytes).map { [parts(of: $0, between: anyText)] } ?? [])
    }

    /// The reading with escapes, whose wildcard is `anyText`; nil if the pattern has no escape.
    private static func unescaped(_ pattern: [UInt8]) -> [UInt8]? {
        guard pattern.contains(backslash) else { return nil }
        var reading: [UInt8] = []
        for byte in pattern {
            if byte == star, reading.last == backslash {
                reading[reading.count - 1] = star
            } else {
                reading.append(byte == star ? anyText : byte)
            }
        }
        return reading.count < pattern.count ? reading : nil
    }

    /// Backtracks to the last wildcard only. Complexity: O(pattern × text) in the worst case, without recursion.
    private static func pattern(_ pattern: [UInt8], wildcard: UInt8, matches text: [UInt8]) -> Bool {
        var position = (pattern: 0, text: 0)
        var resumption: (pattern: Int, text: Int)?
        while position.text < text.count {
            let expected = position.pattern < pattern.count ? pattern[position.pattern] : nil
            if expected == wildcard {
                position.pattern += 1
                resumption = position
            } else if expected == text[position.text] {
                position = (position.pattern + 1, position.text + 1)
            } else if let last = resumption {
                position = (last.pattern, last.text + 1)
                resumption = position
            } else {
                return false
            }
        }
        return pattern[position.pattern...].allSatisfy { $0 == wildcard }
    }
}
