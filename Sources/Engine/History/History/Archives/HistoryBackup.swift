// Fetches the files of one node's history directory, piece by piece, as they were at the first request.

internal import QueryScope
internal import Synchronization
package import Wire

/// A part of a file. The pieces of a file follow each other.
package struct BackupPiece: Sendable {
    package static let bytesMax: Int = 512 << 10

    package let file: String
    package let bytes: [UInt8]

    package init(file: String, bytes: [UInt8]) {
        self.file = file
        self.bytes = bytes
    }
}

package struct BackupScope: Sendable {
    package let includesSamples: Bool
    /// The present of a replay. A fast one announces only its end, so a worker without datagrams records no time.
    package let replayTime: Int64?

    package init(includesSamples: Bool, replayTime: Int64?) {
        self.includesSamples = includesSamples
        self.replayTime = replayTime
    }
}

/// HistoryStorage implements this.
package protocol HistoryBackups: Sendable {
    /// Position 0 takes a snapshot, and each further request must have the next position. Blocks.
    /// - Returns: nil after the last piece.
    func piece(at position: Int, of backup: UInt64, scope: BackupScope) throws -> BackupPiece?
}

extension HistoryStore {
    /// nil without a directory.
    package var backups: (any HistoryBackups)? {
        get { state.withLock { $0.backups } }
        set { state.withLock { $0.backups = newValue } }
    }

    /// States that this process has had its shards until a time, although it has never received anything. Otherwise
    /// they would be gaps after a restore.
    /// - Returns: nil if it has recorded a time itself.
    package func idleMetadata(through time: Int64) -> HistoryMetadata? {
        let state: State = state.withLock { $0 }
        guard seen == nil, state.floor == 0, (1..<historyTimeMax - 1).contains(time) else { return nil }
        var metadata: HistoryMetadata = state.currentMetadata(until: time + 1)
        metadata.timeline.resume(at: time, until: 0)
        metadata.ownership = metadata.ownership.ended(seen: time..<time + 1)
        return metadata
    }

    /// By the clock; 0 if the directory has all its usage.
    var usageEvictedUntil: Int64 {
        let state: State = state.withLock { $0 }
        let missing: Intervals? = state.disk?.missing(of: Layer.usage).clamped(
            to: 0..<state.layers[Layer.usage].horizon)
        guard let evicted = missing?.range(containing: 0) else { return 0 }
        return max(0, state.metadata.timeline.clockTimes(Intervals(evicted)).bounds?.upperBound ?? 0)
    }
}

package struct HistoryBackupError: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

package struct HistoryBackup: Sendable {
    private let source: any HistorySource
    private var request: BackupRequest

    /// nil for this process.
    package var nodeName: String? { source.nodeName }

    fileprivate init(of source: any HistorySource, scope: BackupScope) {
        self.source = source
        request = BackupRequest(id: .random(in: 0 ... .max), scope: scope, position: 0)
    }

    /// nil after the last piece.
    package mutating func next() async throws -> BackupPiece? {
        let response: BackupResponse = try await source.respond(to: request)
        if let failure = response.failure { throw HistoryBackupError("\(source.title): \(failure)") }
        request.position += 1
        return response.piece
    }
}

extension HistoryCoordinator {
    /// One for each node that has a directory.
    /// - Parameter skipsUnresponsive: if false, a node that does not respond is an error.
    package func backups(of scope: BackupScope, skipsUnresponsive: Bool) async throws -> [HistoryBackup] {
        let sources: [any HistorySource] = sources().filter { !$0.isDeparting }
        let reports: StorageReports = try await storageReports(of: sources)
        return try sources.compactMap { source in
            let report: StorageReport? = reports.first { $0.source.nodeName == source.nodeName }?.report
            guard report != nil || skipsUnresponsive && source.nodeName != nil else {
                throw HistoryBackupError("\(source.title) does not respond")
            }
            return report?.healths[.disk].map { _ in HistoryBackup(of: source, scope: scope) }
        }
    }

    /// The times of which any running node with a directory has usage.
    package func persistedUsageTimes() async throws -> Intervals {
        let reports: StorageReports = try await storageReports(of: sources().filter { !$0.isDeparting })
        let persistent: [any HistorySource] = reports.filter { $0.report.healths[.disk] != nil }.map(\.source)
        let request: SurveyRequest = SurveyRequest(agents: .all, interval: past, reading: .usage)
        let surveys: Surveys = try await survey(request, of: persistent)
        return Intervals(union: surveys.flatMap(\.survey.ownershipIntervals).map(\.interval)).clamped(to: past)
    }

    /// The time before which a retention period or a size limit explains missing usage.
    package func usageDeletedUntil() async throws -> Int64 {
        try await storageReports(of: sources()).map { max($0.report.hiddenUntil, $0.report.usageEvictedUntil) }.max()
            ?? 0
    }
}

extension HistorySource {
    fileprivate var title: String { nodeName.map { "the worker \($0)" } ?? "the history" }
}

struct BackupRequest: HistoryRequest {
    let id: UInt64
    let scope: BackupScope
    var position: Int

    static let number: UInt8 = 93
    static let needsMemory: Bool = false

    var namedAgents: AgentSelector? { position == 0 ? .all : nil }

    func respond(_ context: ScanContext) -> BackupResponse {
        guard let backups = context.store.backups else {
            return BackupResponse(failure: "its directory could not be opened; see the log")
        }
        do {
            return BackupResponse(piece: try backups.piece(at: position, of: id, scope: scope))
        } catch {
            return BackupResponse(failure: "\(error)")
        }
    }
}

struct BackupResponse: Sendable {
    var piece: BackupPiece?
    var failure: String?
}

extension BackupRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(id)
        writer.write(scope.includesSamples)
        writer.write(scope.replayTime)
        writer.write(position)
    }

    init(from reader: inout WireReader) throws(WireError) {
        id = try reader.value()
        scope = BackupScope(includesSamples: try reader.value(), replayTime: try reader.value(Int64?.self))
        position = try reader.value()
    }
}

extension BackupResponse: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(piece)
        writer.write(failure)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(piece: try reader.value(BackupPiece?.self), failure: try reader.value(String?.self))
    }
}

extension BackupPiece: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(file)
        writer.write(bytes: bytes)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(file: try reader.value(), bytes: try reader.byteArray())
        guard bytes.count <= Self.bytesMax else { throw reader.fault(.badValue) }
    }
}
