// The part of a list that a request selects.

package import Labels

package struct ListPage: Sendable {
    let search: String
    private let words: [[UInt8]]
    /// Among the items that match.
    package let positions: Range<Int>
    package var scope = LabelScope()

    /// - Parameter search: words that an item must all contain. The case of ASCII letters is ignored.
    package init(search: String = "", positions: Range<Int> = 0..<Int.max) {
        words = search.utf8.map(Self.lowercased).split(separator: UInt8(ascii: " ")).map(Array.init)
        self.search = search
        self.positions = positions
    }

    package var hasSearch: Bool { !words.isEmpty }

    /// Whether each word is in one of an item's texts.
    package func matches(_ texts: @autoclosure () -> [String?]) -> Bool {
        guard hasSearch else { return true }
        let texts = texts()
        return words.allSatisfy { word in texts.contains { Self.text($0 ?? "", contains: word) } }
    }

    package func part<Item>(of matching: [Item]) -> ArraySlice<Item> {
        matching[positions.clamped(to: matching.indices)]
    }

    private static func lowercased(_ byte: UInt8) -> UInt8 {
        byte >= UInt8(ascii: "A") && byte <= UInt8(ascii: "Z") ? byte | 0x20 : byte
    }

    private static func text(_ text: String, contains word: [UInt8]) -> Bool {
        let bytes = text.utf8.span
        var start = 0
        while start + word.count <= bytes.count {
            var length = 0
            while length < word.count, lowercased(bytes[start + length]) == word[length] { length += 1 }
            if length == word.count { return true }
            start += 1
        }
        return false
    }
}
