// One script: its process, which is started again when it dies, what it asks, and what is asked of it.

internal import Clocks
internal import Glibc
internal import HTTPRouter
internal import Logging
internal import NIOCore
internal import ScriptRuntime
internal import Synchronization
internal import Transport

final class ScriptHost: Sendable {
    /// What a script's process gets, and whom it may ask.
    struct Dependencies: Sendable {
        var secondsMax: Double
        var bytesMax: Int
        var isRestricted: Bool
        var answer: @Sendable (_ script: String, HTTPRequest, _ isRestricted: Bool) async -> HTTPResponse
        var willStart: @Sendable (_ script: String) async -> Void
        let phaseChanges: ChangeSignal
        var logger: Logger
    }

    struct Response: Sendable {
        var status: Int
        var type: String
        var body: [UInt8]
    }

    /// `APPLICATION~FILE.js`
    let name: String
    private let options: ScriptProcess.LaunchOptions
    private let dependencies: Dependencies

    private struct MutableState {
        var state = ScriptState()
        var channel: ScriptChannel?
        var lastID: UInt32 = 0
        var waiting: [UInt32: CheckedContinuation<Response?, Never>] = [:]
        var logBudget = 0
        var logSecond: Int64 = 0
    }
    private let mutable = Mutex(MutableState())

    /// Requests that wait for a script at most: more come from pages that it cannot keep up with.
    private static let pendingRequestsMax = 100
    /// Pages wait so long for their answers. Unit: seconds.
    private static let responseSecondsMax = 60
    private static let logLinesPerSecond = 100

    init(name: String, folder: ApplicationFolder, script: String, _ dependencies: Dependencies) {
        self.name = name
        self.dependencies = dependencies
        options = ScriptProcess.LaunchOptions(
            folder: folder.path, script: folder.scriptPrefix + script, secondsMax: dependencies.secondsMax,
            bytesMax: dependencies.bytesMax,
            isRestricted: dependencies.isRestricted)
    }

    var state: ScriptState { mutable.withLock { $0.state } }

    // MARK: Life

    /// Runs the script until the task is cancelled, or until it has ended in a way that would be the same the next
    /// time.
    func run() async {
        var backoffSeconds = 1
        while !Task.isCancelled {
            let startTime = now
            let end = await runProcess()
            if end == .done || end == .failed || end == .noEngine || Task.isCancelled { return }
            // A script that has run for long deserves a quick start.
            if now - startTime > 60_000 { backoffSeconds = 1 }
            mutable.withLock { $0.state.restarts += 1 }
            log("warning", "restarting in \(backoffSeconds) s")
            try? await Task.sleep(for: .seconds(backoffSeconds))
            backoffSeconds = min(backoffSeconds * 2, 60)
        }
    }

    /// One life of the process. Returns nil when it was killed or crashed.
    private func runProcess() async -> ScriptProcess.ExitStatus? {
        mutable.withLock { mutable in
            mutable.state.phase = .starting
            mutable.state.error = mutable.state.restarts > 0 ? mutable.state.error : nil
        }
        await dependencies.willStart(name)
        let channel: ScriptChannel
        do {
            channel = try await ScriptChannel.start(options) { [weak self] in self?.receive($0) }
        } catch {
            finish(.waiting, error: "failed to start: \(error)")
            return nil
        }
        mutable.withLock { mutable in
            mutable.channel = channel
            mutable.state.process = channel.process
        }
        await withTaskCancellationHandler {
            await channel.waitForEnd()
        } onCancel: {
            channel.end()
        }
        let status = await channel.reap()
        let signal = status & 0x7F
        let end = signal == 0 ? ScriptProcess.ExitStatus(rawValue: status >> 8 & 0xFF) : nil
        switch end {
        case .done: finish(.done, error: nil)
        case .failed, .noEngine: finish(.failed, error: nil)
        case .limit: finish(.waiting, error: nil)
        case nil where Task.isCancelled: finish(.done, error: nil)
        case nil:
            finish(
                .waiting, error: "the process exited with \(signal == 0 ? "status \(status >> 8)" : "signal \(signal)")"
            )
        }
        return end
    }

    private func finish(_ phase: ScriptState.Phase, error: String?) {
        defer { dependencies.phaseChanges.notify() }
        let waiting = mutable.withLock { mutable in
            mutable.state.phase = phase
            mutable.state.process = nil
            mutable.channel = nil
            if let error { mutable.state.error = error }
            defer { mutable.waiting = [:] }
            return mutable.waiting.values
        }
        for continuation in waiting { continuation.resume(returning: nil) }
        if let error { log("error", error) }
    }

    private var now: Int64 {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        return Int64(time.tv_sec) * 1000 + Int64(time.tv_nsec) / 1_000_000
    }

    // MARK: From the script

    private func receive(_ message: ScriptMessage) {
        switch message.kind {
        case .request:
            Task {
                let answer = await answer(message)
                mutable.withLock { $0.channel }?.send(answer)
            }
        case .response:
            mutable.withLock { $0.waiting.removeValue(forKey: message.id) }?
                .resume(returning: Response(status: Int(message.status), type: message.head, body: message.body))
        case .note: note(message.head, String(decoding: message.body, as: UTF8.self))
        }
    }

