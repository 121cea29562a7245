// Where a process stores its data.

internal import ClusterStore
internal import Glibc
internal import Settings

/// As a data directory, it means that nothing is stored.
let noDirectory: String = "/dev/null"

/// The data directory that is set, or else the default one. It need not exist yet.
/// - Returns: nil if the process stores nothing.
func dataDirectory(_ settings: Settings) -> String? {
    guard settings.dataDir == nil else { return explicitDataDirectory(settings) }
    // Simulated or replayed data must not mix with that of a real network.
    guard settings.demo == .no, settings.replay == nil else { return nil }
    switch settings.command {
    case .ingest: return nil
    case .worker: return workerDirectory(named: settings.name ?? "1", settings)
    case .coordinator: return coordinatorDirectory(settings)
    default: return stateDirectory()
    }
}

func explicitDataDirectory(_ settings: Settings) -> String? { settings.dataDir == noDirectory ? nil : settings.dataDir }

/// The default directory of a coordinator.
func coordinatorDirectory(_ settings: Settings) -> String? { clusterDirectory(settings).map { $0 + "/coordinator" } }

/// The default directory of a worker. A name may contain anything, so it is escaped as in a URL.
func workerDirectory(named name: String, _ settings: Settings) -> String? {
    let escaped: String = name.replacing("%", with: "%25").replacing("/", with: "%2F")
    let folder: String = escaped.hasPrefix(".") ? "%2E" + escaped.dropFirst() : escaped
    return clusterDirectory(settings).map { "\($0)/workers/\(folder)" }
}

/// Contains the default directories of a cluster's nodes. Clusters of one Unix user share neither data nor credentials.
private func clusterDirectory(_ settings: Settings) -> String? {
    let name: String = clusterName(settings)
    return stateDirectory().map { name == defaultClusterName ? $0 : "\($0)/clusters/\(name)" }
}

/// Releases up to 0.7 had their default store in the working directory.
let localStore: String = "weir-cluster"

func storeAddress(_ settings: Settings) throws -> StoreAddress {
    if let text = settings.store { return try StoreAddress(text) }
    guard access(localStore, F_OK) != 0, let data = dataDirectory(settings) else { return .file(directory: localStore) }
    return .file(directory: data + "/cluster")
}

/// That of systemd's `StateDirectory=`, or of the XDG Base Directory Specification, which ignores relative paths.
func stateDirectory() -> String? {
    let paths: [String: String] = Weir.environment().filter { $0.value.hasPrefix("/") }
    if let ofService = paths["STATE_DIRECTORY"]?.prefix(while: { $0 != ":" }) {
        return ofService == noDirectory ? nil : String(ofService)
    }
    if let base = paths["XDG_STATE_HOME"] { return base + "/weir" }
    // A container runtime gives the home / to a user without an account.
    guard let home = paths["HOME"] ?? accountHome, home != "/" else { return "/var/lib/weir" }
    return home + "/.local/state/weir"
}

/// A global, because `getpwuid` is not thread-safe.
private let accountHome: String? = getpwuid(geteuid()).map { String(cString: $0.pointee.pw_dir) }
