// Adds the archives of absent processes to a query, as sources. `ScanPlan` then reads each shard and time from one
// source, so it does not matter how many archives and replicas have it.

internal import Bytes
internal import QueryScope
internal import Synchronization

extension HistoryCoordinator {
    /// Adds none if the present nodes have all of the interval and no other installation had traffic in it, so such a
    /// query does not depend on the bucket.
    func addingArchives(to present: Surveys, for request: SurveyRequest) async throws -> Surveys {
        let wanted = request.interval.withHandoverMargin
        let recorded = wanted.clamped(to: past)
        let plan = ScanPlan(present, agents: .all, interval: recorded, outages: [], context: context, costMax: nil)
        let isShared = present.contains { !$0.survey.archivedElsewhere.isEmpty }
        let isComplete = plan.incomplete.isEmpty && plan.unrecorded(in: recorded, unreadable: Intervals()).isEmpty
        guard isShared || !isComplete else { return present }

        let listing = try await archives(besides: present)
        guard let listed = listing.archives?.filter({ $0.version.interval.overlaps(wanted) }) else {
            return present.noting(unread: [(wanted, listing.failure)])
        }
        var archived = try await survey(request, of: request.needsPayload ? withPayload(listed) : listed)
        // Not every scan is repeated on a replica, and missing names would go unnoticed.
        for index in archived.indices where (archived[index].source as? ArchiveSource)?.failure != nil {
            archived[index].survey.lastResort = Intervals(wanted)
        }
        let read = Set(archived.compactMap { ($0.source as? ArchiveSource)?.version })
        let unread = listed.filter { !read.contains($0.version) }.map { ($0.version.interval, $0.failure) }
        let surveys = present.noting(unread: unread) + archived
        return archived.isEmpty ? surveys : ConcurrentInstallations.resolve(surveys, in: request.interval)
    }

    /// - Returns: no archives if there is no bucket, or it cannot be listed.
    private func archives(besides present: Surveys) async throws -> (archives: [ArchiveSource]?, failure: String?) {
        let members = try await storageReports(of: present.map(\.source)).compactMap { Member($0.source, $0.report) }
        let request = ArchiveListRequest(present: members.map(\.archive))
        let able = members.filter { $0.report.isBucketReadable && !$0.source.isDeparting }
        let readers = able.ordered { $0.archive < $1.archive }
        var failure = members.compactMap { $0.report.healths[.bucket]?.error }.min()
        // Each attempt may wait for a timeout.
        for (index, lister) in readers.enumerated().prefix(2) {
            let response = try await lister.source.respondIfAvailable(to: request)
            failure = response?.failure ?? failure
            guard let versions = response?.value else { continue }
            let archives = versions.map { version in
                let reader = readers[index...].max { $0.affinity(to: version) < $1.affinity(to: version) }
                return ArchiveSource(version: version, reader: reader ?? lister)
            }
            return (archives, nil)
        }
        return (nil, failure)
    }

    /// The others would displace the replicas that have it.
    private func withPayload(_ archives: [ArchiveSource]) async throws -> [ArchiveSource] {
        var result: [ArchiveSource] = []
        for archive in archives {
            let survey: Survey? = try await archive.respondIfAvailable(to: SurveyRequest.status)
            if survey?.status?.hasPayload == true { result.append(archive) }
        }
        return result
    }
}

extension Surveys {
    /// An archive that is not read may have the traffic of a time at which the present nodes were idle.
    fileprivate func noting(unread: [(interval: Range<Int64>, failure: String?)]) -> Surveys {
        guard !isEmpty else { return self }
        let active = Intervals(union: flatMap(\.survey.runs).flatMap(\.active.ranges))
        let foreign = Intervals(union: flatMap(\.survey.archivedElsewhere.ranges))
        // The plan combines these properties of all sources.
        var result = self
        result[0].survey.contested = foreign.intersection(Intervals(union: unread.map(\.interval))).subtracting(active)
        result[0].survey.gapCauses = unread.compactMap { interval, failure in
            failure.map { GapCause(times: Intervals(interval), reason: $0) }
        }
        return result
    }
}

/// A node with a bucket, during one query. It reads one archive at a time, because it runs only a few scans.
private actor Member {
    let source: any HistorySource
    let archive: UInt64
    let report: StorageReport
    private var isBusy = false
    private var waiting: [CheckedContinuation<Void, Never>] = []

    init?(_ source: any HistorySource, _ report: StorageReport) {
        guard let archive = report.archive else { return nil }
        self.source = source
        self.archive = archive
        self.report = report
    }

    /// Rendezvous hashing: an archive stays with the node that has cached it while other nodes come and go.
    nonisolated func affinity(to version: ArchiveVersion) -> UInt64 {
        IPAddress(v6High: archive, low: version.archive).stableHash
    }

    func respond<Request: HistoryRequest>(to request: Request) async throws -> Request.Response {
        if isBusy { await withCheckedContinuation { waiting.append($0) } }
        isBusy = true
        defer { if waiting.isEmpty { isBusy = false } else { waiting.removeFirst().resume() } }
        try Task.checkCancellation()
        return try await source.respond(to: request)
    }
}

package final class ArchiveSource: HistorySource {
    package let version: ArchiveVersion
    private let reader: Member
    private let lastFailure = Mutex<String?>(nil)

    fileprivate init(version: ArchiveVersion, reader: Member) {
        self.version = version
        self.reader = reader
    }

    /// Why the archive, or a part of it, cannot be read.
    var failure: String? { lastFailure.withLock { $0 } }

    package func respond<Request: HistoryRequest>(to request: Request) async throws -> Request.Response {
        let response = try await reader.respond(to: ArchiveRequest(version: version, request: request))
        lastFailure.withLock { $0 = response.failure ?? $0 }
        guard let value = response.value else {
            throw HostUnavailable(host: "the history bucket", why: response.failure ?? "cannot be read")
        }
        return value
    }
}

extension Range<Int64> {
    /// The recorded intervals of a moving shard overlap for some seconds, and only the later one is complete there.
    var withHandoverMargin: Range<Int64> {
        let end = Swift.min(upperBound, historyTimeMax) + 10 * second
        return Swift.min(lowerBound, end)..<end
    }
}

extension RecordedInterval {
    /// In a survey, a step of the clock shifts the end of an open ownership interval, but not nearly so far.
    var isOpen: Bool { interval.upperBound > historyTimeMax / 4 * 3 }
}
