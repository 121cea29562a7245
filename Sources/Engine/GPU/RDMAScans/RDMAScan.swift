// The coordinator's access to the RDMA samples of an interval, which stay on the history sources that have recorded
// them.

package import Bytes
package import History
internal import QueryScope
internal import Wire

package struct RDMAScan: Sendable {
    /// Analyses with the same source must take turns, because they replace each other's samples.
    package enum Source: UInt8, Sendable, WireCodable {
        /// The history sources advance their live window to the interval.
        case live
        /// The history sources read the history.
        case past
    }

    private struct Part {
        let holder: any HistorySource
        let scope: PassScope
    }

    package let bins: TimeBins
    package private(set) var gaps = Intervals()
    private var census = AddressCensus()
    private var parts: [Part] = []

    /// In the history.
    fileprivate static let bytesPerSample = 200
    /// Otherwise one busy moment of a history source would waste all earlier passes.
    private static let attemptsMax = 3

    /// One without samples.
    package init(_ interval: Range<Int64>) { bins = TimeBins(interval) }

    /// - Parameter isExact: whether history sources read the finest level instead of the plan's.
    fileprivate init(_ plan: ScanPlan, bins: TimeBins, source: Source, isExact: Bool) async throws {
        self.bins = bins
        let analysis = UInt64.random(in: 0...UInt64.max)
        let archiveCount = plan.parts.count { $0.source.archive != nil }
        try await withThrowingTaskGroup(of: (Part, AddressCensus).self) { group in
            for (holder, planned) in plan.parts {
                var selection = planned
                if isExact { selection.level = 0 }
                let archive = holder.archive?.version.archive
                let divisor = (source == .live ? 1 : 2) * (archive == nil ? 1 : archiveCount)
                let scope = PassScope(
                    source: source, archive: archive, analysis: analysis, budgetDivisor: divisor, bins: bins,
                    selection: selection)
                let part = Part(holder: holder, scope: scope)
                group.addTask {
                    try await Self.load(part)
                    return (part, try await Self.run(AddressPass(), on: part))
                }
            }
            for try await (part, found) in group {
                if found.largestWindow > 0 { parts.append(part) }
                census.merge(found)
            }
        }
        census.removeStrayAddresses()
        for gap in plan.gaps(in: bins.interval, unreadable: unreadable) { gaps.insert(gap.interval) }
    }

    package var addresses: [IPAddress: AddressSummary] { census.addresses }
    /// Whether samples were omitted because there were too many addresses or ports.
    package var isTruncated: Bool { census.isTruncated || census.coverage.omittedUntil > bins.interval.lowerBound }
    /// The samples of the busiest history source.
    package var largestWindow: Int { census.largestWindow }
    fileprivate var lacksSparseAddresses: Bool { census.isTruncated }
    fileprivate var unreadable: Intervals { census.coverage.unreadable }

    /// The coarsest downsampling since a time.
    package func oneIn(since time: Int64) -> Int { census.coverage.oneIn(since: time) }

    func run<Pass: RDMAPass>(_ pass: Pass) async throws -> Pass.Result {
        try await withThrowingTaskGroup(of: Pass.Result.self) { group in
            for part in parts { group.addTask { try await Self.run(pass, on: part) } }
            var result = Pass.Result()
            for try await partial in group { result.merge(partial) }
            return result
        }
    }

    private static func run<Pass: RDMAPass>(_ pass: Pass, on part: Part) async throws -> Pass.Result {
        try await send(PassRequest(pass: pass, scope: part.scope), to: part.holder)
    }

    private static func load(_ part: Part) async throws {
        // More attempts mean that the history source loses its window again and again.
        for _ in 0...part.scope.bins.count / SampleWindow.sliceBins + attemptsMax {
            if try await send(LoadWindowRequest(scope: part.scope), to: part.holder) { return }
        }
        throw HistoryError.busy
    }

    private static func send<Request: HistoryRequest>(_ request: Request, to holder: any HistorySource) async throws
        -> Request.Response
    {
        for _ in 1..<attemptsMax {
            do { return try await holder.respond(to: request) } catch HistoryError.busy { continue }
        }
        return try await holder.respond(to: request)
    }
}

extension HistoryCoordinator {
    /// Other traffic is cheap to skip, so it may have this multiple of a scan's budget.
    private static let otherTrafficFactor = 16
    /// A live result is partial if shards have been missing this recently.
    private static let livePeriod = 10 * second

    /// Runs `analyze`, and repeats it if a history source fails.
    /// - Parameter isExact: whether all retained samples are read. Otherwise a coarser tier saves time.
    package func scanRDMA<Result>(
        in interval: Range<Int64>, from source: RDMAScan.Source, isExact: Bool,
        _ analyze: @Sendable (RDMAScan) async throws -> Result
    ) async throws -> Result {
        let bins = TimeBins(interval)
        let survey = SurveyRequest(agents: .all, interval: bins.interval, reading: .datagrams)
        let latest = interval.clamped(to: interval.upperBound - Self.livePeriod..<interval.upperBound)
        let reported = try Steps(source == .past ? interval : latest, step: nil)
        return try await admitted {
            let plan = try await plan(survey, isExact: false)
            var scan = try await RDMAScan(plan, bins: bins, source: source, isExact: isExact)
            if !isExact, let finer = refined(plan, after: scan) {
                scan = try await RDMAScan(finer, bins: bins, source: source, isExact: isExact)
            }
            // Notes the missing shards for the response's header.
            _ = plan.coverage(reported, unreadable: scan.unreadable)
            return try await analyze(scan)
        }
    }

    /// nil unless mainly other traffic has caused the downsampling, or it has left too few samples per address.
    private func refined(_ plan: ScanPlan, after scan: RDMAScan) -> ScanPlan? {
        let costMax = Self.otherTrafficFactor * ScanPlan.costMax
        if scan.lacksSparseAddresses { return plan.refined(by: Layer.ranks.count, costMax: costMax) }
        let samples = scan.addresses.values.reduce(0) { $0 + $1.sentSamples }
        let samplesMax = ScanPlan.costMax / RDMAScan.bytesPerSample
        let levels = Layer.ranks.dropFirst().count { samples <= samplesMax / Layer.oneIn(level: $0, exemptLevels: 0) }
        return samples > 0 ? plan.refined(by: levels, costMax: costMax) : nil
    }
}
