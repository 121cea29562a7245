// Adds the archives of absent processes to a query, as hosts. `ScanPlan` then reads each shard and time from one host,
// so it does not matter how many archives and replicas have it.

internal import Bytes
internal import Queries

extension HistoryCoordinator {
    typealias Surveys = [(host: any HistoryHost, survey: Survey)]

    /// The holdings of a moving shard overlap, and only the later one is complete there.
    private static let handoverMargin = 10 * second

    /// None if the present hosts hold the entire interval and no other server has recorded it, so such a query does
    /// not depend on the bucket.
    func archiveHosts(for interval: Range<Int64>, besides surveys: Surveys) async throws -> [any HistoryHost] {
        let end = min(interval.upperBound, historyTimeMax) + HistoryCoordinator.handoverMargin
        let wanted = min(interval.lowerBound, end)..<end
        let recorded = wanted.clamped(to: past)
        let plan = ScanPlan(surveys, agents: .all, interval: recorded, outages: [], costMax: nil)
        let isShared = surveys.contains { !$0.survey.archivedElsewhere.isEmpty }
        guard isShared || !plan.gaps(in: recorded).isEmpty else { return [] }

        let members = try await storageReports(of: surveys.map(\.host)).compactMap { host, report in
            report.archive.map { Member(host: host, archive: $0, isReadable: report.isBucketReadable) }
        }
        let request = ArchiveListRequest(present: members.map(\.archive))
        let readers = members.filter { $0.isReadable && !$0.host.isDeparting }.ordered { $0.archive < $1.archive }
        // Each attempt may wait for a timeout.
        for (index, lister) in readers.enumerated().prefix(2) {
            guard let versions = try await lister.host.respondIfAvailable(to: request) ?? nil else { continue }
            return versions.filter { $0.interval.overlaps(wanted) }.compactMap { version in
                let reader = readers[index...].max { $0.affinity(to: version) < $1.affinity(to: version) }
                return reader.map { ArchiveHost(version: version, reader: $0) }
            }
        }
        return []
    }

    /// The others would displace the replicas that have it, and make their times a gap of all shards.
    func withPayload(_ archives: [any HistoryHost]) async throws -> [any HistoryHost] {
        var result: [any HistoryHost] = []
        for archive in archives {
            guard var tiers = try await archive.respondIfAvailable(to: PayloadTiersRequest()) else { continue }
            let absent = tiers.removeValue(forKey: PayloadTiersRequest.absent) ?? Intervals()
            if tiers.values.contains(where: { !$0.subtracting(absent).isEmpty }) { result.append(archive) }
        }
        return result
    }
}

/// A host with a bucket, during one query. It reads one archive at a time, because it runs only a few scans.
private actor Member {
    let host: any HistoryHost
    let archive: UInt64
    let isReadable: Bool
    private var isBusy = false
    private var waiting: [CheckedContinuation<Void, Never>] = []

    init(host: any HistoryHost, archive: UInt64, isReadable: Bool) {
        self.host = host
        self.archive = archive
        self.isReadable = isReadable
    }

    /// Rendezvous hashing: an archive stays with the host that has cached it while other hosts come and go.
    nonisolated func affinity(to version: ArchiveVersion) -> UInt64 {
        IPAddress(v6High: archive, low: version.archive).stableHash
    }

    func respond<Request: HistoryRequest>(to request: Request) async throws -> Request.Response {
        if isBusy { await withCheckedContinuation { waiting.append($0) } }
        isBusy = true
        defer { if waiting.isEmpty { isBusy = false } else { waiting.removeFirst().resume() } }
        try Task.checkCancellation()
        return try await host.respond(to: request)
    }
}

struct ArchiveHost: HistoryHost {
    let version: ArchiveVersion
    fileprivate let reader: Member

    func respond<Request: HistoryRequest>(to request: Request) async throws -> Request.Response {
        guard let response = try await reader.respond(to: ArchiveRequest(version: version, request: request)) else {
            throw HostUnavailable(host: "the history bucket", why: "cannot be read")
        }
        return response
    }
}

extension Set<ArchiveVersion> {
    var times: Intervals { reduce(into: Intervals()) { $0.insert($1.interval) } }
}

extension RecordedInterval {
    /// In a survey, a step of the clock shifts the end of an open holding, but not nearly so far.
    var isOpen: Bool { interval.upperBound > historyTimeMax / 4 * 3 }
}
