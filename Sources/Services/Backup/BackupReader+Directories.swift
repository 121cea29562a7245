// Restores the directories of a server or a worker.

internal import Supervision

extension BackupReader {
    /// - Returns: the folders to which former data was moved.
    package func restoreServer(
        dataDirectory: String, historyDirectory: String, mayReplace: Bool, discardsHistory: Bool, isPromoted: Bool
    )
        throws -> [String]
    {
        let data: RestoredDirectory = try RestoredDirectory(
            path: dataDirectory, mayReplace: mayReplace, isReplaced: DataFileNames.isReplaced)
        let history: RestoredDirectory = try RestoredDirectory(path: historyDirectory, mayReplace: mayReplace) { _ in
            true
        }
        if discardsHistory { try history.discard() }
        try forEachFrame { frame in
            if case .dataFile(let path) = frame.entry { try data.stage(frame.bytes, at: path) }
            if case .historyFile(_, let name) = frame.entry { try history.stage(frame.bytes, at: [name]) }
        }
        if !isPromoted { try data.stage(PromotionRecord.pending, at: [DataFileNames.promotion]) }
        return try Self.install([data, history])
    }

    /// - Returns: the folders to which former data was moved.
    package func restoreWorker(_ worker: String, historyDirectory: String, mayReplace: Bool, discardsHistory: Bool)
        throws -> [String]
    {
        guard let number = manifest.histories.firstIndex(of: worker) else {
            throw BackupError("the backup has no worker \(worker); it is of \(manifest.summary)")
        }
        let history: RestoredDirectory = try RestoredDirectory(path: historyDirectory, mayReplace: mayReplace) { _ in
            true
        }
        if discardsHistory { try history.discard() }
        try forEachFrame { frame in
            if case .historyFile(number, let name) = frame.entry { try history.stage(frame.bytes, at: [name]) }
        }
        return try Self.install([history])
    }

    private static func install(_ directories: [RestoredDirectory]) throws -> [String] {
        let folders: [String] = try directories.compactMap { try $0.install() }
        for directory in directories { try directory.finish() }
        return folders
    }
}
