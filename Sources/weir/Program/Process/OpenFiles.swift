// The limit on open files, which include connections. The process must never reach it: libdispatch, beneath Swift's
// concurrency pool, reads /proc once a second, and ends the process if it cannot open the file.

internal import Glibc

enum OpenFiles {
    /// Files that a node needs without any connection, with a margin.
    private static let needed = 64

    /// Raises the soft limit to the hard one. The usual 1024 is for programs that call select(2); this one does not.
    /// - Returns: the connections that one port may have. They leave room for another port, outgoing connections and
    ///   files.
    static func makeRoom(forConnections wanted: Int) throws -> Int {
        var limit = rlimit()
        guard getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { return wanted }
        var raised = rlimit(rlim_cur: limit.rlim_max, rlim_max: limit.rlim_max)
        if setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &raised) == 0 { limit = raised }
        guard limit.rlim_cur >= needed else {
            throw CommandError(
                "the open file limit is \(limit.rlim_cur), but at least \(needed) is required: raise it (ulimit -Hn)")
        }
        return min(wanted, Int(clamping: limit.rlim_cur) / 3)
    }
}
