// Warnings report what a response itself does not show: a parameter that has no effect here, a name that nothing has
// yet. Each one is a `Warning` header (RFC 7234, section 5.5) of the response, a `Weir-Warning` header with its
// code, and one line in the log the first time.

internal import JSON
internal import Logging
package import ResponseCodes
internal import Synchronization
internal import Transport

/// The warnings on one response.
package final class ResponseWarnings: Sendable {
    /// More warnings are dropped, so that the head of a response stays small whatever the request was.
    private static let countMax = 8
    private static let lengthMax = 300
    /// With this limit, the head fits the 4 KiB that nginx allows an upstream server by default.
    private static let codeBytesMax = 128

    private let warnings = Mutex<[ResponseWarning]>([])

    package init() {}

    package func add(_ code: WarningCode, _ text: String, _ parameters: CodeParameters = [:]) {
        add(ResponseWarning(code, text, parameters))
    }

    /// - Parameter warning: its text may hold words of the request. Characters that could break a header or a terminal
    ///   are replaced by `?`.
    package func add(_ warning: ResponseWarning) {
        let printable = warning.text.unicodeScalars.prefix(ResponseWarnings.lengthMax).map {
            (0x20...0x7E).contains($0.value) ? Character($0) : "?"
        }
        var warning = warning
        warning.text = String(printable)
        warnings.withLock { warnings in
            let isNew = !warnings.contains { $0.text == warning.text }
            if isNew, warnings.count < ResponseWarnings.countMax { warnings.append(warning) }
        }
    }

    package var all: [ResponseWarning] { warnings.withLock { $0 } }

    /// Each warning has field lines of its own, so the two lists stay parallel when a coordinator adds warnings to the
    /// response of the leader.
    static func append(_ warning: ResponseWarning, to headers: inout HTTPHeaderFields) {
        headers.add("warning", header(warning.text))
        headers.add("weir-warning", warning.json.headerValue(bytesMax: codeBytesMax))
    }

    /// The value of the `Warning` header. 299 is the code for a persistent warning; the word after it names the server.
    private static func header(_ text: String) -> String {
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
