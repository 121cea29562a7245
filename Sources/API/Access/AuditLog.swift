// Who changed what, when and from where. The log is the durable record; the latest entries are also held in memory for the API.

internal import Clocks
internal import HTTPRouter
internal import JSON
internal import Logging
internal import Synchronization

package final class AuditLog: Sendable {
    struct Entry: Sendable {
        var id: Int
        /// Unit: milliseconds since the Unix epoch.
        var timestamp: Int64
        var caller: Caller
        var method: String, path: String
        var status: Int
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
            while entries.count > AuditLog.entriesMax || byteCount > AuditLog.bytesMax { byteCount -= entries.removeFirst().byteCount }
        }
    }

    /// Limits of each ring.
    static let entriesMax = 1000, bytesMax = 8 << 20
    /// Longer values are replaced by a note in memory, and cut in the log.
    static let valueBytesMax = 64 << 10, loggedBytesMax = 4 << 10
    private static let textMax = 512

    /// Unit: milliseconds since the Unix epoch.
    let started = StateClock(.machine).now / 1_000_000
    private let logger: Logger
    /// Scripts, changes to definitions and changes to routers have a ring each, so that frequent ones cannot push out rare ones.
    private let state = Mutex((nextID: 0, rings: [Ring](repeating: Ring(), count: 3)))

    init(logger: Logger) {
        // The log is the only durable record, so `--log-level` must not drop these lines.
        var logger = logger
        logger.logLevel = .info
        self.logger = logger
    }

    /// The latest first.
    var entries: [Entry] { state.withLock { $0.rings }.flatMap(\.entries).sorted { $0.id > $1.id } }

    func record(_ change: AuditedChange) {
        let isScript = change.caller.authentication == .script
        // Monitors and scripts repeat their definitions all the time.
        if change.previous != nil, change.previous == change.current, isScript || change.role < .protect { return }
        var entry = Entry(
            id: 0, timestamp: StateClock(.machine).now / 1_000_000, caller: change.caller, method: change.method,
            path: AuditLog.printable(change.path, bytesMax: AuditLog.textMax), status: change.status,
            previous: change.previous.map(AuditLog.text), current: change.current.map(AuditLog.text))
        entry.caller.name = AuditLog.printable(entry.caller.name, bytesMax: AuditLog.textMax)
        entry.caller.address = entry.caller.address.map { AuditLog.printable($0, bytesMax: 64) }
        state.withLock { state in
            entry.id = state.nextID
            state.nextID += 1
            state.rings[isScript ? 0 : change.role < .protect ? 1 : 2].append(entry)
        }
        var metadata: Logger.Metadata = [
            "user": "\(entry.caller.name)", "authentication": "\(entry.caller.authentication.rawValue)",
            "address": "\(entry.caller.address ?? "-")", "method": "\(entry.method)", "path": "\(entry.path)", "status": "\(entry.status)",
        ]
        metadata["previous"] = entry.previous.map { "\(AuditLog.printable($0, bytesMax: AuditLog.loggedBytesMax))" }
        metadata["value"] = entry.current.map { "\(AuditLog.printable($0, bytesMax: AuditLog.loggedBytesMax))" }
        logger.log(level: isScript ? .info : .notice, "Audit", metadata: metadata)
    }

    private static func text(_ value: JSONValue) -> String {
        let text = value.text(indent: 0)
        return text.utf8.count <= valueBytesMax ? text : #""omitted: \#(text.utf8.count) bytes""#
    }

    private static func printable(_ text: String, bytesMax: Int) -> String {
        let kept = String(decoding: text.utf8.prefix(bytesMax), as: UTF8.self).unicodeScalars.map { $0.isPrintable ? Character($0) : "?" }
        return String(kept) + (text.utf8.count > bytesMax ? "…" : "")
    }
}
