// Distributes the entries of a backup to the directories of a server or of workers, and to a cluster's store.

package import ClusterLeadership
internal import DataFiles
internal import HistoryStorage
internal import Supervision

package struct RestoreOptions {
    let mayReplace: Bool
    let discardsHistory: Bool

    package init(mayReplace: Bool, discardsHistory: Bool) {
        self.mayReplace = mayReplace
        self.discardsHistory = discardsHistory
    }
}

/// Where the parts of a cluster's backup go, besides its store.
package struct ClusterDirectories {
    /// That of a file store.
    package var store: String?
    /// The coordinator's data directory; nil omits the credentials.
    package var credentials: String?
    /// By their position in the manifest.
    package var histories: [Int: String] = [:]

    package init() {}
}

/// Each of these returns the folders to which former data was moved.
extension BackupReader {
    /// More than any store accepts of definitions and records.
    private static let storeBytesMax: Int = 2 << 30

    package func restoreServer(
        dataDirectory: String, historyDirectory: String, _ options: RestoreOptions, isPromoted: Bool
    )
        throws -> [String]
    {
        let data: RestoredDirectory = try RestoredDirectory(
            path: dataDirectory, mayReplace: options.mayReplace, isReplaced: DataFileNames.isReplaced)
        var space: FreeSpace = FreeSpace()
        try space.reserve(stateBytes, in: dataDirectory)
        let histories: [Int: RestoredDirectory] = try prepare([0: historyDirectory], options, besides: space)
        try stage(histories) { frame in
            if case .dataFile(let path) = frame.entry { try data.stage(frame.bytes, at: path) }
        }
        if !isPromoted { try data.stage(PromotionRecord.pending, at: [DataFileNames.promotion]) }
        return try Self.install([data] + histories.values)
    }

    package func restoreWorker(_ worker: String, historyDirectory: String, _ options: RestoreOptions) throws -> [String]
    {
        guard let number = manifest.histories.firstIndex(of: worker) else {
            throw BackupError("the backup has no worker \(worker); it is of \(manifest.summary)")
        }
        let histories: [Int: RestoredDirectory] = try prepare([number: historyDirectory], options, besides: FreeSpace())
        try stage(histories) { _ in }
        return try Self.install(Array(histories.values))
    }

    /// - Parameter restoreStore: called when all directories are staged. If it fails, they are not replaced.
    package func restoreCluster(
        to paths: ClusterDirectories, _ options: RestoreOptions, restoreStore: (StoreContents) async throws -> Void
    ) async throws -> [String] {
        var space: FreeSpace = FreeSpace()
        if let path = paths.store {
            let values: [String] = fileNames(in: path).filter { $0.hasSuffix(".value") }.map { "\(path)/\($0)" }
            try space.reserve(stateBytes, in: path, deleting: values)
        }
        let credentials: RestoredDirectory? = try paths.credentials.map {
            try RestoredDirectory(path: $0, mayReplace: options.mayReplace, isReplaced: manifest.credentials.contains)
        }
        let histories: [Int: RestoredDirectory] = try prepare(paths.histories, options, besides: space)
        var contents: StoreContents = StoreContents()
        var definitions: [UInt8] = []
        var byteCount: Int = 0
        try stage(histories) { frame in
            switch frame.entry {
            case .definitions: definitions += frame.bytes
            case .storeValue(let key): contents.values[key, default: []] += frame.bytes
            case .dataFile(let path): try credentials?.stage(frame.bytes, at: path)
            default: break
            }
            byteCount += frame.bytes.count
            guard byteCount <= Self.storeBytesMax else { throw BackupError("the backup's store exceeds 2 GiB") }
        }
        contents.definitions = definitions.isEmpty ? nil : definitions
        try await restoreStore(contents)
        return try Self.install([credentials].compactMap(\.self) + histories.values)
    }

    /// Locks the history directories, and makes sure that the backup fits before it deletes anything.
    private func prepare(_ paths: [Int: String], _ options: RestoreOptions, besides others: FreeSpace) throws
        -> [Int: RestoredDirectory]
    {
        let histories: [Int: RestoredDirectory] = try paths.mapValues {
            try RestoredDirectory(path: $0, mayReplace: options.mayReplace, isReplaced: HistoryFileNames.contains)
        }
        var space: FreeSpace = others
        for (number, history) in histories {
            let deleted: [String] = options.discardsHistory ? history.discardable : []
            try space.reserve(historyBytes[number] ?? 0, in: history.path, deleting: deleted)
        }
        let canDiscard: Bool = !options.discardsHistory && histories.values.contains { !$0.discardable.isEmpty }
        try space.check(advice: "free some space" + (canDiscard ? ", or add --discard-history" : ""))
        for history in histories.values where options.discardsHistory { try history.discard() }
        return histories
    }

    /// - Parameter other: gets the frames that belong to no history.
    private func stage(_ histories: [Int: RestoredDirectory], other: (BackupFrame) throws -> Void) throws {
        try forEachFrame { frame in
            guard case .historyFile(let number, let name) = frame.entry else { return try other(frame) }
            try histories[number]?.stage(frame.bytes, at: [name])
        }
    }

    private static func install(_ directories: [RestoredDirectory]) throws -> [String] {
        let folders: [String] = try directories.compactMap { try $0.install() }
        for directory in directories { try directory.finish() }
        return folders
    }
}
