// Finds the few among thousands of numbered `Wildcards` that can match a text, without trying each of them.

package struct WildcardIndex: Sendable {
    private var byLiteral: [String: [Int]] = [:]
    /// By the bytes before the first wildcard.
    private var byPrefix: [ArraySlice<UInt8>: [Int]] = [:]
    private var prefixLengths: Set<Int> = []

    package init() {}

    package var isEmpty: Bool { byLiteral.isEmpty && byPrefix.isEmpty }

    package mutating func add(_ wildcards: Wildcards, as number: Int) {
        for literal in wildcards.literalMatches { byLiteral[literal, default: []].append(number) }
        for prefix in wildcards.patternPrefixes {
            byPrefix[prefix, default: []].append(number)
            prefixLengths.insert(prefix.count)
        }
    }

    /// The numbers of all that match any of the texts, and of some that only begin alike.
    package func candidates(for texts: some Sequence<String>) -> Set<Int> {
        var found: Set<Int> = []
        // The names of a switch's ports begin alike, and their candidates are added only once.
        var prefixes: Set<ArraySlice<UInt8>> = []
        for text in texts {
            if let numbers = byLiteral[text] { found.formUnion(numbers) }
            guard !byPrefix.isEmpty else { continue }
            let bytes: [UInt8] = Array(text.utf8)
            for length in prefixLengths where length <= bytes.count {
                guard let numbers = byPrefix[bytes[..<length]] else { continue }
                if prefixes.insert(bytes[..<length]).inserted { found.formUnion(numbers) }
            }
        }
        return found
    }
}
