// Usage is evicted last, and its shortage is reported early.

import Bytes
import DatagramBuilding
import SFlow
import SeededRandom
import Synchronization
import Testing

@testable import History
@testable import HistoryStorage

@Suite final class UsageEvictionTests {
    private let path = "/dev/shm/weir-usage-\(UInt64.random(in: 0 ... .max))"
    private let history = RecordedHistory(bytesMax: 1 << 20)
    private var random = SeededGenerator(seed: 1)
    private var sequence: UInt32 = 0

    deinit { removeDirectory(path) }

    /// Records more samples than the memory holds.
    private func fillMemory() {
        for _ in 0..<3_000 {
            sequence += 1
            let source = DataSource(classNumber: 0, index: 1)
            let samples = (0..<8).map { _ in
                Framed.packet(sequence, source, from: .random(in: 0 ... .max, using: &random), to: 1)
            }
            let datagram = Datagram(sequence: sequence, uptime: 1000 * sequence, samples)
            history.ingest(datagram.bytes, at: start + Int64(sequence) * second)
            if sequence.isMultiple(of: 100) { history.store.compact() }
        }
    }

    private func storeUsage(ofAgent agent: UInt32) {
        let rows = [PortHour(ifIndex: 1, steadyInput: 1e6, steadyOutput: 1e6)]
        history.recorder.append(usageRows: rows, of: IPAddress(v4: agent), until: start)
    }

    /// Random rates, which do not compress: about 2 % of the memory for each hour.
    private func storeUsage(hours: Range<Int64>) {
        for hour in hours {
            let rows: [PortHour] = (0..<2_000).map { ifIndex in
                PortHour(
                    ifIndex: ifIndex, steadyInput: .random(in: 0...1e9, using: &random),
                    steadyOutput: .random(in: 0...1e9, using: &random))
            }
            history.recorder.append(
                usageRows: rows, of: IPAddress(v4: 1), until: start - (100 - hour) * PortHour.length)
            history.store.compact()
        }
    }

    /// The size of each layer after 256 segments of each have been shrunk to 256 in all.
    private func shrunk(usageSegments: Int, _ protection: UsageProtection) -> [Int] {
        let segment: Int = 1000
        var bytes = [Int](repeating: 256 * segment, count: Layer.count)
        bytes[Layer.usage] = usageSegments * segment
        bytes[Layer.counterGaps] = segment
        let room = Int(Double(256 * segment) * UsageProtection.directoryShare)
        while bytes.reduce(0, +) > 256 * segment,
            let layer = protection.layerToShrink(bytes: bytes, protectedBytesMax: room, oldest: { _ in (segment, 10) })
        {
            bytes[layer] -= segment
        }
        return bytes.map { $0 / segment }
    }

    @Test func recentUsageIsEvictedLast() {
        let segments: [Int] = shrunk(usageSegments: 190, UsageProtection(since: 9))
        #expect(segments[Layer.usage] == 190 && segments[Layer.counterGaps] == 1 && segments[Layer.checkpoints] > 0)
    }

    @Test func olderUsageHasItsUsualShare() {
        #expect(shrunk(usageSegments: 190, UsageProtection(since: 10))[Layer.usage] < 256 / 4)
    }

    @Test func usageLeavesRoomForSamplesAndCounters() {
        let segments: [Int] = shrunk(usageSegments: 256, UsageProtection())
        #expect((190...205).contains(segments[Layer.usage]))
        #expect(segments[Layer.samples].reduce(0, +) >= 5 && segments[Layer.ports].reduce(0, +) >= 5)
    }

    @Test func samplesDoNotDisplaceUsageInMemory() {
        var hours: Int64 = 0
        while history.store.state.withLock({ $0.layers[Layer.usage].sealedBytes }) < history.store.bytesMax / 3 {
            storeUsage(hours: hours..<hours + 1)
            hours += 1
        }
        #expect(history.store.usageCapacity.health.error?.contains("store the history on disk") == true)
        fillMemory()
        let layers: [LayerContents] = history.store.state.withLock { $0.layers }
        #expect(layers[Layer.usage].horizon == 0 && layers[0..<Layer.ports.lowerBound].contains { $0.horizon > 0 })
    }

    @Test func aDowntimeEndsNoProtection() {
        let year: Int64 = 365 * 24 * PortHour.length
        history.store.state.withLock { $0.recordedBeforeRestart = Intervals(start - 3 * year..<start - 2 * year) }
        history.ingest(Datagram(sequence: 1, uptime: 1000, []).bytes, at: start)
        history.store.protectUsage(for: UsageProtection.period)
        #expect(history.store.state.withLock { $0.usageProtection.since } == 0)
        history.store.protectUsage(for: year / 2)
        #expect(abs(history.store.state.withLock { $0.usageProtection.since } - (start - 5 * year / 2)) < second)
    }

    /// For a directory of 10G.
    /// - Parameter megabytes: the usage of each day.
    private func shortage(_ megabytes: [Int], retentionDays: Int64 = 397) -> String? {
        let day: Int64 = 24 * PortHour.length
        let extents: [Extent] = megabytes.enumerated().map { number, size in
            let from: Int64 = start + Int64(number) * day
            return Extent(interval: from + PortHour.length..<from + day, bytes: size << 20, exemptLevels: 0)
        }
        return UsageCapacity(extents: extents, limit: .directory, bytesMax: 10 << 30, period: retentionDays * day)
            .health.error
    }

    @Test func aShortageIsReportedAtHalfOfTheRoom() {
        #expect(shortage([]) == nil && shortage(Array(repeating: 120, count: 30)) == nil)
        #expect(shortage(Array(repeating: 120, count: 31))?.hasSuffix("history.disk.max to at least 65G") == true)
    }

    @Test func usageThatFitsIsNoShortage() {
        #expect(shortage(Array(repeating: 18, count: 397)) == nil)
        #expect(shortage(Array(repeating: 120, count: 45), retentionDays: 45) == nil)
    }

    @Test func theForecastFollowsAGrowingNetwork() {
        #expect(shortage(Array(repeating: 8, count: 380) + Array(repeating: 80, count: 17)) != nil)
    }

    /// An hour's usage is stored in several runs, and all its entries have the same time.
    @Test func theRestOfAnHourIsNotEvictedBeforeItIsWritten() throws {
        let writer = try SegmentWriter(
            path: path, bytesMax: 64 << 20, writesPayload: true, store: history.store, logger: silentLogger)
        fillMemory()
        storeUsage(ofAgent: 1)
        writer.flush(isLast: true)
        storeUsage(ofAgent: 2)
        fillMemory()
        let usage = history.store.state.withLock { $0.layers[Layer.usage] }
        #expect(usage.horizon > 0, "the part on disk was evicted")
        #expect(usage.chunks.count == 1 && usage.lost.isEmpty)
    }
}
