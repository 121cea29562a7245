// The files of a history directory besides its index and its segments. The history can be read without them.

internal import History
internal import Logging
internal import Wire

enum DetailFile: String, CaseIterable {
    case names, ports, coverage
}

extension HistoryStore {
    /// Continues the history of a directory or an archive.
    /// - Parameter file: returns nil for a file that does not exist.
    func restore(_ reader: SegmentReader, logger: Logger, file: (DetailFile) throws -> VersionedFile?) {
        func read(_ name: DetailFile, _ restore: ([UInt8]) throws -> Void) {
            do {
                if let file = try file(name) { try restore(file.contents) }
            } catch {
                logger.warning(
                    "Failed to read a file of the history; continuing without it",
                    metadata: ["file": "\(name)", "error": "\(error)"])
            }
        }
        var profiles = AgentProfiles()
        read(.names) { profiles = try AgentProfiles(wireBytes: $0) }
        read(.ports) { try profiles.restore(ports: $0) }
        restore(reader, until: reader.index.until, reader.index.metadata, profiles)
        read(.coverage) { try restore(coverage: $0) }
    }
}
