// Whether the nodes can write their history to disk and to the bucket, and have room for their usage.

internal import QueryScope
internal import Synchronization
internal import Wire

package enum StorageHealth: Equatable, Sendable {
    case unknown, working
    case failing(String)

    package init(error: String?) { self = error.map(StorageHealth.failing) ?? .working }

    package var error: String? { if case .failing(let error) = self { error } else { nil } }
}

/// The health of each kind of storage on all nodes. A storage that none of them uses is absent.
package typealias StorageHealths = [StorageKind: StorageHealth]

package enum StorageKind: String, CaseIterable, Sendable { case disk, bucket, usage }

extension HistoryCoordinator {
    typealias StorageReports = [(source: any HistorySource, report: StorageReport)]

    /// A storage fails if it does on any node, and works if all nodes confirm that.
    package func storageHealth() async throws -> StorageHealths {
        let sources = sources()
        return storageHealth(of: sources, try await storageReports(of: sources))
    }

    /// The time before which the retention period hides the history on all nodes that respond; 0 without one.
    package func retentionStart() async throws -> Int64 {
        try await storageReports(of: sources()).map(\.report.hiddenUntil).min() ?? 0
    }

    func storageHealth(of sources: [any HistorySource], _ reports: StorageReports) -> StorageHealths {
        let haveAllResponded = !sources.isEmpty && reports.count == sources.count
        var result = StorageHealths()
        for kind in StorageKind.allCases {
            let healths = reports.compactMap { $0.report.healths[kind] }
            let errors = reports.compactMap { source, report in
                report.healths[kind]?.error.map { error in source.nodeName.map { "\($0): \(error)" } ?? error }
            }
            if let error = errors.min() {
                result[kind] = .failing(errors.count > 1 ? "\(error) (\(errors.count) workers fail)" : error)
            } else if !haveAllResponded || healths.contains(.unknown) {
                result[kind] = .unknown
            } else if !healths.isEmpty {
                result[kind] = .working
            }
        }
        return result
    }

    /// Leaves out the nodes that do not respond.
    func storageReports(of sources: [any HistorySource]) async throws -> StorageReports {
        let reports: StorageReports = try await withThrowingTaskGroup(
            of: (source: any HistorySource, report: StorageReport)?.self
        ) { group in
            for source in sources {
                group.addTask {
                    do {
                        return try await source.respondIfAvailable(to: StorageRequest()).map { (source, $0) }
                    } catch HistoryError.disabled {
                        return (source, StorageReport())
                    }
                }
            }
            return try await group.reduce(into: []) { if let one = $1 { $0.append(one) } }
        }
        if let id = reports.compactMap({ $0.report.installation?.clusterID }).min() {
            shared.clusterID.withLock { $0 = id }
        }
        return reports
    }
}

extension HistorySource {
    func respondIfAvailable<Request: HistoryRequest>(to request: Request) async throws -> Request.Response? {
        do { return try await respond(to: request) } catch is HostUnavailable { return nil }
    }
}

struct StorageReport: Sendable {
    var healths = StorageHealths()
    /// nil without a bucket.
    var archive: UInt64?
    var isBucketReadable = false
    var isBucketShared = false
    /// nil if the node records no history.
    var installation: Installation?
    /// The start of the retention period; 0 without one.
    var hiddenUntil: Int64 = 0
    /// The time up to which the node has evicted its own usage.
    var usageEvictedUntil: Int64 = 0
}

struct StorageRequest: HistoryRequest {
    /// What the leader wants the node to store; see ``Provenance``.
    var clusterID: UInt64?
    var outages: Intervals?

    static let number: UInt8 = 92
    static let needsMemory = false

    func respond(_ context: ScanContext) -> StorageReport {
        if let clusterID { context.store.join(cluster: clusterID) }
        if let outages { context.store.record(outages: outages) }
        var report = StorageReport()
        report.installation = context.store.installation
        report.hiddenUntil = context.store.state.withLock { $0.hiddenUntil }
        report.usageEvictedUntil = context.store.usageEvictedUntil
        let (disk, directoryError) = context.store.state.withLock { ($0.disk, $0.directoryError) }
        if let disk { report.healths[.disk] = StorageHealth(error: disk.error) }
        if let directoryError { report.healths[.disk] = .failing(directoryError) }
        report.healths[.usage] = context.store.usageCapacity.health
        guard let archives = context.store.archives else { return report }
        report.healths[.bucket] = archives.health
        report.archive = archives.ownArchive
        report.isBucketReadable = archives.readFailure == nil
        report.isBucketShared = archives.isShared
        return report
    }
}

extension StorageRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(outages)
        writer.write(clusterID)
    }

    init(from reader: inout WireReader) throws(WireError) {
        outages = try reader.value(Intervals?.self)
        clusterID = try reader.value(UInt64?.self)
    }
}

extension StorageReport: WireCodable {
    func encode(into writer: inout WireWriter) {
        for kind in StorageKind.allCases {
            writer.write(healths.keys.contains(kind))
            guard let health = healths[kind] else { continue }
            writer.write(health != .unknown)
            writer.write(health.error)
        }
        writer.write(archive)
        writer.write(isBucketReadable)
        writer.write(installation)
        writer.write(isBucketShared)
        writer.write(hiddenUntil)
        writer.write(usageEvictedUntil)
    }

    init(from reader: inout WireReader) throws(WireError) {
        for kind in StorageKind.allCases {
            guard try reader.value(Bool.self) else { continue }
            let isKnown = try reader.value(Bool.self)
            let health = StorageHealth(error: try reader.value(String?.self))
            healths[kind] = isKnown ? health : .unknown
        }
        archive = try reader.value(UInt64?.self)
        isBucketReadable = try reader.value()
        installation = try reader.value(Installation?.self)
        isBucketShared = try reader.value()
        hiddenUntil = try reader.value()
        usageEvictedUntil = try reader.value()
        guard hiddenUntil >= 0, usageEvictedUntil >= 0 else { throw reader.fault(.badValue) }
    }
}
