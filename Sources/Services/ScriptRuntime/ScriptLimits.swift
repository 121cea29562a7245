// Enforces a script's CPU time and memory limits.
//
// The engine's watchdog can abort a call without ending the process, but it restarts on every entry into the engine, so
// it misses short calls and endless chains of promises. A separate thread therefore monitors the process.

internal import Datagrams
internal import Glibc
internal import Synchronization

final class ScriptLimits: Sendable {
    private struct Call {
        /// CPU time of the script's thread when the call began. Unit: seconds.
        var start = 0.0
        /// Where the engine's watchdog last found the script.
        var location = ""
        var abortReason: String?
    }

    private let secondsMax: Double
    private let bytesMax: Int
    private let output: ScriptOutput
    private let cpuClock: clockid_t
    private let call = Mutex(Call())
    private let isLoaded = Atomic(false)

    private static let checkMilliseconds: Int32 = 100
    /// Time that the engine gets to abort a call itself. Unit: seconds.
    private static let graceSeconds = 1.0

    /// Call this on the thread that runs the script.
    init(secondsMax: Double, bytesMax: Int, _ output: ScriptOutput) {
        self.secondsMax = secondsMax
        self.bytesMax = bytesMax
        self.output = output
        var clock = clockid_t()
        pthread_getcpuclockid(pthread_self(), &clock)
        cpuClock = clock
    }

    /// Why the current call was aborted; nil if it was not.
    var reason: String? { call.withLock { $0.abortReason } }

    func begin() { call.withLock { $0 = Call(start: cpuSeconds) } }

    func didLoad() { isLoaded.store(true, ordering: .relaxed) }

    /// The engine's watchdog.
    /// - Parameter backtrace: where the script is, the innermost function first.
    func isExceeded(_ backtrace: String) -> Bool {
        call.withLock { call in
            call.location = backtrace.split(separator: "\n").first.map { " at \($0)" } ?? ""
            if cpuSeconds - call.start > secondsMax { call.abortReason = runTimeError + call.location }
            return call.abortReason != nil
        }
    }

    func startMonitoring() {
        startThread(named: "limits") { [self] in
            // Without requested events, poll reports only that the server has closed the socket, for example by being
            // killed.
            var server = pollfd(fd: ScriptProcess.descriptor, events: 0, revents: 0)
            while poll(&server, 1, ScriptLimits.checkMilliseconds) <= 0 { check() }
            _exit(ScriptProcess.ExitStatus.done.rawValue)
        }
    }

    private func check() {
        let (seconds, location) = call.withLock { (cpuSeconds - $0.start, $0.location) }
        if ScriptLimits.residentBytes > bytesMax {
            terminate(.limit, "exceeded the memory limit of \(bytesMax >> 20) MB (--apps-memory-max)\(location)")
        }
        if seconds > secondsMax + ScriptLimits.graceSeconds {
            terminate(isLoaded.load(ordering: .relaxed) ? .limit : .failed, runTimeError + location)
        }
    }

    private func terminate(_ status: ScriptProcess.ExitStatus, _ error: String) -> Never {
        output.send(ScriptMessage(.note, head: "failed", body: Array(error.utf8)))
        _exit(status.rawValue)
    }

    private var runTimeError: String { "exceeded the run time limit of \(secondsMax) s (--apps-seconds-max)" }

    private var cpuSeconds: Double {
        var time = timespec()
        clock_gettime(cpuClock, &time)
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }

    private static var residentBytes: Int {
        guard let file = fopen("/proc/self/statm", "re") else { return 0 }
        defer { fclose(file) }
        var line = [CChar](repeating: 0, count: 128)
        guard fgets(&line, Int32(line.count), file) != nil else { return 0 }
        let numbers = String(decoding: line.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self).split(
            separator: " ")
        return (numbers.count > 1 ? Int(numbers[1]) ?? 0 : 0) * sysconf(Int32(_SC_PAGESIZE))
    }
}
