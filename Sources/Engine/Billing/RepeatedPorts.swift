// Finds the times at which a port's counters repeat those of other selected ports. A sum of polls leaves them out, and
// so makes the same choice between a LAG and its members as a bill.

package import Bytes
package import History
package import Labels
internal import QueryScope
package import Wire

package struct RepeatedPorts: Sendable {
    /// By the agent address and the ifIndex of their time.
    package private(set) var times: [IPAddress: [UInt32: Intervals]] = [:]
    package private(set) var warnings: UsageWarnings = []
    /// Whether some are missing, because there were too many.
    package fileprivate(set) var isTruncated: Bool = false
    /// The ports that have data in the slot before the newest.
    private var polledBefore: [IPAddress: Set<UInt32>] = [:]
    private var rangeCount: Int = 0

    /// So many take about 60 MB.
    private static let rangesMax: Int = 500_000

    /// - Parameter newestSlot: the start of the slot that is still being polled.
    /// - Returns: the times that could not be read.
    fileprivate mutating func add(_ scan: UsageScan, _ source: UsageSource, newestSlot: Int64) -> Intervals {
        let withLAGs = DatedSelection(scan.lags?.lagCounts.mapValues { _ in PortSet.all } ?? [:])
        let previousSlot: Range<Int64> = newestSlot - PortHour.slotLength..<newestSlot
        return scan.run(source, groups: [withLAGs], comparesBriefSlots: true) { piece, _ in
            let (agent, ifIndex) = (piece.agent.address, piece.hour.ifIndex)
            if piece.isAmbiguous { warnings.insert(.unknownLAGMembers) }
            if piece.isRepeated { insert(piece.times, agent, ifIndex) }
            guard piece.times.overlaps(previousSlot), piece.limited(to: previousSlot).hasData else { return }
            polledBefore[agent, default: []].insert(ifIndex)
        }
    }

    private mutating func insert(_ range: Range<Int64>, _ agent: IPAddress, _ ifIndex: UInt32) {
        guard rangeCount < Self.rangesMax else {
            isTruncated = true
            return
        }
        rangeCount -= times[agent]?[ifIndex]?.ranges.count ?? 0
        times[agent, default: [:]][ifIndex, default: Intervals()].insert(range)
        rangeCount += times[agent]?[ifIndex]?.ranges.count ?? 0
    }

    fileprivate mutating func merge(_ other: RepeatedPorts) {
        for (agent, ports) in other.times {
            for (ifIndex, repeated) in ports { repeated.ranges.forEach { insert($0, agent, ifIndex) } }
        }
        polledBefore.merge(other.polledBefore) { $0.union($1) }
        warnings.formUnion(other.warnings)
        isTruncated = isTruncated || other.isTruncated
    }

    /// In the newest slot, only the LAG or only its members may have been polled yet. So the previous choice continues.
    fileprivate mutating func continueChoices(in newestSlot: Int64) {
        for (agent, ports) in times {
            for (ifIndex, repeated) in ports where polledBefore[agent]?.contains(ifIndex) == true {
                var continued: Intervals = repeated.clamped(to: 0..<newestSlot)
                if repeated.contains(newestSlot - 1) { continued.insert(newestSlot..<historyTimeMax) }
                times[agent]?[ifIndex] = continued
            }
        }
    }
}

extension HistoryCoordinator {
    /// - Throws: ``HistoryError``.
    package func repeatedPorts(in query: HistoryMetricsQuery, lags: DatedLAGs) async throws -> RepeatedPorts {
        let now: Int64 = past.upperBound
        let newestSlot: Int64 = (now - 1) / PortHour.slotLength * PortHour.slotLength
        let slots: Range<Int64> = PortHour.slots(overlapping: query.interval).interval
        let end: Int64 = min(slots.upperBound, now)
        let start: Int64 = max(0, slots.lowerBound - PortHour.slotLength, end - UsageQuery.lengthMax)
        guard !lags.isEmpty, start < end else { return RepeatedPorts() }
        let survey: SurveyRequest = usageSurvey(of: query.agents, in: start..<end)
        return try await admitted {
            var plan: ScanPlan = try await plan(survey, isExact: true)
            while let recorded = plan.held.clamped(to: start..<end).bounds {
                let steps = try Steps(recorded, step: nil)
                let search = RepeatedPortSearch(
                    plan: plan, steps: steps, filter: query.filter, lags: lags, newestSlot: newestSlot, now: now)
                let found: Scanned<RepeatedPorts> = try await search.result()
                guard let readable = plan.excluding(found.report.unreadable) else { return found.result }
                plan = readable
            }
            return RepeatedPorts()
        }
    }
}

private struct RepeatedPortSearch {
    let plan: ScanPlan
    let steps: Steps
    let filter: PortFilter
    let lags: DatedLAGs
    let newestSlot: Int64, now: Int64

    func result() async throws -> Scanned<RepeatedPorts> {
        var ports = RepeatedPorts()
        var report: ScanReport = try await plan.scan {
            RepeatedPortsRequest(scan: scan($0), newestSlot: newestSlot)
        } merge: {
            ports.merge($0)
        }
        var hours = SplitHours(
            PortSources(plan.parts).parts.map { ($0.source, scan($0.selection)) }, held: plan.held, now: now)
        hours.agents = lags.lagCounts.keys.ordered()
        let ofSplitHours: ScanReport = try await hours.forEach(in: .all) { scan, merged in
            _ = ports.add(scan, .splitHour(merged), newestSlot: newestSlot)
            return true
        }
        report.merge(ofSplitHours)
        ports.isTruncated = ports.isTruncated || report.isTruncated
        ports.continueChoices(in: newestSlot)
        return Scanned(report: report, result: ports)
    }

    private func scan(_ selection: Selection) -> UsageScan {
        UsageScan(
            selection: selection, steps: steps, filter: filter, unheld: plan.unheld, lags: lags,
            undividedHours: plan.undividedHours)
    }
}

struct RepeatedPortsRequest: HistoryRequest {
    let scan: UsageScan
    let newestSlot: Int64

    static let number: UInt8 = 87

    func respond(_ context: ScanContext) -> Scanned<RepeatedPorts> {
        var ports = RepeatedPorts()
        var report = ScanReport()
        report.unreadable = ports.add(scan, .history(context), newestSlot: newestSlot)
        return Scanned(report: report, result: ports)
    }
}

// MARK: Messages

extension RepeatedPortsRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(scan)
        writer.write(newestSlot)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(scan: try reader.value(), newestSlot: try reader.value())
        guard (0..<historyTimeMax).contains(newestSlot) else { throw reader.fault(.badValue) }
    }
}

extension RepeatedPorts: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(times)
        writer.write(warnings.rawValue)
        writer.write(isTruncated)
        writer.write(polledBefore.mapValues { $0.ordered() })
    }

    package init(from reader: inout WireReader) throws(WireError) {
        times = try reader.value()
        warnings = UsageWarnings(rawValue: try reader.value())
        isTruncated = try reader.value()
        polledBefore = try reader.value([IPAddress: [UInt32]].self).mapValues { Set($0) }
    }
}
