// The part of a list that a request selects.

package import AgentRecords
package import Labels

package struct ListPage: Sendable {
    package let words: SearchWords
    /// Among the items that match.
    package let positions: Range<Int>
    package var scope = LabelScope()

    package init(search: String = "", positions: Range<Int> = 0..<Int.max) {
        words = SearchWords(search)
        self.positions = positions
    }

    var search: String { words.text }
    package var hasSearch: Bool { !words.isEmpty }

    /// Whether each word is in one of an item's texts.
    package func matches(_ texts: @autoclosure () -> [String?]) -> Bool { words.match(texts()) }

    package func part<Item>(of matching: [Item]) -> ArraySlice<Item> {
        matching[positions.clamped(to: matching.indices)]
    }
}
