// The snapshots that backups are reading. Each retains the files that were replaced since, so an abandoned one expires.

internal import Clocks
internal import History
internal import Synchronization

final class RunningBackups: HistoryBackups {
    private struct Backup {
        var snapshot: DirectorySnapshot
        var position: Int = 0
        var lastRequest: Int64 = monotonicNow
    }

    private let takeSnapshot: @Sendable (BackupScope) throws -> DirectorySnapshot
    private let backups: Mutex<[UInt64: Backup]> = Mutex([:])

    private static let countMax: Int = 8
    /// Unit: nanoseconds.
    private static let idleTimeMax: Int64 = 300_000_000_000

    init(takeSnapshot: @escaping @Sendable (BackupScope) throws -> DirectorySnapshot) {
        self.takeSnapshot = takeSnapshot
    }

    func piece(at position: Int, of id: UInt64, scope: BackupScope) throws -> BackupPiece? {
        let running: Backup? = backups.withLock { $0.removeValue(forKey: id) }
        let found: Backup? = position == 0 ? Backup(snapshot: try takeSnapshot(scope)) : running
        guard var backup = found, backup.position == position else {
            throw HistoryBackupError("the snapshot has expired, or the process has restarted")
        }
        guard let piece = try backup.snapshot.next() else { return nil }
        backup.position += 1
        backup.lastRequest = monotonicNow
        backups.withLock { backups in
            let oldest: UInt64? = backups.min { $0.value.lastRequest < $1.value.lastRequest }?.key
            if let oldest, backups.count >= Self.countMax { backups[oldest] = nil }
            backups[id] = backup
        }
        return piece
    }

    func expire() { backups.withLock { $0 = $0.filter { monotonicNow - $0.value.lastRequest < Self.idleTimeMax } } }
}
