// JavaScriptCore behind a face of texts. All that touches its memory is here and in CJavaScript.

internal import CJavaScript

final class ScriptEngine {
    /// Thrown by scripts, or by the engine when a limit has ended them.
    struct Failure: Error {
        /// `FILE:LINE: MESSAGE`, or the message alone.
        let text: String
    }

    struct NativeError: Error { let message: String }

    /// Answers what the script asks of its process. An error becomes an exception in the script.
    typealias Native = ([String?]) throws(NativeError) -> String?

    private let native: Native
    /// Called after each tenth of a second of computing, with where the script is; true ends the call.
    private let watchdog: (String) -> Bool
    private var engine: OpaquePointer?

    private static let watchdogSeconds = 0.1

    init(native: @escaping Native, watchdog: @escaping (String) -> Bool) throws(NativeError) {
        self.native = native
        self.watchdog = watchdog
        if let reason = cjavascript_load() {
            throw NativeError(
                message:
                    """
                    scripts require JavaScriptCore: apt-get install libjavascriptcoregtk-4.1-0 \
                    (\(String(cString: reason)))
                    """
            )
        }
        // Both functions below get back this pointer and no other: it is never nil.
        let owner = Unmanaged.passUnretained(self).toOpaque()
        engine = cjavascript_new(owner) { owner, arguments, count, hasFailed in
            let engine = Unmanaged<ScriptEngine>.fromOpaque(owner!).takeUnretainedValue()
            let texts = UnsafeBufferPointer(start: arguments, count: count).map(string)
            do throws(NativeError) {
                return try engine.native(texts).map(text) ?? cjavascript_text()
            } catch {
                hasFailed?.pointee = 1
                return text(error.message)
            }
        }
        cjavascript_limit(engine, ScriptEngine.watchdogSeconds) { owner, backtrace in
            let engine = Unmanaged<ScriptEngine>.fromOpaque(owner!).takeUnretainedValue()
            return engine.watchdog(string(backtrace) ?? "") ? 1 : 0
        }
    }

    /// Runs the files of the runtime, and keeps the function that takes what happens from then on.
    func prepare() throws(Failure) {
        _ = try evaluate("globalThis.weir = {native}; delete globalThis.native", name: "weir")
        var index = 0
        while let file = cjavascript_runtime_file(index)?.pointee {
            index += 1
            let name = String(cString: file.name)
            let bytes = UnsafeBufferPointer(start: file.bytes, count: file.count)
            _ = try evaluate(String(decoding: bytes, as: UTF8.self), name: "weir/" + name)
        }
        cjavascript_receive(engine, "weir.receiveFirst")
        cjavascript_on_rejection(engine, "weir.reportRejection")
        _ = try evaluate("delete globalThis.weir", name: "weir")
    }

    private func evaluate(_ source: String, name: String) throws(Failure) -> String? {
        var result = cjavascript_text()
        let source = text(source)
        let isDone = cjavascript_evaluate(engine, source, name, &result)
        cjavascript_free(source)
        return try finish(isDone, result)
    }

    func call(_ arguments: [String]) throws(Failure) -> String? {
        let arguments = arguments.map(text)
        var result = cjavascript_text()
        let isDone = cjavascript_call(engine, arguments, arguments.count, &result)
        arguments.forEach(cjavascript_free)
        return try finish(isDone, result)
    }

    private func finish(_ isDone: Int32, _ result: cjavascript_text) throws(Failure) -> String? {
        defer { cjavascript_free(result) }
        guard isDone != 0 else { throw Failure(text: string(result) ?? "") }
        return string(result)
    }
}

private func text(_ string: String) -> cjavascript_text {
    var string = string
    return string.withUTF8 { bytes in
        bytes.withMemoryRebound(to: CChar.self) { cjavascript_copy($0.baseAddress, $0.count) }
    }
}

private func string(_ text: cjavascript_text) -> String? {
    guard let bytes = text.bytes else { return nil }
    return UnsafeBufferPointer(start: bytes, count: text.count).withMemoryRebound(to: UInt8.self) {
        String(decoding: $0, as: UTF8.self)
    }
}
