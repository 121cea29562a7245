// The retained samples as rows, page by page. Each page is a short scan of one source, so a slow reader holds nothing
// but its download slot.

internal import FlowLanguage
internal import QueryScope
internal import Wire

package actor SampleExport {
    /// A selection that remains to be read, and the plan that knows its replicas.
    private typealias Page = (plan: ScanPlan, source: PlannedSource, selection: Selection)

    private let plan: ScanPlan
    private let layout: SampleRowsRequest.Layout
    private let admission: HistoryCoordinator.Admission
    /// The reader was warned of its gaps and its downsampling.
    private let announced: HistoryFlows
    private let baseline: DownsamplingBaseline
    private var remaining: Intervals
    /// The next one is the last.
    private var pages: [Page] = []
    /// The length of the next pages, which adapts to the size of the largest recent one.
    private var window = second
    private var largestPageBytes = 0

    private static let windowMax = 3_600 * second

    fileprivate init(
        _ plan: ScanPlan, _ layout: SampleRowsRequest.Layout, announced: HistoryFlows,
        _ baseline: DownsamplingBaseline, _ admission: HistoryCoordinator.Admission
    ) {
        self.plan = plan
        self.layout = layout
        self.announced = announced
        self.baseline = baseline
        self.admission = admission
        remaining = plan.held
    }

    /// The next rows; nil at the end. A call that has failed can be repeated.
    package func next() async throws -> [UInt8]? {
        while let page = pages.last ?? beginWindow() {
            try Task.checkCancellation()
            let response = try await page.source.respond(
                to: SampleRowsRequest(selection: page.selection, layout: layout))
            let substitutes = try await substitutes(for: page, after: response.report)
            pages.removeLast()
            pages += substitutes ?? []
            largestPageBytes = max(largestPageBytes, response.result.bytes.count)
            if substitutes == nil, !response.result.bytes.isEmpty { return response.result.bytes }
        }
        return nil
    }

    private func beginWindow() -> Page? {
        guard let start = remaining.bounds?.lowerBound else { return nil }
        if exchange(&largestPageBytes, with: 0) < SampleRowWriter.bytesMax / 3 {
            window = min(2 * window, Self.windowMax)
        }
        let times = Intervals(start..<start + window)
        remaining = remaining.subtracting(times)
        pages = plan.restricted(to: times).parts.map { (plan, $0.source, $0.selection) }
        return pages.last
    }

    /// The pages to read instead of one that was too large or damaged; nil if it is complete.
    private func substitutes(for page: Page, after report: ScanReport) async throws -> [Page]? {
        guard let bounds = page.selection.bounds else { return [] }
        if report.isTruncated {
            guard bounds.count > 1 else { throw QueryError("too many samples have the same time; select fewer agents") }
            window = Int64(bounds.count / 2)
            let middle = bounds.lowerBound + window
            return [middle..<bounds.upperBound, bounds.lowerBound..<middle].map {
                (page.plan, page.source, page.selection.clamped(to: $0))
            }
        }
        let mayHaveChanged = report.coarsest > announced.oneIn
        if mayHaveChanged, try await !baseline.timesDownsampledSince(on: page.source, in: page.selection).isEmpty {
            throw QueryError("a part of the history has expired or was downsampled during the export")
        }
        guard let readable = page.plan.excluding(report.unreadable) else { return nil }
        guard readable.excluded.clamped(to: bounds).subtracting(announced.unreadable).isEmpty else {
            throw QueryError("a part of the history has expired or become unreadable during the export")
        }
        return readable.parts.compactMap { source, all in
            var selection = all
            selection.times = zip(all.times, page.selection.times).map { $0.intersection($1) }
            return selection.bounds == nil ? nil : (readable, source, selection)
        }
    }
}

extension HistoryFlowsQuery {
    /// nil if the definition is invalid.
    var readsPayload: Bool? {
        (try? CompiledFlow(definition, environment: FlowEnvironment(seed: 0))).map { FlowInputs($0).readsPayload }
    }

    /// The cheapest query that reads the same data as an export of this one, and thus finds the same gaps.
    package var totalOfSamples: HistoryFlowsQuery {
        var total = self
        if readsPayload == false { total.definition.keys = [] }
        total.isExact = true
        total.allowsSummaries = false
        total.count = 1
        return total
    }
}

extension HistoryCoordinator {
    /// The query without the samples that arrive from now on, so that an export and its total read the same ones.
    package func endingNow(_ query: HistoryFlowsQuery) -> HistoryFlowsQuery {
        var query = query
        query.past = past
        return query
    }

    /// - Parameters:
    ///   - query: counts bytes in the mode `sum` or `dedup`.
    ///   - total: the result of its ``HistoryFlowsQuery/totalOfSamples``.
    package func samples(
        of query: HistoryFlowsQuery, total: HistoryFlows, since baseline: DownsamplingBaseline, as format: TableFormat,
        columns: [String]
    ) async throws -> SampleExport {
        let admission = try admit(as: .download)
        let run = try FlowQueryRun(addingRateCorrections(to: query))
        let plan = try await plan(run.survey(summaries: nil), isExact: true, past: query.past)
        let warned = Intervals(union: total.gaps.map(\.interval))
        let lost = Intervals(union: plan.unheld.flatMap(\.ranges)).subtracting(warned)
        if let bounds = lost.bounds { throw try await causeOfLoss(until: bounds.upperBound) }
        let layout = SampleRowsRequest.Layout(scan: run.scan, format: format, columns: columns)
        return SampleExport(plan, layout, announced: total, baseline, admission)
    }

    /// Why times that the total of an export has read are no longer held.
    private func causeOfLoss(until end: Int64) async throws -> any Error {
        let sources = sources()
        let retentionStart: Int64 = try await storageReports(of: sources).map(\.report.hiddenUntil).max() ?? 0
        if end <= retentionStart {
            return QueryError("the oldest samples expired during the export (history.retention); choose a later from")
        }
        let isSingleServer: Bool = !sources.isEmpty && sources.allSatisfy { $0.nodeName == nil }
        guard isSingleServer else {
            return HostUnavailable(host: "a worker", why: "has left, or has deleted samples at its size limit")
        }
        return QueryError(
            "samples were deleted during the export (history.memory or history.disk.max); choose a later from")
    }
}
