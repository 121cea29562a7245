// `--log-format json`: one JSON object per line on standard error, for log collectors.

internal import CSocket
internal import Glibc
internal import JSON
internal import Logging
internal import Timestamps

struct JSONLogHandler: LogHandler {
    var logLevel: Logger.Level = .info
    var metadata: Logger.Metadata = [:]

    private static let reservedKeys: Set<String> = ["time", "level", "message"]

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        var fields = metadata.merging(event.metadata ?? [:]) { _, new in new }
        if let error = event.error { fields["error"] = "\(error)" }
        JSONLogHandler.write(event.level, event.message.description, fields)
    }

    /// Every value is a string, whatever it looks like: a field keeps one type, and text from outside cannot add
    /// fields.
    static func write(_ level: Logger.Level, _ message: String, _ fields: Logger.Metadata = [:]) {
        var json = JSONWriter(indent: 0)
        json.object { json in
            json.member("time", Timestamp.text(csocket_now_ns()))
            json.member("level", level.rawValue)
            json.member("message", message)
            for (key, value) in fields.sorted(by: { $0.key < $1.key }) {
                json.member(reservedKeys.contains(key) ? "_" + key : key, value.description)
            }
        }
        json.finish()
        writeToStandardError(String(decoding: json.take(), as: UTF8.self))
    }
}
