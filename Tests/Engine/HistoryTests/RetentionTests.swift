// The retention period under clocks that are wrong at a start, or become wrong later.

import Bytes
import DataFiles
import DatagramBuilding
import Glibc
import Logging
import SFlow
import Testing
import Wire

@testable import History
@testable import HistoryStorage

/// A server that retains 1,000 seconds and receives a datagram every ten. Times are in seconds.
private final class Server {
    /// How far its clock is ahead.
    var clockError: Int64 = 0
    private let path = "/dev/shm/weir-retention-\(UInt64.random(in: 0 ... .max))"
    private var process: (history: RecordedHistory, writer: SegmentWriter)?
    private var retention = Retention(period: Server.period)
    private var elapsed: Int64 = 0

    private static let period = 1000 * second

    init() throws { try restart() }

    deinit { removeDirectory(path) }

    private var now: Int64 { start + (elapsed + clockError) * second }

    func restart(after downtime: Int64 = 0) throws {
        process?.writer.flush(isLast: true)
        process = nil
        elapsed += downtime
        let history = RecordedHistory()
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let writer = try SegmentWriter(
            path: path, bytesMax: 1 << 30, writesPayload: false, store: history.store, logger: logger)
        history.store.beginOwnershipOfAllShards()
        process = (history, writer)
        retention = Retention(period: Server.period)
        try maintain()
    }

    func run(for seconds: Int64, isRecording: Bool = true) throws {
        let history = try #require(process).history
        for _ in 0..<seconds / 10 {
            elapsed += 10
            if isRecording {
                let number = UInt32(elapsed)
                let sample = Framed.packet(number, DataSource(classNumber: 0, index: 1), from: 1, to: 2)
                history.recorder.clock.note(announced: now)
                history.ingest(Datagram(sequence: number, uptime: 1000 * number, [sample]).bytes, at: now)
            }
            try maintain()
        }
    }

    private func maintain() throws {
        let (history, writer) = try #require(process)
        let expiry = retention.apply(to: history.store, now: now, monotonic: elapsed * second)
        if retention.isDeletionDue(at: now) { writer.flush(expiry: expiry) }
    }

    /// The number of datagrams of the first 500 seconds that a query returns.
    func visibleCount() async throws -> Double {
        var query = HistoryFlowsQuery(value: "frames")
        query.interval = start..<start + 501 * second
        let result = try await #require(process).history.flows(query)
        return (result.flows.first?.total ?? 0) / 1000
    }

    /// Whether the disk has datagrams of the first 500 seconds.
    var hasEarlySegments: Bool {
        guard let process, let disk = HistorySnapshot(process.history.store).disk else { return false }
        let extents = DatagramForm.compact.layers.flatMap(disk.extents)
        return extents.contains { $0.interval.lowerBound <= start + 500 * second }
    }

    /// As a coordinator receives it.
    func hiddenSince() throws -> Int64? {
        let store = try #require(process).history.store
        let message = HistoryStatus(HistorySnapshot(store), of: store).encoded(.tagged)
        return try HistoryStatus(wireBytes: message, .tagged).hiddenSince
    }

    func addRenamedSegment() throws {
        let name = "0.segment.damaged-1"
        try DataDirectory(path: path, shared: true).replace(name, with: [1])
        var times = utimbuf(actime: 0, modtime: Int(now / second))
        try #require(utime("\(path)/\(name)", &times) == 0)
    }

    var hasRenamedSegment: Bool { fileNames(in: path).contains("0.segment.damaged-1") }
}

@Suite struct RetentionTests {
    /// The timeline takes an error of less than a day for a downtime, and a larger one for a step.
    private static let errors: [Int64] = [7200, 365 * 86_400, -7200, -365 * 86_400]

    @Test(arguments: errors, [false, true])
    func dataSurvivesStartsWithAWrongClock(error: Int64, isCorrectedByRestart: Bool) async throws {
        let server = try Server()
        try server.run(for: 500)
        try server.addRenamedSegment()
        server.clockError = error
        for _ in 0..<4 {
            try server.restart()
            try server.run(for: 100)
        }
        server.clockError = 0
        if isCorrectedByRestart { try server.restart() }
        try server.run(for: 50)
        #expect(try await server.visibleCount() == 50)
        #expect(server.hasRenamedSegment)
        try server.run(for: 300)
        #expect(try await server.visibleCount() == 26)
        try server.run(for: 450)
        #expect(!server.hasEarlySegments)
    }

    @Test(arguments: errors) func dataSurvivesALongStep(error: Int64) async throws {
        let server = try Server()
        try server.run(for: 100)
        server.clockError = error
        try server.run(for: 800)
        server.clockError = 0
        try server.run(for: 90)
        #expect(try await server.visibleCount() == 10)
    }

    @Test(arguments: [false, true]) func dataIsHiddenAfterADowntimeAndDeletedLater(isRecording: Bool) async throws {
        let server = try Server()
        try server.run(for: 500)
        try server.addRenamedSegment()
        try server.restart(after: 5000)
        #expect(try await server.visibleCount() == 0)
        #expect(server.hasEarlySegments)
        try server.run(for: 1100, isRecording: isRecording)
        #expect(!server.hasEarlySegments)
        #expect(!server.hasRenamedSegment)
    }

    /// Workloads are retained from that time on.
    @Test(arguments: errors.filter { $0 > 0 }) func hiddenTimesAreReportedUntilTheyAreDeleted(error: Int64) throws {
        let server = try Server()
        try server.run(for: 500)
        server.clockError = error
        try server.run(for: 100)
        #expect(try server.hiddenSince() ?? .max <= start + 10 * second)
        try server.run(for: 1100)
        #expect(try server.hiddenSince() ?? .max >= start + 500 * second)
    }

    @Test func shortRunsAddUp() throws {
        let server = try Server()
        try server.run(for: 500)
        for _ in 0..<4 {
            try server.restart(after: 5000)
            try server.run(for: 300)
        }
        #expect(!server.hasEarlySegments)
    }
}
