// The size and the reach of the history, of one host or of all.

package import Bytes
internal import Synchronization
package import Wire

package struct HistoryStatus: Sendable {
    /// nil while nothing has been recorded.
    package private(set) var interval: Range<Int64>?
    package private(set) var bytes = 0, bytesMax = 0, diskBytes = 0, diskBytesMax = 0
    package private(set) var diskErrors: [String] = []
    /// The size of the segments that are read from the bucket. Neither is part of a host's message.
    package private(set) var archivedBytes = 0
    package internal(set) var bucketError: String?
    /// Whether another installation is uploading to the same bucket URL.
    package internal(set) var isBucketShared = false
    /// The times at each downsampling of the busiest agent, such as 16 for 1 in 16.
    package private(set) var tiers: [Int: Intervals] = [:]
    /// The same for the datagrams with their payload. Not part of a host's message; see ``PayloadTiersRequest``.
    package private(set) var payloadTiers: [Int: Intervals] = [:]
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

    /// An archive takes no memory or disk.
    var archived: HistoryStatus {
        var status = self
        status.archivedBytes = diskBytes
        status.diskBytes = 0
        status.bytesMax = 0
        return status
    }

    /// Where hosts differ, the coarsest tier is reported.
    init(_ hosts: [HistoryStatus], payloadTiers: [[Int: Intervals]], _ plan: ScanPlan) {
        for host in hosts {
            (bytes, bytesMax) = (bytes &+ host.bytes, bytesMax &+ host.bytesMax)
            (diskBytes, diskBytesMax) = (diskBytes &+ host.diskBytes, diskBytesMax &+ host.diskBytesMax)
            diskErrors += host.diskErrors
            archivedBytes &+= host.archivedBytes
            for (agent, times) in host.pins { pins[agent, default: Intervals()].formUnion(times) }
        }
        hiddenSince = hosts.compactMap(\.hiddenSince).min()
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
        (tiers, portTiers) = (merged(hosts.map(\.tiers)), merged(hosts.map(\.portTiers)))
        summaryTiers = merged(hosts.map(\.summaryTiers))
        self.payloadTiers = merged(payloadTiers).filter { $0.key != PayloadTiersRequest.absent }
    }
}

struct PayloadTiersRequest: HistoryRequest {
    static let number: UInt8 = 9
    static let protocolVersion = 5
    static let needsMemory = false
    /// The tier of the times that were recorded, but have no payload.
    static let absent = Int.max

    init() {}
    init(from reader: inout WireReader) {}
    func encode(into writer: inout WireWriter) {}

    func respond(_ context: ScanContext) -> [Int: Intervals] {
        let snapshot = HistorySnapshot(context.store)
        var tiers = snapshot.tiers(for: .payload)
        tiers[PayloadTiersRequest.absent] = snapshot.missing(of: DatagramForm.original.layers.upperBound - 1)
        return tiers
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

/// The status of one host.
extension HistoryStatus: WireCodable {
    package func encode(into writer: inout WireWriter) {
        for number in [bytes, bytesMax, diskBytes, diskBytesMax] { writer.write(number) }
        writer.write(diskErrors)
        writer.write(tiers)
        writer.write(portTiers)
        writer.write(pins)
        writer.write(hiddenSince, tag: .historyHiddenSince)
        writer.write(summaryTiers.isEmpty ? nil : summaryTiers, tag: .summaryTiers)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        bytes = try reader.value()
        bytesMax = try reader.value()
        diskBytes = try reader.value()
        diskBytesMax = try reader.value()
        diskErrors = try reader.value()
        tiers = try reader.value()
        portTiers = try reader.value()
        pins = try reader.value()
        hiddenSince = try reader.value(Int64.self, tag: .historyHiddenSince)
        summaryTiers = try reader.value([Int: Intervals].self, tag: .summaryTiers) ?? [:]
    }
}