    private func note(_ head: String, _ text: String) {
        let words = head.split(separator: " ").map(String.init)
        switch (words.first ?? "", words.last ?? "") {
        case ("loaded", _):
            mutable.withLock { mutable in
                mutable.state.phase = .running
                mutable.state.error = nil
            }
            dependencies.phaseChanges.notify()
        case ("failed", _):
            mutable.withLock { $0.state.error = text }
            log("error", text)
        case ("fault", _):
            mutable.withLock { mutable in
                mutable.state.fault = text
                mutable.state.faults += 1
            }
            log("error", text)
        case ("log", let level): log(level, text)
        case ("count", let kind):
            let counts = text.split(separator: " ").compactMap { Int($0) }
            guard counts.count == 2, counts.allSatisfy({ (0...Int(UInt32.max)).contains($0) }) else { return }
            mutable.withLock { $0.state.count(ofFlows: kind == "flows", received: counts[0], lost: counts[1]) }
        default: break
        }
    }

    /// Writes to the server's log, and keeps the line for the page. A script that says too much is cut short.
    private func log(_ level: String, _ text: String) {
        let time = now
        let short = String(text.prefix(2000))
        let isWithinRateLimit = mutable.withLock { mutable in
            if mutable.logSecond != time / 1000 {
                (mutable.logSecond, mutable.logBudget) = (time / 1000, ScriptHost.logLinesPerSecond)
            }
            mutable.logBudget -= 1
            if mutable.logBudget >= 0 {
                mutable.state.add(ScriptState.Line(milliseconds: time, level: level, text: short))
            }
            return mutable.logBudget >= 0
        }
        guard isWithinRateLimit else { return }
        dependencies.logger.log(
            level: Logger.Level(rawValue: level) ?? .info, "\(short)", metadata: ["script": "\(name)"])
    }

    // MARK: Questions of the script

    private func answer(_ message: ScriptMessage) async -> ScriptMessage {
        let parts = message.head.split(separator: " ", maxSplits: 1)
        let target = parts.last ?? "/"
        let path = target.unicodeScalars.prefix { $0 != "?" }
        let query = target.unicodeScalars[path.endIndex...].dropFirst()
        var request = HTTPRequest(
            method: String(parts.first ?? "GET"), path: String(path), query: query.isEmpty ? nil : String(query),
            body: ByteBuffer(bytes: message.body))
        request.remoteAddress = name
        let response = await dependencies.answer(
            name, request, dependencies.isRestricted || message.status == ScriptMessage.restricted)
        do {
            return ScriptMessage(
                .response, id: message.id, status: response.status, head: response.headers["content-type"] ?? "",
                body: try await response.body.collected())
        } catch {
            return ScriptMessage(.response, id: message.id, status: 500, head: "", body: Array("\(error)".utf8))
        }
    }

    // MARK: Questions to the script

    /// - Parameters:
    ///   - target: what follows the script in the URL, still encoded.
    ///   - isRestricted: whether the script may not change BGP or mitigation while it handles the request.
    func send(_ method: String, _ target: String, _ body: [UInt8], isRestricted: Bool) async throws(HTTPProblem)
        -> Response
    {
        let (id, channel, isFull) = mutable.withLock { mutable in
            mutable.lastID &+= 1
            mutable.state.requestsReceived += 1
            let isFull = mutable.waiting.count >= ScriptHost.pendingRequestsMax
            if isFull { mutable.state.requestsLost += 1 }
            return (mutable.lastID, mutable.state.phase == .running ? mutable.channel : nil, isFull)
        }
        guard let channel else {
            let state = state
            throw state.phase == .failed || state.phase == .done
                ? HTTPProblem(
                    state.error == nil ? 404 : 503, "\(name) is not running: \(state.error ?? "it has no handler")")
                : HTTPProblem(503, "\(name) is starting; try again", headers: ["retry-after": "1"])
        }
        guard !isFull else {
            throw HTTPProblem(503, "\(name) has \(ScriptHost.pendingRequestsMax) pending requests; try again")
        }
        let timeout = Task {
            try await Task.sleep(for: .seconds(ScriptHost.responseSecondsMax))
            cancelRequest(id)
        }
        defer { timeout.cancel() }
        let answer = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                mutable.withLock { $0.waiting[id] = continuation }
                if Task.isCancelled {
                    cancelRequest(id)
                } else {
                    let status = isRestricted ? ScriptMessage.restricted : 0
                    channel.send(
                        ScriptMessage(.request, id: id, status: status, head: method + " " + target, body: body))
                }
            }
        } onCancel: {
            cancelRequest(id)
        }
        guard let answer else {
            throw HTTPProblem(
                503,
                "\(name) did not respond: it has stopped or was busy for more than \(ScriptHost.responseSecondsMax) s")
        }
        return answer
    }

    private func cancelRequest(_ id: UInt32) {
        let continuation = mutable.withLock { mutable in
            let continuation = mutable.waiting.removeValue(forKey: id)
            if continuation != nil { mutable.state.requestsLost += 1 }
            return continuation
        }
        continuation?.resume(returning: nil)
    }
}

extension HTTPBody {
    /// All of it. A script that asks for more than a message holds gets an error.
    fileprivate func collected() async throws -> [UInt8] {
        switch self {
        case .empty: return []
        case .bytes(let bytes): return Array(buffer: bytes)
        case .stream(let stream):
            var all: [UInt8] = []
            while let piece = try await stream.next() {
                all += piece.readableBytesView
                guard all.count < ScriptMessage.bytesMax / 2 else {
                    throw HTTPProblem(413, "the response is too large for a script")
                }
            }
            return all
        }
    }
}
