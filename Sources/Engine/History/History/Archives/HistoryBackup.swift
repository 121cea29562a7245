// Fetches the files of one host's history directory, piece by piece, as they were at the first request.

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

/// HistoryStorage implements this.
package protocol HistoryBackups: Sendable {
    /// Position 0 takes a snapshot, and each further request must have the next position. Blocks.
    /// - Returns: nil after the last piece.
    func piece(at position: Int, of backup: UInt64, includesSamples: Bool) throws -> BackupPiece?
}

extension HistoryStore {
    /// nil without a directory.
    package var backups: (any HistoryBackups)? {
        get { state.withLock { $0.backups } }
        set { state.withLock { $0.backups = newValue } }
    }
}

package struct HistoryBackupError: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

package struct HistoryBackup: Sendable {
    private let host: any HistoryHost
    private var request: BackupRequest

    /// nil for this process.
    package var nodeName: String? { host.nodeName }

    fileprivate init(of host: any HistoryHost, includesSamples: Bool) {
        self.host = host
        request = BackupRequest(id: .random(in: 0 ... .max), includesSamples: includesSamples, position: 0)
    }

    /// nil after the last piece.
    package mutating func next() async throws -> BackupPiece? {
        let response: BackupResponse = try await host.respond(to: request)
        if let failure = response.failure { throw HistoryBackupError("\(host.title): \(failure)") }
        request.position += 1
        return response.piece
    }
}

extension HistoryCoordinator {
    /// One for each host that has a directory. Throws if a host does not respond, or cannot write to its directory.
    package func backups(includesSamples: Bool) async throws -> [HistoryBackup] {
        let hosts: [any HistoryHost] = hosts().filter { !$0.isDeparting }
        let reports: StorageReports = try await storageReports(of: hosts)
        return try hosts.compactMap { host in
            guard let report = reports.first(where: { $0.host.nodeName == host.nodeName })?.report else {
                throw HistoryBackupError("\(host.title) does not respond")
            }
            return report.healths[.disk].map { _ in HistoryBackup(of: host, includesSamples: includesSamples) }
        }
    }
}

extension HistoryHost {
    fileprivate var title: String { nodeName.map { "the worker \($0)" } ?? "the history" }
}

struct BackupRequest: HistoryRequest {
    let id: UInt64
    let includesSamples: Bool
    var position: Int

    static let number: UInt8 = 93
    static let needsMemory: Bool = false

    var namedAgents: AgentSelector? { position == 0 ? .all : nil }

    func respond(_ context: ScanContext) -> BackupResponse {
        guard let backups = context.store.backups else {
            return BackupResponse(failure: "its directory could not be opened; see the log")
        }
        do {
            return BackupResponse(piece: try backups.piece(at: position, of: id, includesSamples: includesSamples))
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
        writer.write(includesSamples)
        writer.write(position)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(id: try reader.value(), includesSamples: try reader.value(), position: try reader.value())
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
