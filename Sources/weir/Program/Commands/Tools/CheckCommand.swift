// `--check`: reads every file that the settings name, with the same code as a start, but opens no port, contacts no
// server and changes nothing. It fails where a start would fail, and prints the warnings that a start would log. It
// also fails for unusable credentials, which a running server would report only when it needs them.

internal import Access
internal import ActiveDefinitions
internal import Applications
internal import Bytes
internal import Capture
internal import ClusterStore
internal import DataFiles
internal import Logging
internal import MetricCatalogue
internal import Settings
internal import Transport

struct CheckCommand {
    private let settings: Settings
    private let logger: Logger

    private static let scriptBytesMax: Int = 64 << 20

    init(_ settings: Settings) {
        self.settings = settings
        logger = makeLogger(settings)
    }

    func run() async throws {
        switch settings.command {
        case .serve:
            try checkDirectories(settings)
            try await checkPublicServer()
            try await checkDefinitions(
                store: dataDirectory(settings).map(DefinitionStore.Preview.init), define: settings.define)
            try checkDatagramSource()
            try checkHistoryStorage()
        case .coordinator:
            try checkDirectories(settings)
            try checkClusterPort()
            try await checkPublicServer()
            try await checkDefinitions(store: nil, define: settings.define)
            try await checkClusterStore()
        case .worker:
            try checkDirectories(settings)
            try checkClusterPort()
            try await checkDefinitions(store: nil, define: nil)
            try checkHistoryStorage()
        case .ingest:
            try checkClusterPort()
            try checkDatagramSource()
        case .bench:
            _ = try BenchDefinitions(settings.define)
            try checkDatagramSource()
        case .simulate: _ = try SimulateCommand(settings).makeFabric()
        case .app, .doctor, .definitions: _ = try ServerClient(settings)
        case .user, .token:
            if settings.usersFile == nil { _ = try ServerClient(settings) }
            if let path = settings.usersFile, settings.credentialAction != .add { _ = try UsersFile.read(path: path) }
        case .restore: try RestoreCommand(settings: settings).check()
        case .dns, .backup, .promote: break
        }
    }

    private func checkPublicServer() async throws {
        _ = try accessPolicy(settings, store: nil, logger: logger)
        _ = try credentialSource(settings)
        try publicTLS(settings)?.validate()
        _ = try NotificationSettings(settings)
        _ = try netBoxClient(settings)
        try await checkPodAccess()
        try checkReadable(settings.notifyTemplate, "notify.template")
        try checkReadable(settings.netboxTokenFile, "netbox.token.file")
        try checkReadable(settings.netboxCAFile, "netbox.ca.file")
        _ = try readSNMPCredentials(settings) { selector, _ in selector }
        if settings.snmpIfname {
            do {
                _ = try snmpClient(settings)
                _ = try labeledSNMPClients(settings)
            } catch { warn("SNMP polling is unavailable: \(error)") }
        }
        checkScripts()
    }

    private func checkPodAccess() async throws {
        try checkReadable(settings.workloadsKubernetesTokenFile, "workloads.kubernetes.token.file")
        try checkReadable(settings.workloadsKubernetesCAFile, "workloads.kubernetes.ca.file")
        // Without a URL the files are those of a service account, which exist only in the pod.
        guard settings.workloadsKubernetesURL != nil, let access = try podAccess(settings) else { return }
        _ = try podClient(settings)
        if !access.tokenFile.isEmpty { _ = try await access.token() }
    }

    private func checkHistoryStorage() throws {
        try checkHistory(settings)
        try checkReadable(settings.historyBucketCredentialsFile, "history.bucket.credentials.file")
    }

    /// Checks a file that a start ignores while its feature is disabled.
    private func checkReadable(_ path: String?, _ setting: String) throws {
        guard let path else { return }
        do throws(SystemError) {
            _ = try Descriptor.file(path: path, waits: false).readAll(sizeMax: 0)
        } catch {
            throw CommandError("\(setting): cannot read \(path): \(error.text)")
        }
    }

    private func checkScripts() {
        let applications: [ApplicationFolder] = ApplicationFolder.all(in: applicationsDirectory(settings))
        let installed: [String] = applications.flatMap { folder in folder.scripts.map { "\(folder.path)/scripts/\($0)" }
        }
        for path in settings.scriptFile + installed {
            do {
                _ = try utf8Text(Descriptor.file(path: path, waits: false).readAll(sizeMax: Self.scriptBytesMax))
            } catch {
                warn("cannot read the script \(path): \((error as? SystemError)?.text ?? "\(error)")")
            }
        }
    }

    /// Also loads the address databases, and compiles the flow definitions.
    private func checkDefinitions(store: DefinitionStore.Preview?, define: String?) async throws {
        var targets = DefinitionService.Targets()
        if settings.command == .serve { targets.mitigationRefusal = { [settings] in mitigationRefusal(settings) } }
        let service = DefinitionService(
            targets: targets, store: store, files: addressFiles(settings),
            reservedMetricNames: Set(Catalogue.standard.names), catalogue: standardCatalogue(settings),
            definitionsMax: settings.definitionsMax, report: warn)
        try await service.start(define: define.map(defineFile))
    }

    private func checkDatagramSource() throws {
        if let path = settings.replay {
            _ = try DatagramReader(path: path)
        } else if settings.demo != .no {
            _ = try simulatedAttack(settings, from: 0)
        }
    }

    private func checkClusterPort() throws {
        try checkClusterAddresses(settings)
        if let name = settings.clusterSecretKubernetes, let path = settings.clusterSecretFile {
            try ClusterSecretMirror.check(secretName: name, path: path)
        } else {
            _ = try clusterSecret(settings, logger: logger)
        }
        try peerTLS(settings)?.validate()
    }

    private func checkClusterStore() async throws {
        let address = try storeAddress(settings)
        if case .file(let directory) = address {
            guard try DataDirectory.existing(path: directory) != nil else { return }
            try await clusterStore(settings).checkFormat()
        } else {
            try await clusterStore(settings).close()
        }
    }
}
