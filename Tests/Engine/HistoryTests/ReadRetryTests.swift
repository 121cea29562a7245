// Usage and rollups wait for polls that are unreadable for a while.

import Billing
import Bytes
import DataFiles
import DatagramBuilding
import Glibc
import Logging
import QueryScope
import SFlow
import Synchronization
import Testing

@testable import History
@testable import HistoryStorage

/// One port with 1 MB/s. Its polls up to the end of an hour are only on disk.
private final class RestartedHistory {
    let path = "/tmp/weir-history-\(UInt64.random(in: 0 ... .max))"
    private(set) var history = RecordedHistory()
    private var time: UInt32 = 0

    /// Seconds from `start` to the end of an hour.
    static let hourEnd: UInt32 = 2_800

    init() throws {
        let writer = try open()
        record(until: Self.hourEnd + 60, maintenance: nil)
        writer.flush()
    }

    deinit { removeDirectory(path) }

    func open() throws -> SegmentWriter {
        history = RecordedHistory()
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let writer = try SegmentWriter(
            path: path, bytesMax: 1 << 30, writesPayload: false, store: history.store, logger: logger)
        history.store.beginOwnership([0], .original)
        return writer
    }

    func record(until end: UInt32, maintenance: HistoryMaintenance?) {
        while time < end {
            time += 20
            let record = Framed.interface(1, status: 3, inOctets: 1_000_000 * UInt64(time))
            let sample = Framed.counters(time / 20, DataSource(classNumber: 0, index: 1), [record])
            history.ingest(
                Datagram(sequence: time / 20, uptime: 1000 * time, [sample]).bytes, at: start + Int64(time) * second)
            maintenance?.run()
        }
        history.store.compact { _ in true }
    }

    func renameFiles(from old: String, to new: String) {
        for name in fileNames(in: path) where name.hasSuffix(old) {
            rename("\(path)/\(name)", "\(path)/\(name.dropLast(old.count))\(new)")
        }
    }

    /// Whether the hour has its usage, and whether it has its rollups.
    var progress: [Bool] {
        let metadata = history.store.state.withLock { $0.metadata }
        return [metadata.usageUntil, metadata.rolledUntil[1]].map { $0 >= start + Int64(Self.hourEnd) * second }
    }
}

@Suite struct ReadRetryTests {
    @Test(arguments: [true, false]) func unreadablePollsAreReadAgain(isRestored: Bool) async throws {
        let disk = try RestartedHistory()
        let writer = try disk.open()
        defer { withExtendedLifetime(writer) {} }
        let maintenance = HistoryMaintenance(disk.history.store)
        disk.renameFiles(from: ".segment", to: ".away")
        disk.record(until: RestartedHistory.hourEnd + 600, maintenance: maintenance)
        #expect(disk.progress == [false, false])
        if isRestored { disk.renameFiles(from: ".away", to: ".segment") }
        disk.record(until: RestartedHistory.hourEnd + 2_700, maintenance: maintenance)
        #expect(disk.progress == [true, true], "lasting damage must not stop them")
        guard isRestored else { return }

        let coordinator = RecordedHistory.coordinator([disk.history], now: disk.history.store.newest)
        let interval = start + 100 * second..<start + Int64(RestartedHistory.hourEnd) * second
        let usage = try await coordinator.usage(UsageQuery(agents: .all, interval: interval))
        #expect(usage.rows.map(\.total.input.bytes) == [2_700e6])
    }
}
