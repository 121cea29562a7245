// Patterns for names, in which `*` stands for any text.

package struct Wildcards: Hashable, Sendable {
    /// As the user wrote them.
    package let texts: [String]
    private let literals: Set<String>
    private let patterns: [[UInt8]]

    private static let star = UInt8(ascii: "*")

    package init(_ texts: [String]) {
        self.texts = texts
        literals = Set(texts.filter { !$0.utf8.contains(Self.star) })
        patterns = texts.filter { $0.utf8.contains(Self.star) }.map { Array($0.utf8) }
    }

    package var isEmpty: Bool { texts.isEmpty }
    /// The number of those with a `*`, which must be tried one by one.
    package var patternCount: Int { patterns.count }

    /// Whether any of them matches. Only the empty pattern matches a missing value.
    package func matches(_ text: String?) -> Bool {
        if literals.contains(text ?? "") { return true }
        guard let text, !patterns.isEmpty else { return false }
        let bytes = Array(text.utf8)
        return patterns.contains { Self.pattern($0, matches: bytes) }
    }

    /// Backtracks to the last `*` only. Complexity: O(pattern × text) in the worst case, without recursion.
    package static func pattern(_ pattern: [UInt8], matches text: [UInt8]) -> Bool {
        var position = (pattern: 0, text: 0)
        var resumption: (pattern: Int, text: Int)?
        while position.text < text.count {
            let expected = position.pattern < pattern.count ? pattern[position.pattern] : nil
            if expected == star {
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
        return pattern[position.pattern...].allSatisfy { $0 == star }
    }
}
