// `weir restore`: writes a backup to a server's directories, a cluster's store, or one worker's directory.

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
        let hasStore: Bool = settings.store != nil
        switch (backup.manifest.cluster, settings.restoreWorker) {
        case (nil, nil) where !hasStore: try restoreServer(from: backup)
        case (nil, _): throw CommandError("the backup is of a single server, so --store and --worker do not apply")
        case (_?, let worker?): try restoreWorker(worker, from: backup)
        case (let cluster?, nil) where hasStore: try await restoreStore(of: cluster, from: backup)
        case (_?, nil):
            throw CommandError(
                "the backup is of \(backup.manifest.summary). Restore its store with --store, and the history of each "
                    + "worker with --worker NAME --data-dir DIR")
        }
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
            dataDirectory: data, historyDirectory: settings.historyDir ?? data + "/history",
            mayReplace: settings.restoreReplace, discardsHistory: settings.restoreDiscardsHistory,
            isPromoted: settings.restorePromote)
        report(backup.manifest.summary, in: data, movedTo: folders)
        reportPromotion()
    }

    private func restoreWorker(_ worker: String, from backup: BackupReader) throws {
        guard let path = settings.historyDir ?? explicitDataDirectory(settings).map({ $0 + "/history" }) else {
            throw CommandError("weir restore --worker: expected the worker's --data-dir or --history-dir")
        }
        try Self.becomeOwner(of: path)
        let folders: [String] = try backup.restoreWorker(
            worker, historyDirectory: path, mayReplace: settings.restoreReplace,
            discardsHistory: settings.restoreDiscardsHistory)
        report("the history of \(worker) at \(backup.manifest.created)", in: path, movedTo: folders)
    }

    private func restoreStore(of cluster: BackupManifest.Cluster, from backup: BackupReader) async throws {
        let contents: StoreContents = try backup.storeContents()
        let manifest: BackupManifest = backup.manifest
        if case .file(let path) = try storeAddress(settings) { try Self.becomeOwner(of: path) }
        let logger: Logger = makeLogger(settings)
        let store: ReservingStore = ReservingStore(try clusterStore(settings), logger: logger)
        let restore: StoreContents.Restore = StoreContents.Restore(
            map: ShardMap(epoch: 1, shardCount: cluster.shardCount, replicas: cluster.replicas),
            mayReplace: settings.restoreReplace,
            isPromoted: settings.restorePromote)
        try await contents.restore(to: store, restore, logger: logger)
        await store.close()
        report("the store of a cluster at \(manifest.created)", in: store.title, movedTo: [])
        for worker in manifest.histories {
            say("Its worker \(worker) has a history: restore that with --worker \(worker)\n")
        }
        reportPromotion()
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
