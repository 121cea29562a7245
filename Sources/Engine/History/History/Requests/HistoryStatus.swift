// The size and the reach of the history, of one source or of all.

package import Bytes
internal import Synchronization
package import Wire

package struct HistoryStatus: Sendable {
    /// nil while nothing has been recorded.
    package private(set) var interval: Range<Int64>?
    package private(set) var bytes = 0, bytesMax = 0, diskBytes = 0, diskBytesMax = 0
    package private(set) var diskErrors: [String] = []
    /// The size of the segments that are read from the bucket. Neither is part of a source's message.
    package private(set) var archivedBytes = 0
    package internal(set) var bucketError: String?
    /// Whether another installation is uploading to the same bucket URL.
    package internal(set) var isBucketShared = false
    /// The times at each downsampling of the busiest agent, such as 16 for 1 in 16.
    package private(set) var tiers: [Int: Intervals] = [:]
    /// The same for the datagrams with their payload.
    package private(set) var payloadTiers: [Int: Intervals] = [:]
    /// The times that one source has recorded, but without payload.
    private var timesWithoutPayload = Intervals()
    /// The times at each step of port counters, in nanoseconds; 0 for single polls.
    package private(set) var portTiers: [Int: Intervals] = [:]
    /// The times at each period of summaries, in nanoseconds.
    package private(set) var summaryTiers: [Int: Intervals] = [:]
    package private(set) var pins: [IPAddress: Intervals] = [:]
    package private(set) var gaps: [HistoryGap] = []
    /// The oldest time that the retention period hides but has not deleted. It returns if the clock was wrong.
    package private(set) var hiddenSince: Int64?

    init(_ snapshot: HistorySnapshot, of store: HistoryStore) {
        (bytes, bytesMax) = (store.bytes, store.bytesMax)
        if let disk = snapshot.disk {
            diskBytes = disk.bytes
            diskBytesMax = disk.bytesMax
        }
        diskErrors = [snapshot.disk?.error, store.state.withLock { $0.directoryError }].compactMap(\.self)
        tiers = snapshot.tiers(for: .frames)
        payloadTiers = snapshot.tiers(for: .payload)
        timesWithoutPayload = snapshot.missing(of: DatagramForm.original.layers.upperBound - 1)
        summaryTiers = snapshot.retainedSummaries.byFinestPeriod
        let undeleted = snapshot.timeline.clockTimes(Intervals(snapshot.metadata.expiredUntil..<historyTimeMax))
        let hidden = undeleted.intersection(snapshot.expired)
        let stored = tiers.values + SummaryTier.allCases.map(snapshot.summarized)
        hiddenSince = stored.compactMap { $0.intersection(hidden).bounds?.lowerBound }.min()
        for part in snapshot.portParts(in: 0..<historyTimeMax, tier: 0) {
            portTiers[Int(Layer.portSteps[part.level]), default: Intervals()].insert(part.interval)
        }
        for (agent, times) in DatagramForm.allCases.flatMap(snapshot.pins) {
            pins[agent, default: Intervals()].formUnion(times)
        }
    }

    /// The downsampling of the times without payload.
    private static let absent = Int.max

    /// For one source: `payloadTiers`, with the times that have no payload as the coarsest tier.
    var payloadTiersWithAbsent: [Int: Intervals] {
        var tiers = payloadTiers
        tiers[Self.absent] = timesWithoutPayload
        return tiers
    }

    /// For one source.
    var hasPayload: Bool { payloadTiers.values.contains { !$0.subtracting(timesWithoutPayload).isEmpty } }

    /// An archive takes no memory or disk.
    var archived: HistoryStatus {
        var status = self
        status.archivedBytes = diskBytes
        status.diskBytes = 0
        status.bytesMax = 0
        return status
    }

    /// Workers may use the same path, so their errors name them.
    func from(worker: String?) -> HistoryStatus {
        guard let worker else { return self }
        var status: HistoryStatus = self
        status.diskErrors = diskErrors.map { "\(worker): \($0)" }
        return status
    }

    /// Where sources differ, the coarsest tier is reported.
    init(_ sources: [HistoryStatus], _ plan: ScanPlan) {
        for source in sources {
            (bytes, bytesMax) = (bytes &+ source.bytes, bytesMax &+ source.bytesMax)
            (diskBytes, diskBytesMax) = (diskBytes &+ source.diskBytes, diskBytesMax &+ source.diskBytesMax)
            diskErrors += source.diskErrors
            archivedBytes &+= source.archivedBytes
            for (agent, times) in source.pins { pins[agent, default: Intervals()].formUnion(times) }
        }
        hiddenSince = sources.compactMap(\.hiddenSince).min()
        guard let interval = plan.held.bounds else { return }
        self.interval = interval
        gaps = plan.gaps(in: interval)
        func merged(_ tiers: [[Int: Intervals]]) -> [Int: Intervals] {
            var left = Intervals(interval)
            var result: [Int: Intervals] = [:]
            for (key, times) in tiers.joined().ordered(by: { $0.key > $1.key }) where !left.intersection(times).isEmpty
            {
                result[key, default: Intervals()].formUnion(left.intersection(times))
                left = left.subtracting(times)
            }
            return result
        }
        (tiers, portTiers) = (merged(sources.map(\.tiers)), merged(sources.map(\.portTiers)))
        summaryTiers = merged(sources.map(\.summaryTiers))
        payloadTiers = merged(sources.map(\.payloadTiersWithAbsent)).filter { $0.key != Self.absent }
    }
}

extension HistorySnapshot {
    func tiers(for use: DatagramUse) -> [Int: Intervals] {
        timeline.visible.flatMap { levels(in: $0.interval, for: use) }.reduce(into: [:]) { tiers, one in
            tiers[one.level == 0 ? 1 : oneIn(level: one.level, in: one.interval), default: Intervals()].insert(
                one.interval)
        }
    }
}

/// The status of one source.
extension HistoryStatus: WireCodable {
    package func encode(into writer: inout WireWriter) {
        for number in [bytes, bytesMax, diskBytes, diskBytesMax] { writer.write(number) }
        writer.write(diskErrors)
        writer.write(tiers)
        writer.write(payloadTiers)
        writer.write(timesWithoutPayload)
        writer.write(portTiers)
        writer.write(pins)
        writer.write(hiddenSince)
        writer.write(summaryTiers)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        bytes = try reader.value()
        bytesMax = try reader.value()
        diskBytes = try reader.value()
        diskBytesMax = try reader.value()
        diskErrors = try reader.value()
        tiers = try reader.value()
        payloadTiers = try reader.value()
        timesWithoutPayload = try reader.value()
        portTiers = try reader.value()
        pins = try reader.value()
        hiddenSince = try reader.value(Int64?.self)
        summaryTiers = try reader.value()
    }
}
