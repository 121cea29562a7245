// The pages in which the facts are stored. Every node gets all of them, and a page that only one node has, as from an
// earlier leader, is adopted. Nothing is removed from a node before it has the replacement.

internal import Bytes
internal import Facts
internal import History
internal import Wire

struct FactPages: Sendable {
    private var pages: [UInt64: FactPage] = [:]
    /// Those whose facts are in newer pages.
    private var replaced: [UInt64] = []

    /// Uncompressed. It keeps a message small.
    private static let pageBytes = 4 << 20
    private static let journalPagesMax = 64
    /// The journal is written as a whole, so it may grow to only one part in so many of all pages.
    private static let journalRatio = 16, journalBytesMin = 256 << 10
    /// An older page that a node still has is adopted again, which only repeats facts.
    private static let replacedMax = 4_096

    private var journal: [FactPage] { pages.values.filter(\.isJournal) }

    var byteCount: Int { pages.values.reduce(0) { $0 + $1.byteCount } }
    var journalBytes: Int { journal.reduce(0) { $0 + $1.byteCount } }
    var isJournalFull: Bool { journalBytes > max(Self.journalBytesMin, byteCount / Self.journalRatio) }

    func knows(_ id: UInt64) -> Bool { pages[id] != nil || replaced.contains(id) }

    mutating func append(_ facts: FactLog) {
        replace([], by: facts, isJournal: true)
        let journal = journal
        guard journal.count > Self.journalPagesMax else { return }
        let merged = journal.compactMap(\.facts).reduce(into: FactLog()) { $0.merge($1) }
        replace(journal.map(\.id), by: merged, isJournal: true)
    }

    mutating func replaceAll(by facts: FactLog) { replace(Array(pages.keys), by: facts, isJournal: false) }

    private mutating func replace(_ ids: [UInt64], by facts: FactLog, isJournal: Bool) {
        for id in ids { pages[id] = nil }
        replaced = replaced.suffix(Self.replacedMax) + ids
        for part in facts.pages(ofAbout: Self.pageBytes) { adopt(FactPage(part.wireBytes, isJournal: isJournal)) }
    }

    mutating func adopt(_ page: FactPage) { pages[page.id] = page }

    /// - Parameter stored: the pages that the node has.
    func send(to store: FactStore, stored: Set<UInt64>) async throws {
        for page in pages.values where !stored.contains(page.id) { try await store.change(adding: [page]) }
        let obsolete = replaced.filter(stored.contains)
        if !obsolete.isEmpty { try await store.change(removing: obsolete) }
    }
}

extension FactPage {
    /// nil if the page is malformed.
    var facts: FactLog? { contents.flatMap { try? FactLog(wireBytes: $0) } }
}
