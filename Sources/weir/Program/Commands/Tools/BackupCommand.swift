// `weir backup` and `weir promote`: the clients of a running server or cluster.

internal import Backup
internal import DataFiles
internal import Glibc
internal import JSON
internal import OutboundHTTP
internal import Settings
internal import Synchronization

struct BackupCommand {
    let settings: Settings

    func promote() async throws {
        let client: ServerClient = try ServerClient(settings)
        try Self.check(try await client.send("POST", "/promote"), of: client)
        say("\(settings.server) is promoted\n")
    }

    func run() async throws {
        let client: ServerClient = try ServerClient(settings)
        let output: BackupOutput = try BackupOutput(settings.backupFile ?? "-")
        defer { output.discardIfUnfinished() }
        let path: String = "/backup?samples=\(settings.backupSamples)&allowGaps=\(settings.backupAllowsGaps)"
        let state: Mutex<(decoder: BackupDecoder, failure: (any Error)?)> = Mutex((BackupDecoder(), nil))
        let idle: IdleTimeout = IdleTimeout(.seconds(settings.backupIdleTimeout))
        @Sendable func store(_ bytes: [UInt8]) -> Bool {
            state.withLock { state in
                do {
                    try state.decoder.check(bytes)
                    try output.write(bytes)
                } catch {
                    state.failure = error
                }
                return state.failure == nil
            }
        }
        do {
            let response: OutboundResponse? = try await idle.run {
                try await client.download(path) { bytes in idle.receiving { store(bytes) } }
            }
            guard let response else {
                let seconds: Int = Int(settings.backupIdleTimeout)
                throw CommandError(
                    "the backup is incomplete: \(settings.server) has sent nothing for \(seconds) seconds")
            }
            try Self.check(response, of: client)
        } catch {
            throw state.withLock { $0.failure } ?? error
        }
        let manifest: BackupManifest = try state.withLock { try $0.decoder.finish() }
        try output.finish()
        complain("backed up \(manifest.summary)")
    }

    private static func check(_ response: OutboundResponse, of client: ServerClient) throws {
        guard !(200...299).contains(response.status) else { return }
        let body: JSONValue? = try? RelaxedJSON.parse(response.body, sizeMax: response.body.count)
        var message: String = "HTTP status \(response.status)"
        if case .string(let text)? = body?.object?["error"]?.object?["message"] { message = text }
        throw CommandError(client.refusal(of: response) ?? message)
    }
}

/// Standard output, or a private file that gets its name only when it is complete.
private final class BackupOutput: Sendable {
    private let file: Descriptor
    private let name: String
    /// nil for standard output.
    private let temporary: String?

    init(_ path: String) throws {
        guard path != "-" else {
            guard isatty(STDOUT_FILENO) == 0 else { throw CommandError("weir backup -: redirect the output to a file") }
            let output: Descriptor = try Descriptor(dup(STDOUT_FILENO))
            guard restrictStandardOutput(forbidden: S_IRWXG | S_IRWXO) else {
                throw CommandError("other users could read the secrets in this backup; create its file with umask 077")
            }
            (file, name, temporary) = (output, "standard output", nil)
            return
        }
        guard FileIdentity(path: path)?.isRegular != false else {
            throw CommandError("\(path) is not a regular file; use - for standard output")
        }
        let partial: String = "\(path).partial-\(getpid())"
        removeAtSignal(partial)
        do throws(SystemError) {
            file = try Descriptor(open(partial, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600))
        } catch {
            throw StoreError(cannot: "create \(path)", error)
        }
        (name, temporary) = (path, partial)
    }

    func discardIfUnfinished() { if let temporary { unlink(temporary) } }

    func write(_ bytes: [UInt8]) throws(StoreError) {
        do throws(SystemError) { try file.writeAll(bytes) } catch {
            throw StoreError(cannot: "write to \(name)", error)
        }
    }

    func finish() throws(StoreError) {
        guard let temporary else { return }
        do throws(SystemError) {
            try file.synchronize()
            guard rename(temporary, name) == 0 else { throw .last }
        } catch {
            throw StoreError(cannot: "write to \(name)", error)
        }
    }
}
