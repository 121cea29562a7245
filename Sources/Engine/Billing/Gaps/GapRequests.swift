// The three steps in which the leader fills gaps: a node lists where polls have resumed, all nodes look for the last
// counters before that, and the first node stores the differences.

internal import AgentCoverage
internal import AgentRecords
internal import Bytes
internal import History
internal import Labels
internal import Wire

struct Resumptions: Sendable {
    var all: [Resumption] = []
    /// The stored times that were searched.
    var searched: Range<Int64> = 0..<0
}

struct ResumptionsRequest: HistoryRequest {
    static let number: UInt8 = 74
    private static let countMax = 50_000
    /// Datagrams from other ingest nodes may be this much older than the newest one.
    private static let lateness = 3 * second

    func respond(_ context: ScanContext) throws -> Resumptions {
        let settled = (context.store.seen?.upperBound ?? 0) - Self.lateness
        let snapshot = HistorySnapshot(context.store, inStoredTime: true)
        let start = snapshot.gapsFilledUntil
        guard start < settled else { return Resumptions() }
        var end = settled
        var found: [(arrival: Int64, resumption: Resumption)] = []
        let unreadable = snapshot.readCheckpoints(in: start..<settled, agents: nil, isCancelled: context.isCancelled) {
            port, stored, checkpoint in
            guard checkpoint.gapRateMax > 0, stored < end else { return }
            let arrival = snapshot.clockTime(ofStored: stored)
            let names: ProfileHistory = context.recordedPorts.names(at: port.agent)
            let resumption = Resumption(
                port: port, counters: checkpoint.reading(arrival: arrival),
                bootTime: checkpoint.bootTime(arrival: arrival),
                rateMax: Double(checkpoint.gapRateMax), renamed: names.lastRenaming(of: port.ifIndex, before: arrival),
                hostName: context.profiles[port.agent]?.hostName,
                name: FullPortName(of: port, at: arrival - 1, context))
            found.append((stored, resumption))
            // The search for earlier counters reads the entire time of a batch.
            end = min(end, stored + PortHour.slotLength)
            guard found.count.isMultiple(of: 2 * Self.countMax) else { return }
            end = min(end, found.map(\.arrival).sorted()[Self.countMax] + 1)
            found.removeAll { $0.arrival >= end }
        }
        try context.postponeIfStalled(unreadable)
        return Resumptions(all: found.filter { $0.arrival < end }.map(\.resumption), searched: start..<end)
    }
}

/// The result is indexed like the resumptions.
struct LastCountersRequest: HistoryRequest {
    let resumptions: [Resumption]
    let window: Range<Int64>

    static let number: UInt8 = 75

    func respond(_ context: ScanContext) throws -> Scanned<[LastCounters?]> {
        let snapshot = HistorySnapshot(context.store)
        let indices = Dictionary(grouping: resumptions.indices) { resumptions[$0].port }
        var checkpoints: [CounterValue?] = resumptions.map { _ in nil }
        var report = ScanReport()
        let agents = Set(indices.keys.map(\.agent))
        report.unreadable = snapshot.readCheckpoints(in: window, agents: agents, isCancelled: context.isCancelled) {
            port, arrival, checkpoint in
            let reading = checkpoint.reading(arrival: arrival)
            for index in indices[port] ?? []
            where reading.time < resumptions[index].counters.time - CounterGap.lengthMin {
                if reading.time >= checkpoints[index]?.time ?? 0 { checkpoints[index] = reading }
            }
        }
        let values = addingPolls(to: checkpoints, indices, snapshot, context, &report)
        try context.postponeIfStalled(report.unreadable)
        // Polls without a checkpoint, as those of release 0.4, must not be taken for a gap. Neither must evicted ones.
        report.unreadable.formUnion(snapshot.timesWithoutCounters)
        let found: [LastCounters?] = zip(values, resumptions).map { value, resumption in
            value.map { LastCounters($0, before: resumption, context) }
        }
        return Scanned(report: report, result: found)
    }

    private func addingPolls(
        to checkpoints: [CounterValue?], _ indices: [PortID: [Int]], _ snapshot: HistorySnapshot,
        _ context: ScanContext,
        _ report: inout ScanReport
    ) -> [CounterValue?] {
        let spans = zip(checkpoints, resumptions).map { ($0?.time ?? $1.counters.time)..<$1.counters.time }
        let agents = Set(zip(spans, resumptions).filter { !$0.0.isEmpty }.map(\.1.port.agent))
        guard let start = checkpoints.compactMap(\.?.time).min() else { return checkpoints }
        var values = checkpoints
        // A replica that was not interrupted has a poll across the resumption.
        let arrivals = start..<max(start, window.upperBound) + HistorySnapshot.pollingMax
        let damaged = snapshot.readOctetRates(in: arrivals, agents: agents, isCancelled: context.isCancelled) {
            port, polled, rates in
            for index in indices[port] ?? [] {
                let times = polled.clamped(to: spans[index])
                guard times.count >= CounterGap.lengthMin, let known = values[index] else { continue }
                values[index] = CounterValue(
                    time: max(known.time, times.upperBound), octets: known.octets + rates * Double(times.count) / 1e9)
            }
        }
        report.unreadable.formUnion(damaged)
        return zip(values, spans).map { damaged.overlaps($1) ? nil : $0 }
    }
}

struct StoreGapsRequest: HistoryRequest {
    let gaps: [IPAddress: AgentGaps]
    /// See ``Resumptions/searched``. A repeated request, as from another leader, has no effect.
    let searched: Range<Int64>

    static let number: UInt8 = 76
    static let needsMemory = false

    func respond(_ context: ScanContext) -> Bool {
        context.store.addCounterGaps(gaps.mapValues(\.wireBytes), searched: searched)
    }
}

extension ScanContext {
    /// Scans omit what a stalled disk does not return. A time is searched only once, so its gaps would stay unbilled.
    fileprivate func postponeIfStalled(_ unreadable: Intervals) throws {
        if !unreadable.isEmpty, store.disk?.isSlow == true { throw HistoryError.busy }
    }
}

// MARK: Messages

extension Resumptions: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(all)
        writer.write(interval: searched)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(all: try reader.value(), searched: try reader.interval())
    }
}

extension ResumptionsRequest {
    func encode(into writer: inout WireWriter) {}

    init(from reader: inout WireReader) throws(WireError) {}
}

extension LastCountersRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(resumptions)
        writer.write(interval: window)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(resumptions: try reader.value(), window: try reader.interval().clamped(to: 0..<historyTimeMax))
    }
}

extension StoreGapsRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(gaps)
        writer.write(interval: searched)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(gaps: try reader.value(), searched: try reader.interval())
    }
}
