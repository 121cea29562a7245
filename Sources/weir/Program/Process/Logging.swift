// Writes the log with swift-log to standard error, one line per message, so that scripts can use standard output.

internal import Logging
internal import Settings
internal import Synchronization

/// Whether everything on standard error is JSON, including the errors and warnings that do not go through a logger.
let logsJSON = Atomic<Bool>(false)

func makeLogger(_ settings: Settings) -> Logger {
    switch settings.logFormat {
    case .text: LoggingSystem.bootstrap { StreamLogHandler(label: $0, stream: LogLines()) }
    case .json: LoggingSystem.bootstrap { _ in JSONLogHandler() }
    }
    var logger = Logger(label: "weir")
    logger.logLevel =
        switch settings.logLevel {
        case .trace: .trace
        case .debug: .debug
        case .info: .info
        case .notice: .notice
        case .warning: .warning
        case .error: .error
        }
    return logger
}

/// Receives one log message per call. Messages quote text from agents, clients and scripts, which must not start a line of its own.
private struct LogLines: TextOutputStream {
    func write(_ line: String) {
        writeToStandardError(escapingControlCharacters(String(line.unicodeScalars.dropLast())) + "\n")
    }
}

/// Replaces characters that would break a line, control a terminal or reverse the text's direction with escapes such as `\n`.
func escapingControlCharacters(_ text: String) -> String {
    text.unicodeScalars.reduce(into: "") { result, scalar in
        switch scalar.value {
        case ..<0x20, 0x7F...0x9F, 0x2028...0x202E, 0x2066...0x2069: result += scalar.escaped(asASCII: true)
        default: result.unicodeScalars.append(scalar)
        }
    }
}
