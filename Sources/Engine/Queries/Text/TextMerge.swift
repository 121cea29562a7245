// Merges the texts of several shards or hosts, agent by agent.

/// Takes pages from several sources and returns their text in order. Holds one page of each source at a time.
package struct TextMerge: Sendable {
    private var parts: [Part]

    private struct Part: Sendable {
        var page = TextPage()
        /// What is left of the page.
        var block = 0, byte = 0
        var isExhausted = false

        var first: TextPage.Block? { block < page.blocks.count ? page.blocks[block] : nil }
        var isStarving: Bool { first == nil && !isExhausted }
    }

    package init(sources: Int) { parts = Array(repeating: Part(), count: sources) }

    /// The sources whose next page is required before the text can go on.
    package var starving: [Int] { parts.indices.filter { parts[$0].isStarving } }

    /// Adds a source's next page; nil when it has no more.
    package mutating func receive(_ page: TextPage?, from source: Int) {
        parts[source] = Part(page: page ?? TextPage(), isExhausted: page == nil)
    }

    /// The text up to where another page is required; nil at the end.
    package mutating func next() -> TextPage? {
        // A single source needs no merging, and so no copy.
        if parts.count == 1, parts[0].first != nil {
            defer { parts[0] = Part() }
            return parts[0].page
        }
        var pieces: [(block: TextPage.Block, text: ArraySlice<UInt8>)] = []
        while !parts.contains(where: \.isStarving) {
            var first: (part: Int, block: TextPage.Block)?
            for part in parts.indices {
                guard let block = parts[part].first else { continue }
                if let best = first, !(block < best.block) { continue }
                first = (part, block)
            }
            guard let (part, block) = first else { return pieces.isEmpty ? nil : TextPage(joining: pieces) }
            let end = parts[part].byte + block.byteCount
            pieces.append((block, parts[part].page.bytes[parts[part].byte..<end]))
            parts[part].block += 1
            parts[part].byte = end
        }
        return TextPage(joining: pieces)
    }
}

/// The text of a query from all hosts, merged while it is read.
package struct MergedText: Sendable {
    private var merge: TextMerge
    private let sources: [any TextSource]

    /// - Parameter opened: sources with their first pages.
    package init(_ opened: [(any TextSource, TextPage?)]) {
        merge = TextMerge(sources: opened.count)
        sources = opened.map(\.0)
        for (place, (_, page)) in opened.enumerated() { merge.receive(page, from: place) }
    }

    /// The next piece, never empty; nil at the end.
    package mutating func next() async throws -> TextPage? {
        while let text = merge.next() {
            if !text.blocks.isEmpty { return text }
            for source in merge.starving { merge.receive(try await sources[source].next(), from: source) }
        }
        return nil
    }
}
