// Which installation has recorded a history, when it had traffic, and when it had outages. This is a part of the index,
// so it is uploaded with the data and expires with it.

internal import Bytes
internal import Wire

struct Provenance: Sendable {
    /// By the stored time from which each applies.
    private var installations: [Int64: Installation] = [:]
    /// The stored times at which datagrams were arriving.
    private var active = Intervals()
    /// The times of the clock at which datagrams may have been lost before they reached any source.
    private(set) var outages = Intervals()

    /// Beyond these numbers the closest intervals are joined, which can only widen a reported gap.
    private static let activeCountMax = 4_096, outageCountMax = 16_384

    mutating func begin(_ installation: Installation, at stored: Int64) { installations[stored] = installation }

    mutating func add(active stored: Intervals) {
        for range in stored.ranges { active.insert(range) }
        // With long polling intervals every poll adds one, and joining sorts them all.
        if active.ranges.count > Self.activeCountMax { active = active.joined(to: Self.activeCountMax / 4 * 3) }
    }

    mutating func add(outages more: Intervals) { outages = outages.union(more).joined(to: Self.outageCountMax) }

    mutating func expire(before stored: Int64, _ timeline: Timeline) {
        let retained = stored..<historyTimeMax
        if let current = installations.keys.filter({ $0 <= stored }).max() {
            installations = installations.filter { $0.key >= current }
        }
        active = active.clamped(to: retained)
        outages = outages.clamped(to: timeline.clockTimes(Intervals(retained)).bounds ?? 0..<0)
    }

    /// Oldest first.
    /// - Parameter recorded: the stored times at which any shard was recorded.
    func runs(in recorded: Intervals, _ timeline: Timeline) -> [RecordedRun] {
        let starts = installations.ordered { $0.key < $1.key }
        let ends = starts.dropFirst().map(\.key) + [historyTimeMax]
        return zip(starts, ends).compactMap { start, end in
            let stored = recorded.clamped(to: start.key..<end)
            guard !stored.isEmpty else { return nil }
            return RecordedRun(
                installation: start.value, times: timeline.clockTimes(stored),
                active: timeline.clockTimes(stored.intersection(active)))
        }
    }
}

extension HistoryMetadata {
    /// The runs of a directory or an archive, oldest first.
    package var storedRuns: [RecordedRun] { provenance.runs(in: ownership.endedTimes, timeline) }

    /// Migrates a directory from before format 5. Each run counts as active from its first datagram to its last.
    /// - Parameters:
    ///   - extents: the stored times that a layer's segments span.
    ///   - missing: the stored times that each layer lacks, at which there may have been traffic.
    package mutating func inferProvenance(extents: (_ layer: Int) -> [Range<Int64>], missing: [Intervals]) {
        let layers = DatagramForm.compact.layers
        let arrivals = Intervals(union: layers.flatMap(extents))
        let unknown = Intervals(union: missing[layers].flatMap(\.ranges))
        let serverRuns = ownership.singleShardRuns.map { $0.clamped(to: 0..<historyTimeMax) }
        for end in [0] + serverRuns.map(\.upperBound) { provenance.begin(.unidentifiedCluster, at: end) }
        // All copies of a directory must arrive at the same ID.
        for run in serverRuns { provenance.begin(.server(UInt64(run.lowerBound)), at: run.lowerBound) }
        let recorded = ownership.endedTimes
        let active = recorded.ranges.compactMap { arrivals.clamped(to: $0).bounds }
        provenance.add(active: Intervals(union: active).union(recorded.intersection(unknown)))
    }
}

extension Provenance: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(installations)
        writer.write(active)
        writer.write(outages)
    }

    init(from reader: inout WireReader) throws(WireError) {
        installations = try reader.value()
        active = try reader.value()
        outages = try reader.value()
        guard installations.keys.allSatisfy((0...historyTimeMax).contains) else { throw reader.fault(.badValue) }
    }
}
