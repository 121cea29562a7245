// Runs a program of the system and waits for it.

internal import Glibc

struct Subprocess {
    let status: Int32
    /// What it has written to standard output, and to standard error if that was asked for.
    let output: String

    /// - Parameter name: looked up on the path.
    init(_ name: String, _ arguments: [String], withErrors: Bool = false) throws(InstallError) {
        var ends: [Int32] = [-1, -1]
        guard pipe(&ends) == 0 else { throw InstallError("cannot create a pipe") }
        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        posix_spawn_file_actions_adddup2(&actions, ends[1], 1)
        if withErrors { posix_spawn_file_actions_adddup2(&actions, ends[1], 2) }
        for end in ends { posix_spawn_file_actions_addclose(&actions, end) }
        let texts = ([name] + arguments).map { strdup($0) } + [nil]
        defer { for text in texts { free(text) } }
        var process: pid_t = 0
        let error = posix_spawnp(&process, name, &actions, nil, texts, environ)
        close(ends[1])
        defer { close(ends[0]) }
        guard error == 0 else { throw InstallError("cannot run \(name), which is required: apt-get install \(name)") }
        var bytes: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: 1 << 16)
        while case let count = read(ends[0], &piece, piece.count), count > 0 { bytes += piece[..<count] }
        var state: Int32 = 0
        waitpid(process, &state, 0)
        status = state & 0x7F == 0 ? state >> 8 & 0xFF : 128 + state & 0x7F
        output = String(decoding: bytes, as: UTF8.self)
    }
}

/// Why an application cannot be installed; one line.
package struct InstallError: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}
