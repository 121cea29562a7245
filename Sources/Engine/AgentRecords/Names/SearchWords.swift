// The search of a list. Workers apply it to their part, so that a coordinator gets only a page.

internal import Bytes
package import Wire

/// Words that an item must all contain. The case of ASCII letters is ignored, and so is the notation of an address.
package struct SearchWords: Hashable, Sendable {
    package let text: String
    private let words: [[UInt8]]

    package static let bytesMax = 255

    package init(_ text: String) {
        self.text = text
        words = text.utf8.split(separator: UInt8(ascii: " ")).map { bytes in
            let word = String(decoding: bytes, as: UTF8.self)
            return (IPAddress(word)?.description ?? word).utf8.map(Self.lowercased)
        }
    }

    package var isEmpty: Bool { words.isEmpty }

    /// Whether each word is in one of an item's texts.
    package func match(_ texts: @autoclosure () -> [String?]) -> Bool {
        guard !isEmpty else { return true }
        let texts = texts()
        return words.allSatisfy { word in texts.contains { Self.text($0 ?? "", contains: word) } }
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

extension SearchWords: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(text: text) }

    package init(from reader: inout WireReader) throws(WireError) {
        let text = try reader.text()
        guard text.utf8.count <= Self.bytesMax else { throw reader.fault(.badValue) }
        self.init(text)
    }
}
