// The applications of a folder: their scripts run as long as their files are there, and run anew when those change.

package import ActiveDefinitions
internal import Bytes
internal import Clocks
internal import Glibc
package import HTTPRouter
package import Logging
internal import NIOCore
package import Supervision
internal import Synchronization
internal import Transport

package final class ApplicationService: Sendable {
    package struct Configuration: Sendable {
        /// Where applications are, each in a folder of its own.
        package var directory: String
        /// Computing time of one call of a script. Unit: seconds.
        package var secondsMax: Double
        /// Memory of a script's process. Unit: bytes.
        package var bytesMax: Int
        /// What applications may ask for with `getSystemProperty`, by name.
        package var properties: [String: String]
        /// Those of the properties that are no settings of the server.
        package var applicationProperties: [String]
        /// Hosts beside the server itself from which pages may load.
        package var pageHosts: [String]
        /// Files with scripts that belong to no application.
        package var scriptFiles: [String] = []
        /// Whether scripts may change BGP and mitigation.
        package var allowsBGP = true
        /// How long the definitions of a script outlast it. Unit: seconds.
        package var graceSeconds = 20.0

        package init(
            directory: String, secondsMax: Double, bytesMax: Int, properties: [String: String],
            applicationProperties: [String],
            pageHosts: [String]
        ) {
            self.directory = directory
            self.secondsMax = secondsMax
            self.bytesMax = bytesMax
            self.properties = properties
            self.applicationProperties = applicationProperties
            self.pageHosts = pageHosts
        }
    }

    let configuration: Configuration
    private let scriptAPI: ScriptAPI
    private let definitions: DefinitionService
    private let logger: Logger
    private let leader: LeaderStatus
    /// Notified when scripts start, finish loading or end.
    private let changes = ChangeSignal()

    private struct Running {
        var folder: ApplicationFolder
        var hosts: [ScriptHost]
        var tasks: [Task<Void, Never>]
    }
    private let running = Mutex<[String: Running]>([:])
    private let bgpUsers = Mutex<Set<String>>([])

    /// - Parameter leader: of several coordinators, only the leader runs scripts.
    package init(
        _ configuration: Configuration, store: any ScriptStore, definitions: DefinitionService, logger: Logger,
        leader: LeaderStatus = .standalone
    ) {
        self.leader = leader
        self.configuration = configuration
        self.definitions = definitions
        self.logger = logger
        scriptAPI = ScriptAPI(store: store, properties: configuration.properties)
        if !configuration.applicationProperties.isEmpty, folders.isEmpty {
            let names = configuration.applicationProperties.ordered().joined(separator: " ")
            logger.warning(
                "Unknown properties are ignored: they match no setting and no application is installed",
                metadata: ["names": "\(names)"])
        }
    }

    /// Starts and stops scripts as their files change.
    /// - Parameter api: serves the requests of scripts.
    package func job(api: Router) -> Job {
        var job = Job("applications", every: .seconds(2), .leaderOnly) { [self] _ in
            // A new leader has no shard map at first.
            guard await leader.isLeader else { return await update(to: [], api: api) }
            await update(to: folders + configuration.scriptFiles.compactMap(ApplicationFolder.init(script:)), api: api)
            await definitions.releaseDefinitions(notWantedBy: runningScripts)
        }
        job.onStandby = { await self.update(to: [], api: api) }
        job.onStop = job.onStandby
        return job
    }

    /// A script that has ended because it has no handlers still wants its definitions.
    private var runningScripts: RunningScripts {
        let phases = hosts().map { (name: $0.name, phase: $0.state.phase) }
        return RunningScripts(
            loading: Set(phases.filter { $0.phase == .starting }.map(\.name)),
            loaded: Set(phases.filter { $0.phase == .running || $0.phase == .done }.map(\.name)),
            graceSeconds: configuration.graceSeconds)
    }

    /// Ends what has gone or changed, and starts what is new.
    private func update(to folders: [ApplicationFolder], api: Router) async {
        let ended = running.withLock { running in
            let ended = running.values.filter { !folders.contains($0.folder) }
            for application in ended { running[application.folder.name] = nil }
            return ended
        }
        for task in ended.flatMap(\.tasks) {
            task.cancel()
            await task.value
        }
        for folder in folders where running.withLock({ $0[folder.name] == nil }) {
            logger.notice(
                "Starting application",
                metadata: ["name": "\(folder.name)", "scripts": "\(folder.scripts.joined(separator: " "))"])
            start(folder, api: api)
        }
        changes.notify()
    }

    private func start(_ folder: ApplicationFolder, api: Router) {
        let dependencies = ScriptHost.Dependencies(
            secondsMax: configuration.secondsMax, bytesMax: configuration.bytesMax,
            isRestricted: !configuration.allowsBGP,
            answer: { [self] script, request, isRestricted in
                if let response = await scriptAPI.answer(request, of: script, in: folder.name) { return response }
                return await respond(to: request, of: script, isRestricted: isRestricted, api: api)
            }, willStart: { [definitions] in await definitions.scriptWillStart($0) }, phaseChanges: changes,
            logger: logger)
        let hosts = folder.scripts.map { script in
            ScriptHost(
                name: folder.scriptPrefix.isEmpty ? script : "\(folder.name)~\(script)", folder: folder, script: script,
                dependencies)
        }
        let tasks = hosts.map { host in Task { await host.run() } }
        running.withLock { $0[folder.name] = Running(folder: folder, hosts: hosts, tasks: tasks) }
    }

    private func respond(to request: HTTPRequest, of script: String, isRestricted: Bool, api: Router) async
        -> HTTPResponse
    {
        let (response, role) = await api.dispatch(
            request, as: Caller(name: script, role: isRestricted ? .write : .protect, authentication: .script))
        if role == .protect { bgpUsers.withLock { _ = $0.insert(script) } }
        return response
    }

    /// Whether a script has made a request that needs the role `protect`, also before it was last reloaded.
    func hasUsedBGP(_ script: String) -> Bool { bgpUsers.withLock { $0.contains(script) } }

    // MARK: Answers

    /// An installed application; also one whose scripts run elsewhere.
    func folder(_ name: String) -> ApplicationFolder? {
        running.withLock { $0[name]?.folder }
            ?? (ApplicationFolder.isName(name)
                ? ApplicationFolder(directory: configuration.directory, name: name) : nil)
    }

    var folders: [ApplicationFolder] { ApplicationFolder.all(in: configuration.directory) }

    /// The scripts of an application, or all, in order.
    func hosts(of application: String? = nil) -> [ScriptHost] {
        running.withLock { running in
            running.values.filter { application == nil || $0.folder.name == application }.flatMap(\.hosts)
        }.ordered { $0.name < $1.name }
    }

    /// - Parameter name: `APPLICATION~FILE.js`
    func host(_ name: String) -> ScriptHost? { hosts().first { $0.name == name } }

    /// Waits while the script is loading, or is installed and about to be started. After a minute, returns it as it is.
    func loadedHost(_ name: String) async throws -> ScriptHost? {
        await changes.wait(atMost: .seconds(60)) {
            if let host = host(name) { return host.state.phase != .starting }
            return isInstalled(name) ? await !leader.isLeader : true
        }
        try Task.checkCancellation()
        return host(name)
    }

    private func isInstalled(_ name: String) -> Bool {
        let parts = name.split(separator: "~").map(String.init)
        guard parts.count == 2 else {
            return configuration.scriptFiles.contains { ApplicationFolder(script: $0)?.name == name }
        }
        return folder(parts[0])?.scripts.contains(parts[1]) ?? false
    }

    /// Whether no script has ended with an error.
    package var isHealthy: Bool { !hosts().contains { [.failed, .waiting].contains($0.state.phase) } }
}
