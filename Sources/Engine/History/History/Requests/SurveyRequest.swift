// The first request of every query: what a source holds, and how much work reading it would be.

package import AgentCoverage
internal import Bytes
package import QueryScope
package import Wire

package struct SurveyRequest: HistoryRequest {
    package enum Reading: UInt8, Sendable, WireCodable { case status, datagrams, ports, usage }

    package let agents: AgentSelector
    package let interval: Range<Int64>
    package let reading: Reading
    package var needsNames = false
    /// nil if the query reads no summaries.
    package var summaries: SummaryNeeds?
    /// The costs include the former addresses of listed agents.
    var moves = IdentityHistory()
    /// For a query of usage: the hours whose polls it needs.
    package var billedHours: Intervals?

    /// Only for the coordinator, so these are not sent.
    var needsPayload = false
    var facts = FactNeeds()

    package init(
        agents: AgentSelector, interval: Range<Int64>, reading: Reading, needsNames: Bool = false,
        summaries: SummaryNeeds? = nil, moves: IdentityHistory = IdentityHistory(), needsPayload: Bool = false,
        facts: FactNeeds = FactNeeds()
    ) {
        self.agents = agents
        self.interval = interval
        self.reading = reading
        self.needsNames = needsNames
        self.summaries = summaries
        self.moves = moves
        self.needsPayload = needsPayload
        self.facts = facts
    }

    package static let number: UInt8 = 0
    package static let needsMemory = false
    /// For the ``HistoryStatus`` of a source.
    static let status = SurveyRequest(agents: .all, interval: 0..<historyTimeMax, reading: .status)

    package var namedAgents: AgentSelector? {
        let needsNames = self.needsNames || agents.restriction.attributes != .none
        if case .listed(_, let names) = agents.base { return needsNames || !names.isEmpty ? agents.base : nil }
        return needsNames || agents.base != .all ? .all : nil
    }

    package func respond(_ context: ScanContext) -> Survey {
        let seen = context.store.seen
        let snapshot = HistorySnapshot(context.store)
        let listed = context.addresses(agents)
        let recorded = listed.map(moves.recordedAddresses)
        let offered =
            summaries.map { SummaryChoice(snapshot, $0, in: interval, agents: recorded).times } ?? SummaryTimes()
        let summarized = reading == .status ? snapshot.retainedSummaries.all : offered.all
        let (shardCount, ownershipIntervals) = ownershipIntervals(
            in: snapshot, since: seen?.lowerBound, summarized: summarized)
        var survey = Survey(
            shardCount: shardCount, agents: listed?.ordered() ?? [], ownershipIntervals: ownershipIntervals)
        survey.summaries = offered
        survey.archivedElsewhere = context.store.foreignTraffic.clamped(to: interval)
        survey.outages = snapshot.metadata.provenance.outages.clamped(to: interval)
        let runs: [RecordedRun] = context.store.runs.filter { $0.times.overlaps(fromStart) }
        survey.runs = runs.map {
            RecordedRun(installation: $0.installation, times: $0.times, active: $0.active.clamped(to: interval))
        }
        // The time before the interval shows whether a delivery has been outstanding for long.
        let wanted: Range<Int64> = interval.withHandoverMargin
        let around: Range<Int64> = max(0, wanted.lowerBound - 10 * second)..<wanted.upperBound
        survey.receipts = context.store.receipts.clamped(to: around, ambiguous: snapshot.timeline.repeatedTimes)
        let withoutReceipts: Range<Int64> = interval.clamped(to: 0..<survey.receipts.unknownUntil)
        if !withoutReceipts.isEmpty {
            survey.silences = Intervals(union: runs.flatMap(\.silences.ranges)).clamped(to: withoutReceipts)
        }
        let layers = reading == .ports || reading == .usage ? Layer.ports : DatagramForm.compact.layers
        survey.lastResort = snapshot.unwrittenTimes(of: layers).clamped(to: interval).subtracting(summarized)
        if snapshot.disk?.isSlow == true { survey.lastResort = Intervals(0..<historyTimeMax) }
        var costs = ScanCosts(snapshot, agents: recorded)
        switch reading {
        case .status: survey.status = HistoryStatus(snapshot, of: context.store)
        case .datagrams:
            let sampled = Intervals(interval).subtracting(summarized)
            let levels = sampled.ranges.flatMap { snapshot.levels(in: $0, for: listed == nil ? .frames : .datagrams) }
            for level in Layer.ranks where survey.costs.last ?? .max > ScanPlan.costMax / 1024 {
                let parts = snapshot.parts(of: levels, level: level)
                let pinned = snapshot.pinned(of: levels, level: level).parts
                survey.costs.append(costs.cost(of: parts) + costs.cost(of: pinned) >> level)
            }
        case .usage:
            guard let billed = billedHours?.bounds else { break }
            survey.hoursWithPolls = snapshot.hoursWithPolls(of: ownershipIntervals, in: billed)
        case .ports:
            // A byte of port counters takes about four times as long as a byte of a datagram.
            survey.costs = Layer.portSteps.indices.map {
                4 * costs.cost(of: snapshot.portParts(in: interval, tier: $0))
            }
        }
        return survey
    }

    /// A worker that starts after the interval can be complete in it; see ``RecordedInterval/isOriginal``.
    private var fromStart: Range<Int64> { interval.lowerBound..<Int64.max }

    /// - Parameter start: the first stored time of this process.
    private func ownershipIntervals(in snapshot: HistorySnapshot, since start: Int64?, summarized: Intervals) -> (
        shardCount: Int, ownershipIntervals: [RecordedInterval]
    ) {
        let coarsest =
            switch reading {
            case .status, .datagrams: DatagramForm.allCases.map { $0.layers.upperBound - 1 }
            case .ports: [Layer.ports.upperBound - 1]
            case .usage: [Layer.ports.upperBound - 1, Layer.usage]
            }
        var deleted = coarsest.reduce(Intervals(0..<historyTimeMax)) { $0.intersection(snapshot.missing(of: $1)) }
        deleted = deleted.subtracting(summarized).union(snapshot.expired)
        func times(_ stored: Range<Int64>) -> Intervals { snapshot.timeline.clockTimes(Intervals(stored)) }
        let recorded = snapshot.metadata.ownership
        let (shardCount, all) = recorded.survey(seen: (start ?? historyTimeMax - 1)..<historyTimeMax) { group in
            let retained = times(group.bounds).subtracting(deleted)
            // Another number of shards changes the unit in which gaps are counted.
            guard group.shardCount == recorded.shardCount else { return retained.overlaps(interval) }
            return retained.overlaps(group.isOriginal ? fromStart : interval.withHandoverMargin)
        }
        let ownershipIntervals = all.flatMap { owned in
            // A worker that has received nothing yet still holds its original shards.
            if start == nil, owned.interval.upperBound == historyTimeMax {
                return owned.isOriginal ? [owned] : []
            }
            let first = owned.interval.lowerBound - snapshot.timeline.span(at: owned.interval.lowerBound).offset
            return times(owned.interval).subtracting(deleted).ranges.map {
                let isOriginal = owned.isOriginal && $0.lowerBound == first
                return RecordedInterval(
                    shard: owned.shard, interval: $0, isOriginal: isOriginal, isPrimary: owned.isPrimary)
            }
        }
        return (shardCount, ownershipIntervals)
    }
}

