// The cells of recent scans that the coordinator is about to request again. Whatever is missing here is scanned again.

internal import Synchronization
internal import Wire

struct ScanTotals: Sendable {
    let report: ScanReport
    let cells: CellTable
}

final class RetainedTotals: Sendable {
    struct Key: Equatable {
        private let id: UInt64
        private let selection: [UInt8]

        init(_ id: UInt64, _ selection: Selection) {
            self.id = id
            self.selection = selection.encoded(.tagged)
        }
    }

    private struct Entry {
        let key: Key
        let totals: ScanTotals
        /// nil until the next call of `removeExpired`.
        var expiry: Duration?
    }

    /// The oldest first.
    private let entries = Mutex<[Entry]>([])

    /// For queries that were cancelled.
    private static let lifetime = Duration.seconds(10)
    /// A scan and those that share its pass.
    private static let fullScansMax = 2
    private static let entriesMax = 64

    func take(_ key: Key) -> ScanTotals? {
        entries.withLock { entries in
            entries.firstIndex { $0.key == key }.map { entries.remove(at: $0).totals }
        }
    }

    /// - Returns: whether there were any.
    func removeAll() -> Bool {
        entries.withLock { entries in
            defer { entries = [] }
            return !entries.isEmpty
        }
    }

    func retain(_ totals: ScanTotals, as key: Key, _ context: ScanContext) {
        let bytesMax = Self.fullScansMax * CellTable.bytesMax(exporting: context.cellCountMax)
        entries.withLock { entries in
            entries = entries.suffix(Self.entriesMax - 1) + [Entry(key: key, totals: totals)]
            while entries.reduce(0, { $0 + $1.totals.cells.byteCount }) > bytesMax { entries.removeFirst() }
        }
    }

    func removeExpired(at now: Duration) {
        entries.withLock { entries in
            for index in entries.indices where entries[index].expiry == nil {
                entries[index].expiry = now + Self.lifetime
            }
            entries.removeAll { entry in entry.expiry.map { $0 <= now } == true }
        }
    }
}

/// What a reader of the history retains between its requests.
package protocol ReaderCache: Sendable {
    /// - Returns: whether any memory was released.
    func release() -> Bool
    func removeExpired(at now: Duration)
}

extension HistoryStore {
    /// For the memory limit. Each call releases what is cheapest to restore.
    /// - Returns: whether any memory was released.
    package func releaseScanResults() -> Bool {
        let hadColumns = columnCache.removeAll()
        return retainedTotals.removeAll() || hadColumns || readerCache?.release() == true
    }

    /// Releases what no query has come back for.
    /// - Parameter now: by a monotonic clock.
    package func removeExpiredScanResults(at now: Duration) {
        retainedTotals.removeExpired(at: now)
        readerCache?.removeExpired(at: now)
    }
}
