// Deletes an unfinished file when a signal ends a command. A handler works even while the command is blocked.

internal import Glibc

/// Set before the handlers are installed, and never freed.
private nonisolated(unsafe) var unfinishedPath: UnsafeMutablePointer<CChar>?

/// For one file per process. The signal then has its usual effect.
func removeAtSignal(_ path: String) {
    unfinishedPath = strdup(path)
    let handler: sig_t = { number in
        if let unfinishedPath { unlink(unfinishedPath) }
        signal(number, SIG_DFL)
        raise(number)
    }
    signal(SIGTERM, handler)
    signal(SIGINT, handler)
    // `nohup` has chosen to ignore this one.
    if let former = signal(SIGHUP, handler) { signal(SIGHUP, former) }
}
