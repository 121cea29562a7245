// Stores the table as a log of changes in numbered pages, where a later page overrides an earlier one. A `RecordStore`
// would rewrite a page for each changed record, and hold all records a second time as JSON. Compaction appends what is
// still valid of the oldest pages, and then deletes them.

internal import Bytes
internal import JSON
internal import Logging
internal import RecordStorage
internal import Supervision
internal import Workloads

/// Belongs to one leader term.
actor WorkloadJournal {
    private struct Page {
        let number: Int
        /// A nil workload records a removal.
        var entries: [(id: String, workload: Workload?)] = []
        var byteCount = 0
        var isWritten = false
    }

    private let backend: RecordBackend
    /// A log has to write before it can delete, so this one may use a part of the store's reserve.
    private let shrinkingBackend: RecordBackend
    /// Size of the last table that was loaded or completely stored.
    private var storedByteCount = 0
    private var pages: [Page] = []
    private var nextNumber = 0
    /// Compacted pages that have yet to be deleted, oldest first.
    private var obsolete: [Int] = []
    /// What the pages amount to.
    private var table = WorkloadTable()
    /// Whether the last page is from this term. The previous leader may still be writing its own.
    private var ownsLastPage = false
    private var hasMarker = false

    private static let prefix = "workloads-"
    /// Written after the first pages and never deleted. Without it the store has lost its data, or has never had all of
    /// it.
    private static let markerKey = prefix + "marker"
    /// By `Workload.byteCount`, which is more than half the size of the JSON. Only a small page is rewritten to add
    /// entries.
    private static let pageBytesMax = 450_000, rewrittenBytesMax = 64_000

    init(_ backend: RecordBackend, forShrinking shrinkingBackend: RecordBackend) {
        self.backend = backend
        self.shrinkingBackend = shrinkingBackend
    }

    /// - Parameter retained: the table in memory, which supplies what the store has lost.
    func load(retained: WorkloadTable, logger: Logger) async throws -> (table: WorkloadTable, isComplete: Bool) {
        let keys = try await backend.keys(Self.prefix)
        // A directory that cannot be listed looks empty, and its pages would be overwritten.
        if keys.isEmpty, try await backend.read(Self.markerKey) != nil { throw JobError("cannot list \(Self.prefix)*") }
        hasMarker = keys.contains(Self.markerKey)
        let numbers = keys.compactMap { UInt32($0.dropFirst(Self.prefix.count)).map(Int.init) }.ordered()
        var isComplete = true
        for number in numbers {
            nextNumber = number + 1
            guard let bytes = try await backend.read(key(number)) else { continue }
            do {
                var page = Page(number: number, isWritten: true)
                for member in try backend.decodePage(bytes, key: key(number)).members {
                    let workload = member.value == .null ? nil : try Workload.restored(from: member.value)
                    page.entries.append((member.name, workload))
                    page.byteCount += Self.byteCount(member.name, workload)
                }
                for (id, workload) in page.entries {
                    if let workload { table.insert(workload) } else { table.remove(id) }
                }
                pages.append(page)
            } catch {
                logger.error(
                    "Skipped unreadable workloads; they remain in the store",
                    metadata: ["key": "\(key(number))", "error": "\(error)"])
                isComplete = false
            }
        }
        storedByteCount = table.byteCount
        guard !numbers.isEmpty else { return (retained, true) }
        guard !hasMarker else { return (table, isComplete) }
        logger.error(
            "The store may have lost workloads; storing those in memory again", metadata: ["count": "\(retained.count)"]
        )
        var merged = retained
        for (id, workload) in pages.flatMap(\.entries) {
            if let workload { merged.insert(workload) } else { merged.remove(id) }
        }
        return (merged, false)
    }

    /// Calls must not overlap. After an error, the next one repeats the rest.
    func store(_ new: WorkloadTable) async throws {
        guard backend.isDurable else { return }
        let target = new.byteCount < storedByteCount ? shrinkingBackend : backend
        dropUnwritten(absentFrom: new)
        // While the store is unavailable, this keeps the log from growing.
        try await writePages(to: target)
        for id in new.changedIDs(since: table) { append(id, new[id]) }
        table = new
        compact()
        try await writePages(to: target)
        storedByteCount = new.byteCount
        guard !hasMarker, !pages.isEmpty, !Task.isCancelled else { return }
        try await target.writePage(JSONObject(), key: Self.markerKey)
        hasMarker = true
    }

    /// A rejected workload that was removed since needs no room. Its removal does, because a failed write may have
    /// taken effect.
    private func dropUnwritten(absentFrom new: WorkloadTable) {
        for index in pages.indices where !pages[index].isWritten {
            for (position, entry) in pages[index].entries.enumerated() where new[entry.id] == nil {
                pages[index].entries[position].workload = nil
                pages[index].byteCount += Self.byteCount(entry.id, nil) - Self.byteCount(entry.id, entry.workload)
                table.remove(entry.id)
            }
        }
    }

    private func append(_ id: String, _ workload: Workload?) {
        let byteCount = Self.byteCount(id, workload)
        let hasRoom =
            pages.last.map { $0.byteCount + byteCount <= ($0.isWritten ? Self.rewrittenBytesMax : Self.pageBytesMax) }
            ?? false
        if !hasRoom || !ownsLastPage {
            pages.append(Page(number: nextNumber))
            nextNumber += 1
            ownsLastPage = true
        }
        pages[pages.count - 1].entries.append((id, workload))
        pages[pages.count - 1].byteCount += byteCount
        pages[pages.count - 1].isWritten = false
    }

    /// Copies as many bytes as were just added, and a page more: enough to keep up, and little delay for a request.
    private func compact() {
        let isWasteful = pages.reduce(0) { $0 + $1.byteCount } > table.byteCount * 3 / 2 + 2 * Self.pageBytesMax
        guard isWasteful || pages.count > 16 + 4 * table.byteCount / Self.pageBytesMax else { return }
        var budget = pages.reduce(Self.pageBytesMax) { $0 + ($1.isWritten ? 0 : $1.byteCount) }
        while budget > 0, pages.count > 1, pages[0].isWritten {
            let page = pages.removeFirst()
            for case (let id, let workload?) in page.entries where table[id] == workload {
                append(id, table[id])
                budget -= workload.byteCount
            }
            obsolete.append(page.number)
        }
    }

    private func writePages(to backend: RecordBackend) async throws {
        for index in pages.indices where !pages[index].isWritten {
            try Task.checkCancellation()
            let records = pages[index].entries.reduce(into: JSONObject()) {
                $0.set($1.id, $1.workload?.record ?? .null)
            }
            try await backend.writePage(records, key: key(pages[index].number))
            pages[index].isWritten = true
        }
        while let number = obsolete.first, !Task.isCancelled {
            try await backend.delete(key(number))
            obsolete.removeFirst()
        }
    }

    private func key(_ number: Int) -> String { Self.prefix + String(number) }

    private static func byteCount(_ id: String, _ workload: Workload?) -> Int {
        workload?.byteCount ?? 64 + id.utf8.count
    }
}
