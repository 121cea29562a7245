// The latest changes of LAG membership that a node's shards have seen. They wait here for a leader, which adds them to
// the dated facts.

package import AgentRecords
package import Wire

/// How far a leader has read a ``LAGChangeLog``. The default is before the start of any log.
package struct LAGChangeCursor: Sendable {
    fileprivate var logID: UInt64 = 0
    fileprivate var count: UInt64 = 0

    package init() {}
}

struct LAGChangeLog: Sendable {
    /// Oldest first.
    private(set) var changes: [LAGChange]
    /// A restart may lose the latest changes, so cursors are valid only within one process.
    private let id: UInt64 = .random(in: 1 ... .max)
    private var droppedCount: UInt64 = 0

    /// So many take 2 MB.
    static let countMax: Int = 32_768

    init(_ changes: [LAGChange] = []) { self.changes = changes.suffix(Self.countMax) }

    mutating func append(_ change: LAGChange) {
        if changes.count == Self.countMax {
            changes.removeFirst(Self.countMax / 4)
            droppedCount += UInt64(Self.countMax / 4)
        }
        changes.append(change)
    }

    func page(after cursor: LAGChangeCursor) -> LAGChangePage {
        let readCount: UInt64 = cursor.logID == id ? max(cursor.count, droppedCount) - droppedCount : 0
        var end = LAGChangeCursor()
        end.logID = id
        end.count = droppedCount + UInt64(changes.count)
        return LAGChangePage(changes: Array(changes.dropFirst(Int(clamping: readCount))), end: end)
    }
}

package struct LAGChangePage: Sendable {
    package let changes: [LAGChange]
    package let end: LAGChangeCursor
}

struct LAGChangesRequest: HistoryRequest {
    let cursor: LAGChangeCursor

    static let number: UInt8 = 81
    static let needsMemory: Bool = false

    func respond(_ context: ScanContext) -> LAGChangePage { context.store.profiles.lagChanges.page(after: cursor) }
}

// MARK: Messages

extension LAGChangesRequest {
    func encode(into writer: inout WireWriter) { writer.write(cursor) }
    init(from reader: inout WireReader) throws(WireError) { cursor = try reader.value() }
}

extension LAGChangeCursor: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(logID)
        writer.write(count)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        logID = try reader.value()
        count = try reader.value()
    }
}

extension LAGChangePage: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(changes)
        writer.write(end)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        changes = try reader.value()
        end = try reader.value()
    }
}
