// The exit of a process whose threads may be blocked.

internal import Dispatch
internal import Glibc
internal import Logging

extension Logger {
    func exitProcess(_ message: Message, metadata: Metadata? = nil) -> Never {
        // A blocked log may be the cause, so it must not prevent the exit.
        let logged = DispatchSemaphore(value: 0)
        DispatchQueue(label: "weir-watchdog-log").async {
            critical(message, metadata: metadata)
            logged.signal()
        }
        _ = logged.wait(timeout: .now() + .seconds(5))
        _exit(Weir.ExitStatus.failed)
    }
}
