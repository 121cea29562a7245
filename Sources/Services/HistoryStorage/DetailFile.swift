// The files of a history directory besides its index and its segments. The history can be read without them.

internal import DataFiles
internal import History
internal import Logging
internal import Wire

enum DetailFile: String, CaseIterable {
    case names, ports, coverage
    /// A compaction moves facts from the journal, so that is read first and written last.
    case factJournal = "fact-journal"
    case facts

    var contents: ArchiveContents { self == .facts || self == .factJournal ? .facts : .namesAndCoverage }

    /// Without the others, the past would belong to other ports. Lost coverage only becomes unknown, and is
    /// written too often for a second copy.
    var fileNames: [String] { self == .coverage ? [rawValue] : [rawValue, rawValue + ".backup"] }

    var effectOfLoss: String {
        switch self {
        case .names, .ports: "the past does not follow ifIndexes that changed earlier"
        case .coverage: "earlier losses of samples are unknown"
        case .facts, .factJournal: "past labels and bills may be wrong, unless another worker or the bucket has a copy"
        }
    }

    /// Whether no copy exists, not even a damaged one.
    func isMissing(from directory: DataDirectory) -> Bool {
        do { return try read(from: directory) == nil } catch { return false }
    }

    /// The first copy that is intact, which replaces a damaged one; nil if none exists.
    func read(from directory: DataDirectory) throws -> VersionedFile? {
        var intact: VersionedFile?
        var failures: [String: any Error] = [:]
        for name in fileNames {
            do {
                let file = try VersionedFile(name, in: directory)
                intact = intact ?? file
            } catch { failures[name] = error }
        }
        guard let intact else {
            if let failure = failures.values.first { throw failure }
            return nil
        }
        // Flushes report a disk that cannot be written.
        for name in failures.keys {
            try? directory.replace(name, with: VersionedFile.bytes(intact.contents), isPrivate: true)
        }
        return intact
    }
}

extension HistoryStore {
    /// What the file has once it is up to date.
    func contents(of file: DetailFile) -> [UInt8] {
        switch file {
        case .names: profiles.wireBytes
        case .ports: profiles.storedPorts
        case .coverage: storedCoverage
        case .facts, .factJournal: factPages.filter { $0.isJournal == (file == .factJournal) }.wireBytes
        }
    }

    /// Continues the history of a directory or an archive.
    /// - Parameter file: returns nil for a file that does not exist.
    /// - Returns: the files that could not be read.
    @discardableResult
    func restore(_ reader: SegmentReader, logger: Logger, file: (DetailFile) throws -> VersionedFile?) -> [DetailFile] {
        var damaged: [DetailFile] = []
        func read(_ name: DetailFile, _ restore: ([UInt8]) throws -> Void) {
            do {
                if let file = try file(name) { try restore(file.contents) }
            } catch {
                damaged.append(name)
                logger.warning(
                    "Failed to read a file of the history; continuing without it",
                    metadata: ["file": "\(name.rawValue)", "error": "\(error)"])
            }
        }
        var profiles = AgentProfiles()
        read(.names) { profiles = try AgentProfiles(wireBytes: $0) }
        read(.ports) { try profiles.restore(ports: $0) }
        restore(reader, until: reader.index.until, reader.index.metadata, profiles)
        read(.coverage) { try restore(coverage: $0) }
        for file in [DetailFile.facts, .factJournal] {
            read(file) { changeFactPages(adding: try [FactPage](wireBytes: $0)) }
        }
        return damaged
    }
}
