// Warnings report what a response itself does not show: a parameter that has no effect here, a name that nothing has
// yet. Each one is a `Warning` header (RFC 7234, section 5.5) of the response, and one line in the log the first time.

internal import Logging
internal import Synchronization
internal import Transport

/// The warnings on one response.
package final class ResponseWarnings: Sendable {
    /// ResponseWarnings on one response; more are dropped, so that its head stays small whatever the request was.
    private static let countMax = 8
    private static let lengthMax = 300

    private let texts = Mutex<[String]>([])

    package init() {}

    /// - Parameter text: may hold words of the request. Characters that could break a header or a terminal are replaced
    ///   by `?`.
    package func add(_ text: String) {
        let plain = text.unicodeScalars.prefix(ResponseWarnings.lengthMax).map {
            (0x20...0x7E).contains($0.value) ? Character($0) : "?"
        }
        texts.withLock { texts in
            if texts.count < ResponseWarnings.countMax, !texts.contains(String(plain)) { texts.append(String(plain)) }
        }
    }

    package var all: [String] { texts.withLock { $0 } }

    /// The value of the `Warning` header. 299 is the code for a persistent warning; the word after it names the server.
    static func header(_ text: String) -> String {
        "299 weir \"\(text.replacing("\\", with: "\\\\").replacing("\"", with: "\\\""))\""
    }
}

/// Logs each warning once: monitors repeat their requests every second.
final class ResponseWarningLog: Sendable {
    /// Texts remembered. Clients choose the words, so beyond this number warnings appear in the headers only.
    private static let countMax = 200

    private let logged = Mutex<Set<String>>([])
    private let logger: Logger

    init(_ logger: Logger) { self.logger = logger }

    func log(_ text: String, about request: HTTPRequest) {
        let count = logged.withLock { logged in
            logged.count < ResponseWarningLog.countMax && logged.insert(text).inserted ? logged.count : 0
        }
        guard count > 0 else { return }
        logger.warning(
            "Request accepted with a warning",
            metadata: ["warning": "\(text)", "client": "\(request.remoteAddress ?? "-")"])
        if count == ResponseWarningLog.countMax { logger.warning("Further request warnings are suppressed") }
    }
}
