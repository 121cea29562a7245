// Makes sure, before a server or node starts, that it can store its data.

internal import ClusterStore
internal import DataFiles
internal import Glibc
internal import Settings
internal import Synchronization

private let workersPerUserMax: Int = 1_024
private let dataDirectoryAdvice: String = "set --data-dir to another directory (\(noDirectory) stores nothing)"
/// Locked until the process ends. A worker opens its history only after a leader has admitted it, which is too late.
private let claimedWorkerDirectory = Mutex<DataDirectory?>(nil)

/// Checks the directories, and creates the default one.
/// - Returns: the settings, for a worker with the directory that it has claimed.
func prepareDirectories(_ settings: Settings) throws -> Settings {
    let settings: Settings = try claimingWorkerDirectory(settings)
    try checkDirectories(settings)
    guard settings.command != .worker, let path = dataDirectory(settings) else { return settings }
    if settings.dataDir == nil { try createStateDirectory() }
    do throws(StoreError) {
        // Coordinators share their directory. A server locks it again when it loads its definitions.
        _ = try DataDirectory(path: path, shared: settings.command == .coordinator)
    } catch {
        guard error.reason == .inUse else { throw error }
        throw CommandError(
            "the data directory \(path) is in use by another Weir server; stop it, or \(dataDirectoryAdvice)")
    }
    return settings
}

/// Changes nothing. All directories are checked before any is opened, because opening one changes its files.
func checkDirectories(_ settings: Settings) throws {
    // A worker stores only its history, but locks its default directory.
    if settings.command != .worker || claimsWorkerDirectory(settings), let path = dataDirectory(settings) {
        try DirectoryAccess(path: path, isUsed: isOfDataDirectory).check(alternative: dataDirectoryAdvice)
    }
    if settings.command == .coordinator {
        guard case .file(let path) = try storeAddress(settings) else { return }
        return try DirectoryAccess(path: path).check(alternative: "set another --store")
    }
    if settings.command == .serve, let path = settings.scriptStore {
        try DirectoryAccess(path: path).check(alternative: "set another --script-store")
    }
    let history: String? = historyMemory(settings) > 0 ? historyDirectory(settings) : nil
    if let history {
        let alternative: String = settings.historyDir == nil ? dataDirectoryAdvice : "set another --history-dir"
        try DirectoryAccess(path: history).check(alternative: alternative)
    }
    for path in [dataDirectory(settings), history].compactMap(\.self) { try FormatVersion.check(directory: path) }
}

private func isOfDataDirectory(_ name: String) -> Bool {
    let names: Set<String> = [FormatVersion.name, "admin-password", "read-token", "store", "tls"]
    return names.contains(name) || name.hasSuffix(".json")
}

private func claimsWorkerDirectory(_ settings: Settings) -> Bool {
    guard settings.command == .worker, settings.dataDir == nil, settings.historyDir == nil else { return false }
    return historyMemory(settings) > 0 && historyDirectory(settings) != nil
}

/// The default name of a worker may have a random port, so workers without a name take the first numbered directory
/// that is free. It does not matter which gets which: queries read the history of all workers.
private func claimingWorkerDirectory(_ settings: Settings) throws -> Settings {
    guard claimsWorkerDirectory(settings) else { return settings }
    let names: [String] = settings.name.map { [$0] } ?? (1...workersPerUserMax).map { String($0) }
    for path in names.lazy.compactMap({ workerDirectory(named: $0, settings) }) {
        try DirectoryAccess(path: path, isUsed: { _ in false }).check(alternative: dataDirectoryAdvice)
        try createStateDirectory()
        do throws(StoreError) {
            let directory = try DataDirectory(path: path)
            claimedWorkerDirectory.withLock { $0 = directory }
            return settings.with(dataDirectory: path)
        } catch {
            guard error.reason == .inUse || error.reason == .inUseElsewhere else { throw error }
        }
    }
    throw CommandError(
        "the data directory \(dataDirectory(settings) ?? "") is in use by another worker; "
            + "give each worker its own --name or --data-dir")
}

/// Only its owner may enter it, as the XDG Base Directory Specification requires.
func createStateDirectory() throws {
    guard let path = stateDirectory(), FileIdentity(path: path) == nil else { return }
    _ = try DataDirectory(path: path, shared: true)
    chmod(path, 0o700)
}