extension HistorySnapshot {
    /// The times that one of these layers lacks for another reason than their age.
    fileprivate func unwrittenTimes(of layers: Range<Int>) -> Intervals {
        var times = Intervals()
        for layer in layers {
            for hole in disk?.missing(of: layer).ranges ?? [] where hole.lowerBound > 0 {
                times.formUnion(timeline.clockTimes(Intervals(hole)).intersection(missing(of: layer)))
            }
        }
        return times
    }
}

typealias Surveys = [(source: any HistorySource, survey: Survey)]

package struct Survey: Sendable {
    let shardCount: Int
    /// The addresses of listed agents, including those that only the source knows by name.
    let agents: [IPAddress]
    var ownershipIntervals: [RecordedInterval] = []
    /// By level; levels that are left out cost no more than the last one.
    var costs: [Int] = []
    var status: HistoryStatus?
    /// The times for which the source reads summaries. The costs are those of the other times.
    var summaries = SummaryTimes()
    /// The times to read from the source only if no other has them, such as those of an unfinished upload.
    var lastResort = Intervals()
    var runs: [RecordedRun] = []
    var outages = Intervals()
    /// The source's times at which the bucket may have traffic of another installation.
    var archivedElsewhere = Intervals()
    /// The billed hours that the source has recorded only in part, and whose single polls it has.
    var hoursWithPolls = Intervals()
    var receipts = Receipts()
    /// Of the times without receipts, those at which datagrams had stopped arriving.
    var silences = Intervals()

    // The coordinator sets the remaining properties.

    /// The present, before the source was surveyed.
    var requestedAt: Int64 = historyTimeMax
    /// Whether the request had ``SurveyRequest/billedHours``.
    var isForBill = false
    /// The times that must not be read from the source.
    var withheld = Intervals()
    /// The times that are read although some agents are damaged.
    var knownDamage = Intervals()
    /// The times at which only a cluster had traffic that may or may not be the source's own. They are read last of
    /// all.
    var bypassed = Intervals()
    /// The times at which another installation may have received datagrams that are not read.
    var contested = Intervals()
    var gapCauses: [GapCause] = []
}

extension SurveyRequest {
    package func encode(into writer: inout WireWriter) {
        writer.write(agents)
        writer.write(interval: interval)
        writer.write(reading)
        writer.write(needsNames)
        writer.write(moves)
        writer.write(summaries)
        writer.write(billedHours)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            agents: try reader.value(), interval: try reader.interval(), reading: try reader.value(),
            needsNames: try reader.value())
        moves = try reader.value()
        summaries = try reader.value(SummaryNeeds?.self)
        billedHours = try reader.value(Intervals?.self)
        guard billedHours?.bounds?.upperBound ?? 0 <= historyTimeMax else { throw reader.fault(.badValue) }
    }
}

extension Survey: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(shardCount)
        writer.write(agents)
        writer.write(ownershipIntervals)
        writer.write(costs)
        writer.write(status)
        writer.write(summaries)
        writer.write(lastResort)
        writer.write(runs)
        writer.write(outages)
        writer.write(archivedElsewhere)
        writer.write(hoursWithPolls)
        writer.write(receipts)
        writer.write(silences)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            shardCount: try reader.integer(in: 1...RecordedIntervals.shardsMax), agents: try reader.value(),
            ownershipIntervals: try reader.value(),
            costs: try reader.value(), status: try reader.value())
        summaries = try reader.value()
        lastResort = try reader.value()
        runs = try reader.value()
        outages = try reader.value()
        archivedElsewhere = try reader.value()
        hoursWithPolls = try reader.value()
        receipts = try reader.value()
        silences = try reader.value()
    }
}
