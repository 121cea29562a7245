// `weir restore`: writes a backup to a server's directories, a cluster's store and directories, or one worker's.

internal import Backup
internal import ClusterLeadership
internal import ClusterStore
internal import DataFiles
internal import Glibc
internal import Logging
internal import Membership
internal import Settings

struct RestoreCommand {
    let settings: Settings

    func run() async throws {
        let backup: BackupReader = try BackupReader(try input())
        switch (backup.manifest.cluster, settings.restoreWorker) {
        case (nil, nil) where settings.store == nil: try restoreServer(from: backup)
        case (nil, _): throw CommandError("the backup is of a single server, so --store and --worker do not apply")
        case (_?, let worker?): try restoreWorker(worker, from: backup)
        case (let cluster?, nil): try await restore(cluster, from: backup)
        }
    }

    /// Reads all of the backup, and changes nothing.
    func check() throws { try BackupReader(try input()).verify() }

    private var options: RestoreOptions {
        RestoreOptions(mayReplace: settings.restoreReplace, discardsHistory: settings.restoreDiscardsHistory)
    }

    private func input() throws(StoreError) -> Descriptor {
        let path: String = settings.backupFile ?? "-"
        do throws(SystemError) {
            return path == "-" ? try Descriptor(dup(STDIN_FILENO)) : try Descriptor.file(path: path)
        } catch {
            throw StoreError(cannot: "read \(path)", error)
        }
    }

    private func restoreServer(from backup: BackupReader) throws {
        guard let data = dataDirectory(settings) else { throw CommandError("weir restore: expected --data-dir DIR") }
        try Self.becomeOwner(of: data)
        let folders: [String] = try backup.restoreServer(
            dataDirectory: data, historyDirectory: settings.historyDir ?? data + "/history", options,
            isPromoted: settings.restorePromote)
        report(backup.manifest.summary, in: data, movedTo: folders)
        reportPromotion()
    }

    private func restoreWorker(_ worker: String, from backup: BackupReader) throws {
        guard let path = settings.historyDir ?? explicitDataDirectory(settings).map({ $0 + "/history" }) else {
            throw CommandError("weir restore --worker: expected the worker's --data-dir or --history-dir")
        }
        try Self.becomeOwner(of: path)
        let folders: [String] = try backup.restoreWorker(worker, historyDirectory: path, options)
        report("the history of \(worker) at \(backup.manifest.created)", in: path, movedTo: folders)
    }

    private func restore(_ cluster: BackupManifest.Cluster, from backup: BackupReader) async throws {
        let manifest: BackupManifest = backup.manifest
        // The default directory may belong to another cluster than an explicit store.
        let data: String? =
            settings.store == nil && settings.dataDir == nil
            ? coordinatorDirectory(settings) : explicitDataDirectory(settings)
        guard settings.store != nil || data != nil, settings.historyDir == nil else {
            throw CommandError(
                "the backup is of \(manifest.summary). Restore its store with --store, and the history of each "
                    + "worker with --worker NAME --data-dir DIR")
        }
        if settings.store == nil, settings.dataDir != nil, FileIdentity(path: localStore) != nil {
            throw CommandError(
                "./\(localStore) may be the store of another cluster; name the one to restore with --store")
        }
        let coordinator: Settings = settings.with(dataDirectory: data ?? noDirectory)
        var paths: ClusterDirectories = ClusterDirectories()
        if case .file(let path) = try storeAddress(coordinator) { paths.store = path }
        if !manifest.credentials.isEmpty { paths.credentials = data }
        if let path = paths.store ?? paths.credentials { try Self.becomeOwner(of: path) }
        if settings.store == nil, settings.dataDir == nil {
            try createStateDirectory()
            paths.histories = defaultHistoryDirectories(of: manifest.histories)
        }
        let logger: Logger = makeLogger(settings)
        let restore: StoreContents.Restore = StoreContents.Restore(
            map: ShardMap(epoch: 1, shardCount: cluster.shardCount, replicas: cluster.replicas),
            mayReplace: settings.restoreReplace,
            isPromoted: settings.restorePromote)
        let store: ReservingStore = ReservingStore(try clusterStore(coordinator), logger: logger)
        // The store may refuse, so it is taken before any history is discarded.
        let folders: [String] = try await StoreContents.leading(store, for: restore) { [paths] in
            try await backup.restoreCluster(to: paths, options) {
                try await $0.write(to: store, restore, logger: logger)
            }
        }
        await store.close()
        report("the store of a cluster at \(manifest.created)", in: store.title, movedTo: folders)
        report(paths, of: manifest)
        reportPromotion()
    }

    /// A cluster with default settings runs on one machine. A worker without --name takes the first free number.
    private func defaultHistoryDirectories(of workers: [String]) -> [Int: String] {
        var paths: [Int: String] = [:]
        // A worker may have a number as its name.
        var numbers: [String] = workers.indices.map { String($0 + 1) }.filter { !workers.contains($0) }
        for (position, name) in workers.enumerated() {
            var path: String? = workerDirectory(named: name, settings)
            if Int(name) == nil, path.flatMap({ FileIdentity(path: $0) }) == nil {
                path = workerDirectory(named: numbers.removeFirst(), settings)
            }
            paths[position] = path.map { $0 + "/history" }
        }
        return paths
    }

    private func report(_ paths: ClusterDirectories, of manifest: BackupManifest) {
        for (position, worker) in manifest.histories.enumerated() {
            if let path = paths.histories[position] {
                say("Restored the history of \(worker) to \(path)\n")
            } else {
                say("Its worker \(worker) has a history: restore that with --worker \(worker)\n")
            }
        }
        let files: String = manifest.credentials.joined(separator: " and ")
        if let path = paths.credentials {
            say("Restored \(files) to \(path)\n")
        } else if !files.isEmpty {
            say("The original's credentials are valid. For the files \(files), add the coordinator's --data-dir\n")
        } else {
            say("The original's credentials are valid. If they are lost, use `weir user add` and `weir token add`\n")
        }
    }

    private func report(_ subject: String, in target: String, movedTo folders: [String]) {
        say("Restored \(subject) to \(target)\n")
        for folder in folders { say("Moved the former data to \(folder); delete it when you no longer need it\n") }
    }

    private func reportPromotion() {
        guard !settings.restorePromote else { return }
        say("This copy sends no notifications, BGP updates or anything else until you run: weir promote\n")
    }

    /// With sudo, the files must belong to the service's user, who owns the directory or the nearest one above it.
    private static func becomeOwner(of path: String) throws {
        guard geteuid() == 0 else { return }
        var parts: [Substring] = path.split(separator: "/")
        var status: stat = stat()
        while stat((path.hasPrefix("/") ? "/" : "./") + parts.joined(separator: "/"), &status) != 0 {
            guard parts.popLast() != nil else { return }
        }
        guard status.st_uid != 0 else { return }
        guard setgid(status.st_gid) == 0, setuid(status.st_uid) == 0 else {
            throw StoreError(cannot: "become the owner of \(path)", .last)
        }
    }
}
