// Who changed what, when and from where. The server's log has every entry; the latest are also held in memory for the
// API.

internal import Bytes
internal import Clocks
internal import HTTPRouter
package import JSON
internal import Logging
internal import Synchronization

package final class AuditLog: Sendable {
    /// Scripts, workloads, changes to definitions and changes to routers have a ring each, so that frequent ones cannot
    /// push out rare ones.
    enum Category: String, Sendable {
        case script, workload, write, protect

        var isFrequent: Bool { self == .script || self == .workload }
    }

    struct Entry: Sendable {
        var id: Int
        /// Unit: milliseconds since the Unix epoch.
        var timestamp: Int64
        var caller: Caller
        var method: String, path: String
        var status: Int
        var category: Category
        /// False for a failure, for an action such as a test notification, and for a definition that was only repeated.
        var changesConfiguration: Bool
        /// JSON text.
        var previous: String?, current: String?

        var byteCount: Int { path.utf8.count + (previous?.utf8.count ?? 0) + (current?.utf8.count ?? 0) }
    }

    private struct Ring {
        var entries: [Entry] = []
        var byteCount = 0

        mutating func append(_ entry: Entry) {
            entries.append(entry)
            byteCount += entry.byteCount
            while entries.count > AuditLog.entriesMax || byteCount > AuditLog.bytesMax {
                byteCount -= entries.removeFirst().byteCount
            }
        }
    }

    private struct State {
        var nextID = 0
        var rings: [Category: Ring] = [:]

        mutating func append(_ entry: Entry, id: Int) {
            var entry = entry
            entry.id = id
            nextID = id + 1
            rings[entry.category, default: Ring()].append(entry)
        }

        func entries(fromID id: Int) -> [Entry] {
            rings.values.flatMap { $0.entries.reversed().prefix { $0.id >= id } }.ordered { $0.id < $1.id }
        }
    }

    /// Limits of each ring.
    static let entriesMax = 1000, bytesMax = 8 << 20
    /// Longer values are replaced by a note in memory, and cut in the log.
    static let valueBytesMax = 64 << 10, loggedBytesMax = 4 << 10
    private static let textMax = 512
    /// An earlier process may have used IDs that it never stored, so those of a new one begin at least this much
    /// higher.
    private static let idGap = 10_000

    /// Unit: milliseconds since the Unix epoch.
    private let started = StateClock(.machine).now / 1_000_000
    private let logger: Logger
    private let state = Mutex(State())

    init(logger: Logger) {
        // The log is the only complete record, so `--log-level` must not drop these lines.
        var logger = logger
        logger.logLevel = .info
        self.logger = logger
    }

    /// The latest first.
    var entries: [Entry] { entries(fromID: 0).reversed() }

    /// The start of this process, or the time of the oldest stored entry. Unit: milliseconds since the Unix epoch.
    var since: Int64 { state.withLock { $0.rings.values.compactMap(\.entries.first?.timestamp) }.reduce(started, min) }

    /// The oldest first.
    func entries(fromID id: Int) -> [Entry] { state.withLock { $0 }.entries(fromID: id) }

    /// The ID that the next entry will get.
    var nextID: Int { state.withLock { $0.nextID } }

    /// Successful configuration changes, the latest first, without the users and values that the role `read` may not
    /// see.
    /// - Parameter range: nanoseconds since the Unix epoch.
    package func changes(in range: Range<Int64>) -> [JSONValue] {
        entries.filter { $0.changesConfiguration && range.contains($0.timestamp * 1_000_000) }.map { entry in
            var object = JSONObject()
            object.set("time", .number(Double(entry.timestamp)))
            object.set("method", .string(entry.method))
            object.set("path", .string(entry.path))
            return .object(object)
        }
    }

    /// Replaces the entries with stored ones, in ascending order. Those from `id` on that the store lacks follow them
    /// with new IDs.
    /// - Returns: the first of the new IDs.
    func restore(_ stored: [Entry], keepingFromID id: Int) -> Int {
        let timestamps = Dictionary(stored.map { ($0.id, $0.timestamp) }) { first, _ in first }
        return state.withLock { state in
            let unstored = state.entries(fromID: id).filter { timestamps[$0.id] != $0.timestamp }
            let firstID = max(
                unstored.first?.id ?? state.nextID,
                stored.last.map { ($0.id / AuditLog.idGap + 2) * AuditLog.idGap } ?? 0)
            state = State()
            for entry in stored { state.append(entry, id: entry.id) }
            state.nextID = firstID
            for entry in unstored { state.append(entry, id: max(entry.id, state.nextID)) }
            return firstID
        }
    }

    func record(_ change: AuditedChange) {
        let isScript = change.caller.authentication == .script
        let category: Category =
            change.path.hasPrefix("/workload")
            ? .workload : isScript ? .script : change.role < .protect ? .write : .protect
        // Monitors and scripts repeat their definitions all the time.
        if change.previous != nil, change.previous == change.current, isScript || change.role < .protect { return }
        var entry = Entry(
            id: 0, timestamp: StateClock(.machine).now / 1_000_000, caller: change.caller, method: change.method,
            path: AuditLog.printable(change.path, bytesMax: AuditLog.textMax), status: change.status,
            category: category,
            changesConfiguration: (200..<300).contains(change.status) && change.previous != change.current,
            previous: change.previous.map(AuditLog.text), current: change.current.map(AuditLog.text))
        entry.caller.name = AuditLog.printable(entry.caller.name, bytesMax: AuditLog.textMax)
        entry.caller.address = entry.caller.address.map { AuditLog.printable($0, bytesMax: 64) }
        state.withLock { $0.append(entry, id: $0.nextID) }
        var metadata: Logger.Metadata = [
            "user": "\(entry.caller.name)", "authentication": "\(entry.caller.authentication.rawValue)",
            "address": "\(entry.caller.address ?? "-")", "method": "\(entry.method)", "path": "\(entry.path)",
            "status": "\(entry.status)",
        ]
        metadata["previous"] = entry.previous.map { "\(AuditLog.printable($0, bytesMax: AuditLog.loggedBytesMax))" }
        metadata["value"] = entry.current.map { "\(AuditLog.printable($0, bytesMax: AuditLog.loggedBytesMax))" }
        logger.log(level: category.isFrequent ? .info : .notice, "Audit", metadata: metadata)
    }

    private static func text(_ value: JSONValue) -> String { limited(value.text(indent: 0), bytesMax: valueBytesMax) }

    static func limited(_ text: String, bytesMax: Int) -> String {
        text.utf8.count <= bytesMax ? text : #""omitted: \#(text.utf8.count) bytes""#
    }

    private static func printable(_ text: String, bytesMax: Int) -> String {
        let kept = String(decoding: text.utf8.prefix(bytesMax), as: UTF8.self).unicodeScalars.map {
            $0.isPrintable ? Character($0) : "?"
        }
        return String(kept) + (text.utf8.count > bytesMax ? "…" : "")
    }
}
