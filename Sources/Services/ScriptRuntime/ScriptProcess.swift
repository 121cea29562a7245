// The process of one script: it runs the file, and then hands the script what happens, one thing after the other.

internal import Bytes
internal import CJavaScript
internal import Glibc

package struct ScriptProcess {
    /// What the server tells the process on its command line.
    package struct LaunchOptions: Sendable {
        /// Folder of the application; scripts read nothing outside of it.
        package var folder: String
        /// Path of the script in the folder.
        package var script: String
        /// Computing time of one call. Unit: seconds.
        package var secondsMax: Double
        package var bytesMax: Int
        /// Whether the script may never change BGP or mitigation.
        package var isRestricted: Bool

        package init(folder: String, script: String, secondsMax: Double, bytesMax: Int, isRestricted: Bool) {
            self.folder = folder
            self.script = script
            self.secondsMax = secondsMax
            self.bytesMax = bytesMax
            self.isRestricted = isRestricted
        }

        package var arguments: [String] { ["apps", folder, script, "\(secondsMax)", "\(bytesMax)", "\(isRestricted)"] }

        package init?(arguments: [String]) {
            guard arguments.count == 6, let seconds = Double(arguments[3]), let bytes = Int(arguments[4]) else {
                return nil
            }
            self.init(
                folder: arguments[1], script: arguments[2], secondsMax: seconds, bytesMax: bytes,
                isRestricted: arguments[5] != "false")
        }
    }

    /// The server's end is the other one of this descriptor.
    package static let descriptor: Int32 = 3

    /// Exit statuses that tell the server how the script ended.
    package enum ExitStatus: Int32, Sendable {
        /// It has no handlers, and nothing more to do.
        case done = 0
        /// It threw an exception while it was loaded.
        case failed = 10
        /// It exceeded its memory limit, or its run time limit in a way that the engine cannot abort.
        case limit = 11
        /// The library is missing.
        case noEngine = 12
    }

    private let options: LaunchOptions
    private let connection: ScriptConnection
    private let services: ScriptServices
    private let limits: ScriptLimits

    /// Runs until the script has ended, or the server.
    package static func run(_ options: LaunchOptions) -> ExitStatus {
        cjavascript_step_back()
        let process = ScriptProcess(options)
        return process.run()
    }

    private init(_ options: LaunchOptions) {
        self.options = options
        connection = ScriptConnection(descriptor: ScriptProcess.descriptor)
        services = ScriptServices(options, connection)
        limits = ScriptLimits(secondsMax: options.secondsMax, bytesMax: options.bytesMax, connection.output)
    }

    private func run() -> ExitStatus {
        let engine: ScriptEngine
        do throws(ScriptEngine.NativeError) {
            engine = try ScriptEngine(native: services.answer, watchdog: limits.isExceeded)
        } catch {
            connection.send(ScriptMessage(.note, head: "failed", body: Array(error.message.utf8)))
            return .noEngine
        }
        do throws(ScriptEngine.Failure) {
            try engine.prepare()
            limits.begin()
            limits.startMonitoring()
            _ = try call(engine, ["start", options.folder + "/" + options.script])
        } catch {
            connection.send(ScriptMessage(.note, head: "failed", body: Array(explain(error).utf8)))
            return .failed
        }
        limits.didLoad()
        connection.send(ScriptMessage(.note, head: "loaded"))
        while services.isAlive { processNext(engine) }
        return .done
    }

    /// Hands the script the next thing that happens.
    private func processNext(_ engine: ScriptEngine) {
        let message = connection.next(within: services.pause)
        limits.begin()
        do throws(ScriptEngine.Failure) {
            if services.isTickDue { _ = try call(engine, ["tick"]) }
            services.tickIsDone()
            for id in services.takeDueTimers() { _ = try call(engine, ["answer", id, ""]) }
            guard let message else { return }
            switch message.kind {
            case .request:
                services.isServingRestrictedCaller = message.status == ScriptMessage.restricted
                defer { services.isServingRestrictedCaller = false }
                answer(message, try response(to: message, engine))
            case .response:
                services.isCompleted(message.id)
                _ = try call(
                    engine,
                    ["answer", "\(message.id)", "\(message.status) " + String(decoding: message.body, as: UTF8.self)])
            case .note: break
            }
        } catch {
            services.tickIsDone()
            connection.send(ScriptMessage(.note, head: "fault", body: Array(explain(error).utf8)))
            if let message, message.kind == .request { answer(message, "500 \nthe script timed out") }
        }
    }

    /// Newer engines can abort a chain of promises, which runs after the call itself, and then report no exception.
    private func call(_ engine: ScriptEngine, _ arguments: [String]) throws(ScriptEngine.Failure) -> String? {
        let result = try engine.call(arguments)
        if let reason = limits.reason { throw ScriptEngine.Failure(text: reason) }
        return result
    }

    private func response(to request: ScriptMessage, _ engine: ScriptEngine) throws(ScriptEngine.Failure) -> String? {
        let body: [UInt8]
        do { body = try utf8Text(request.body) } catch { return "400 \n" + error.message(about: "the request body") }
        let (method, target) = request.head.splitOnce(at: " ")
        return try call(engine, ["request", method, target, String(decoding: body, as: UTF8.self)])
    }

    /// - Parameter text: `STATUS TYPE`, a line break, and the body.
    private func answer(_ request: ScriptMessage, _ text: String?) {
        let (head, body) = (text ?? "500 \n").splitOnce(at: "\n")
        let (status, type) = head.splitOnce(at: " ")
        connection.send(
            ScriptMessage(.response, id: request.id, status: Int(status) ?? 500, head: type, body: Array(body.utf8)))
    }

    /// What happened, with the file's path in the application's folder.
    private func explain(_ failure: ScriptEngine.Failure) -> String {
        limits.reason ?? failure.text.replacing(options.folder + "/", with: "")
    }
}

extension String {
    /// The parts before and after the first separator; the second is empty without one.
    func splitOnce(at separator: Unicode.Scalar) -> (String, String) {
        guard let index = utf8.firstIndex(of: UInt8(ascii: separator)) else { return (self, "") }
        return (String(self[..<index]), String(self[utf8.index(after: index)...]))
    }
}
