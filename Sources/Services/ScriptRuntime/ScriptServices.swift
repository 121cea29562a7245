// What a script can ask of its process: the functions behind `native` in runtime.js.

internal import Bytes
internal import Glibc

final class ScriptServices {
    private let options: ScriptProcess.LaunchOptions
    private let connection: ScriptConnection
    private let network: ScriptNetwork
    /// Whether the script has a handler, or waits for an answer.
    private var hasHandlers = false
    private var pendingResponses: Set<UInt32> = []
    /// Times of the monotonic clock, in milliseconds.
    private var nextTick: Int?
    private var period = 0
    private var timers: [(time: Int, id: UInt32)] = []
    var isServingRestrictedCaller = false

    private var isRestricted: Bool { options.isRestricted || isServingRestrictedCaller }
    private var requestStatus: Int { isRestricted ? ScriptMessage.restricted : 0 }

    init(_ options: ScriptProcess.LaunchOptions, _ connection: ScriptConnection) {
        self.options = options
        self.connection = connection
        network = ScriptNetwork(connection.inbox)
    }

    func answer(_ arguments: [String?]) throws(ScriptEngine.NativeError) -> String? {
        func text(_ index: Int) -> String { arguments.indices.contains(index) ? arguments[index] ?? "" : "" }
        // A script may ask for any number of seconds, also for infinitely many.
        func milliseconds(_ seconds: String, orElse standard: Double) -> Int {
            Int(min(max(0, Double(seconds) ?? standard), 1e9) * 1000)
        }
        switch text(0) {
        case "call": return call(text(1) + " " + text(2), text(3))
        case "send": return send(text(1) + " " + text(2), text(3))
        case "later":
            let id = connection.nextID()
            timers.append((now + milliseconds(text(1), orElse: 1), id))
            return "\(id)"
        case "fetch": return network.fetch(text(1), isRestricted: isRestricted)
        case "fetchLater": return later { network.fetch(text(1), isRestricted: isRestricted, id: $0) }
        case "resolve": return try network.addresses(of: text(1))
        case "datagram": try network.send(text(3), to: text(1), port: text(2))
        case "log": note("log " + text(1), text(2))
        case "fault": note("fault", text(1).replacing(options.folder + "/", with: ""))
        case "count": note("count " + text(1), text(2) + " " + text(3))
        case "alive": hasHandlers = !text(1).isEmpty
        case "timer":
            period = milliseconds(text(1), orElse: 0)
            nextTick = period > 0 ? now + period : nil
        case "read": return try read(text(1))
        case "folder": return (options.folder + "/" + options.script).parent
        default: throw ScriptEngine.NativeError(message: "unknown native function \(text(0))")
        }
        return nil
    }

    private func note(_ head: String, _ text: String) {
        connection.send(ScriptMessage(.note, head: head, body: Array(text.utf8)))
    }

    // MARK: Requests

    private func call(_ head: String, _ body: String) -> String {
        let answer = connection.call(head, Array(body.utf8), status: requestStatus)
        return "\(answer.status) " + String(decoding: answer.body, as: UTF8.self)
    }

    private func send(_ head: String, _ body: String) -> String {
        later {
            connection.send(ScriptMessage(.request, id: $0, status: requestStatus, head: head, body: Array(body.utf8)))
        }
    }

    private func later(_ begin: (UInt32) -> Void) -> String {
        let id = connection.nextID()
        pendingResponses.insert(id)
        begin(id)
        return "\(id)"
    }

    // MARK: Files

    /// Reads a file of the application. Links are followed first, so that none leads out of the folder.
    private func read(_ path: String) throws(ScriptEngine.NativeError) -> String {
        let full = path.hasPrefix("/") ? path : options.folder + "/" + path
        guard let resolved = realpath(full, nil) else {
            throw ScriptEngine.NativeError(message: "cannot read \(path): \(String(cString: strerror(errno)))")
        }
        defer { free(resolved) }
        guard String(cString: resolved).hasPrefix(options.folder + "/") else {
            throw ScriptEngine.NativeError(message: "\(path) is outside the application directory")
        }
        guard let file = fopen(resolved, "re") else {
            throw ScriptEngine.NativeError(message: "cannot read \(path): \(String(cString: strerror(errno)))")
        }
        defer { fclose(file) }
        var bytes: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: 1 << 16)
        while case let count = fread(&piece, 1, piece.count, file), count > 0 { bytes += piece[..<count] }
        do { return String(decoding: try utf8Text(bytes), as: UTF8.self) } catch {
            throw ScriptEngine.NativeError(message: "cannot read \(path): \(error)")
        }
    }

    // MARK: Turns

    private var now: Int {
        var time = timespec()
        clock_gettime(CLOCK_MONOTONIC, &time)
        return Int(time.tv_sec) * 1000 + time.tv_nsec / 1_000_000
    }

    /// Whether anything can still happen to the script.
    var isAlive: Bool { hasHandlers || !pendingResponses.isEmpty || !timers.isEmpty }

    func isCompleted(_ id: UInt32) { pendingResponses.remove(id) }

    /// Time until something is due; nil when nothing is. Unit: milliseconds.
    var pause: Int? {
        let times = timers.map(\.time) + (nextTick.map { [$0] } ?? [])
        return times.min().map { max(0, $0 - now) }
    }

    var isTickDue: Bool { nextTick.map { $0 <= now } ?? false }

    /// Sets the next tick. Those that a slow call has missed are left out.
    func tickIsDone() {
        guard let tick = nextTick, period > 0 else { return }
        let time = now
        if tick <= time { nextTick = tick + ((time - tick) / period + 1) * period }
    }

    /// The alarms whose time has come; they are returned once.
    func takeDueTimers() -> [String] {
        let time = now
        defer { timers.removeAll { $0.time <= time } }
        return timers.filter { $0.time <= time }.map { "\($0.id)" }
    }
}

extension String {
    /// The path of the folder that the file is in.
    var parent: String {
        utf8.lastIndex(of: UInt8(ascii: "/")).map { String(self[..<$0]) } ?? self
    }
}
