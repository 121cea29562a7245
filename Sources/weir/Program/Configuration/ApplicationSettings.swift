// What the settings say of applications.

internal import ActiveDefinitions
internal import Applications
internal import Glibc
internal import Logging
internal import Settings
internal import Supervision

/// The service that runs applications.
/// - Parameter clusterStore: where scripts persist their data; nil in a single process.
func applicationService(
    _ settings: Settings, definitions: DefinitionService, clusterStore: (any ScriptStore)?,
    leader: LeaderStatus,
    logger: Logger
) -> ApplicationService {
    var configuration = ApplicationService.Configuration(
        directory: applicationsDirectory(settings), secondsMax: settings.appsSecondsMax,
        bytesMax: settings.appsMemoryMax,
        properties: settings.properties, applicationProperties: settings.applicationProperties,
        pageHosts: settings.appsHosts)
    (configuration.scriptFiles, configuration.graceSeconds) = (settings.scriptFile, settings.appsGraceSeconds)
    configuration.allowsBGP = settings.appsBgp
    let storeDirectory = settings.scriptStore ?? dataDirectory(settings).map { $0 + "/store" }
    let store: any ScriptStore = clusterStore ?? storeDirectory.map(FileScriptStore.init) ?? MemoryScriptStore()
    return ApplicationService(configuration, store: store, definitions: definitions, logger: logger, leader: leader)
}

/// The folder of applications: the one that is set, that of `data.dir`, or that of this user. `weir app` and
/// `weir serve` agree on it without any setting.
func applicationsDirectory(_ settings: Settings) -> String {
    if let directory = settings.appsDir ?? explicitDataDirectory(settings).map({ $0 + "/apps" }) { return directory }
    // Coordinators share their applications, which nothing in a user's own folder is meant to be.
    if settings.command == .coordinator { return "" }
    // The Debian package's service has its data there.
    let ofPackage = "/var/lib/weir"
    if geteuid() == 0, access("/etc/weir/weir.conf", F_OK) == 0, access(ofPackage, F_OK) == 0 {
        return ofPackage + "/apps"
    }
    let environment = Weir.environment()
    // XDG Base Directory Specification
    return (environment["XDG_DATA_HOME"] ?? environment["HOME"].map { $0 + "/.local/share" }).map { $0 + "/weir/apps" }
        ?? ""
}
