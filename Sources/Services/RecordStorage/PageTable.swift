// Assigns records to pages, and tracks which pages have changed.
//
// A record only ever moves to a page with a higher number, and pages are written in descending order. So a crash
// between two writes can leave a record in two pages but never in none, and the higher page has the later value.

internal import Bytes
internal import ClusterStore
internal import JSON

struct PageTable {
    private struct Record {
        private var bytes: [UInt8]
        /// Of `member`.
        let byteCount: Int

        private static let compressedBytesMin = 2_048

        init(member: [UInt8]) {
            bytes = member
            byteCount = member.count
        }

        /// `"ID":VALUE`. A tree of values would take eight times the memory.
        var member: [UInt8] {
            guard bytes.starts(with: Compression.signature) else { return bytes }
            guard let text = try? Compression.decompress(bytes, name: "a record", bytesMax: byteCount) else {
                preconditionFailure("BUG: a record in memory is corrupt")
            }
            return text
        }

        mutating func compress() {
            guard byteCount >= Self.compressedBytesMin else { return }
            bytes = (try? Compression.compress(bytes, name: "a record", level: 1)) ?? bytes
        }
    }

    private struct Page {
        var records: [String: Record] = [:]
        var byteCount = 0

        var isFull: Bool { records.count >= 32 || byteCount >= 32_000 }
        var isSparse: Bool { records.count < 8 && byteCount < 8000 }
    }

    /// The second is below the value limit of every cluster store. The first allows for the ID.
    static let recordBytesMax = 520_000, pageBytesMax = 900_000

    /// Only pages that have records.
    private var pages: [Int: Page] = [:]
    private var pageNumbers: [String: Int] = [:]
    /// The page that new records join.
    private var newest = 0
    var changed: Set<Int> = []

    /// In the order of pages and IDs.
    var ids: [String] { pages.keys.ordered().flatMap { pages[$0]?.records.keys.ordered() ?? [] } }

    private subscript(id: String) -> Record? { pageNumbers[id].flatMap { pages[$0]?.records[id] } }

    func value(of id: String) -> JSONValue? {
        guard let record = self[id] else { return nil }
        let object = [UInt8(ascii: "{")] + record.member + [UInt8(ascii: "}")]
        return try? RelaxedJSON.parse(object, sizeMax: object.count).object?[id]
    }

    mutating func addMissingRecords(of other: PageTable) {
        for id in other.ids where self[id] == nil {
            if let record = other[id] { append(record, id: id) }
        }
    }

    /// Adds a stored page, in ascending order.
    /// - Parameter stored: nil for an unusable page, whose number is then never used.
    mutating func restore(page number: Int, _ stored: [(id: String, member: [UInt8])]?) {
        newest = stored == nil ? number + 1 : number
        for record in stored ?? [] {
            remove(record.id)
            insert(Record(member: record.member), id: record.id, into: number)
        }
    }

    /// False if the value is too large, which changes nothing.
    mutating func set(_ id: String, to value: JSONValue) -> Bool {
        var record = Record(member: PageFormat.member(id, value))
        guard record.member != self[id]?.member else { return true }
        guard record.byteCount <= PageTable.recordBytesMax else { return false }
        record.compress()
        if let number = remove(id), (pages[number]?.byteCount ?? 0) + record.byteCount <= PageTable.pageBytesMax {
            insert(record, id: id, into: number)
        } else {
            append(record, id: id)
        }
        return true
    }

    /// Returns the page that had the record.
    @discardableResult mutating func remove(_ id: String) -> Int? {
        guard let number = pageNumbers.removeValue(forKey: id),
            let record = pages[number]?.records.removeValue(forKey: id)
        else {
            return nil
        }
        pages[number]?.byteCount -= record.byteCount
        if pages[number]?.records.isEmpty == true { pages[number] = nil }
        changed.insert(number)
        return number
    }

    /// Merges sparse pages into the newest one, and returns the changed pages in the order in which they must be
    /// written.
    mutating func takeChanges() -> [(number: Int, members: [[UInt8]])] {
        for number in changed.ordered() where number != 0 && number != newest {
            guard let page = pages[number], page.isSparse else { continue }
            for id in page.records.keys.ordered() {
                remove(id)
                if let record = page.records[id] { append(record, id: id) }
            }
        }
        defer { changed = [] }
        return changed.ordered().reversed().map { ($0, contents(of: $0)) }
    }

    private func contents(of number: Int) -> [[UInt8]] {
        let records = pages[number]?.records ?? [:]
        return records.keys.ordered().compactMap { records[$0]?.member }
    }

    private mutating func append(_ record: Record, id: String) {
        if pages[newest]?.isFull == true { newest += 1 }
        insert(record, id: id, into: newest)
        changed.insert(newest)
    }

    private mutating func insert(_ record: Record, id: String, into number: Int) {
        pages[number, default: Page()].records[id] = record
        pages[number]?.byteCount += record.byteCount
        pageNumbers[id] = number
    }
}
