// The program's entry: reads the settings, starts the requested command, and converts failures to one line and an exit status.

internal import Access
internal import Glibc
internal import Logging
internal import ScriptRuntime
internal import Settings
internal import Synchronization

@main
enum Weir {
    /// `<major>.<minor>-<build>`: clients of sFlow-RT split the version at the hyphen. Change it with deploy/version.sh, which
    /// also updates the manifests.
    static let version = "0.8-1"

    /// 0 for success, 1 for a failure, 2 for invalid arguments.
    enum ExitStatus { static let done = ExitCode.success.rawValue, failed = ExitCode.failure.rawValue, usage = ExitCode.usage.rawValue }

    static func main() async {
        // Without its arguments, any command would start a server with the default settings.
        guard access("/proc/self/cmdline", R_OK) == 0, let arguments = arguments() else {
            complain("cannot read the command line because /proc is not mounted (mount -t proc proc /proc)")
            exit(ExitStatus.failed)
        }
        if arguments.first == "apps" { exit(runScript(arguments)) }
        let resolution: Resolution
        do {
            resolution = try SettingsTable.weir.resolve(
                arguments: arguments, environment: environment(),
                readFile: readConfigurationFile, listFiles: configurationFiles(at:))
        } catch {
            logsJSON.store(error.logFormat == .json, ordering: .relaxed)
            error.warnings.forEach(warn)
            complain("\(error)")
            exit(ExitStatus.usage)
        }
        logsJSON.store(resolution.settings.logFormat == .json, ordering: .relaxed)
        resolution.warnings.forEach(warn)
        exit(await run(resolution))
    }

    /// Swift looks for them next to the environment, and finds none if a preloaded library has changed that.
    private static func arguments() -> [String]? {
        guard CommandLine.arguments.isEmpty else { return Array(CommandLine.arguments.dropFirst()) }
        let words = try? readConfigurationFile("/proc/self/cmdline").split(separator: 0, omittingEmptySubsequences: false)
        return words?.dropFirst().dropLast().map { String(decoding: $0, as: UTF8.self) }
    }

    /// `weir apps`: the process of one script, started by the server.
    private static func runScript(_ arguments: [String]) -> Int32 {
        guard let options = ScriptProcess.LaunchOptions(arguments: arguments) else {
            complain("this command is internal; the server starts scripts itself: weir serve --apps-dir DIR")
            return ExitStatus.usage
        }
        return ScriptProcess.run(options).rawValue
    }

    private static func run(_ resolution: Resolution) async -> Int32 {
        let settings = resolution.settings
        switch resolution.action {
        case .help(let command): say(SettingsTable.weir.help(command))
        case .version: say("weir \(version)\n")
        case .completion(let shell): say(SettingsTable.weir.completion(for: shell))
        case .manualPage: say(SettingsTable.weir.manualPage(version: version))
        case .reference(let topic): say(topic.markdown)
        case .check:
            do {
                try await CheckCommand(settings).run()
                say("ok\n")
            } catch {
                complain("\(error)")
                return ExitStatus.failed
            }
        case .dump: say(SettingsTable.weir.dump(settings))
        case .run:
            do {
                switch settings.command {
                case .serve: try await ServeCommand(prepareDirectories(settings)).run()
                case .coordinator where settings.exportDefinitions: try await CoordinatorCommand(settings).run()
                case .coordinator: try await CoordinatorCommand(prepareDirectories(settings)).run()
                case .worker: try await WorkerCommand(prepareDirectories(settings)).run()
                case .ingest: try await IngestCommand(settings).run()
                case .definitions: return await DefinitionsCommand(settings: settings).run()
                case .backup: try await BackupCommand(settings: settings).run()
                case .restore: try await RestoreCommand(settings: settings).run()
                case .promote: try await BackupCommand(settings: settings).promote()
                case .app: try await AppCommand(settings).run()
                case .user: try await CredentialCommand(settings, kind: .user).run()
                case .token: try await CredentialCommand(settings, kind: .token).run()
                case .simulate: try SimulateCommand(settings).run()
                case .bench: try await BenchCommand(settings).run()
                case .doctor: return try await DoctorCommand(settings).run()
                case .dns: say(ServiceRecords(settings).text)
                }
            } catch {
                complain("\(error)")
                return ExitStatus.failed
            }
        }
        return ExitStatus.done
    }

    static func environment() -> [String: String] {
        var variables: [String: String] = [:]
        var entry = environ
        while let text = entry.pointee {
            let parts = String(cString: text).unicodeScalars.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            if parts.count == 2 { variables[String(parts[0])] = String(parts[1]) }
            entry += 1
        }
        return variables
    }
}

/// An error that the user can correct; one line.
struct CommandError: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

/// Writes to standard output without a buffer, because scripts wait for these lines.
func say(_ text: String) { _ = write(text, to: STDOUT_FILENO) }

/// Writes to standard error.
func complain(_ text: String) {
    guard !logsJSON.load(ordering: .relaxed) else { return JSONLogHandler.write(.error, text) }
    for line in text.split(separator: "\n") { writeToStandardError("weir: \(escapingControlCharacters(String(line)))\n") }
}

/// Reports a problem in the configuration that does not prevent a start.
@Sendable func warn(_ text: String) {
    logsJSON.load(ordering: .relaxed) ? JSONLogHandler.write(.warning, text) : complain("warning: \(text)")
}

/// A long line takes several system calls, between which another thread must not write.
private let standardErrorLock = Mutex(())

func writeToStandardError(_ text: String) { standardErrorLock.withLock { _ in _ = write(text, to: STDERR_FILENO) } }

/// - Returns: whether all of it was written.
func write(_ text: String, to descriptor: Int32) -> Bool {
    var rest = Array(text.utf8)[...]
    while !rest.isEmpty {
        let count = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
        guard count > 0 else { return false }
        rest = rest.dropFirst(count)
    }
    return true
}
