// The history directory: what a restart finds in it, and what damage costs.

import Bytes
import DataFiles
import DatagramBuilding
import Glibc
import Logging
import SFlow
import Testing

@testable import History
@testable import HistoryStorage

/// A directory with two batches, each of 100 datagrams with one sample of 1 in 1,000. It is removed with the last
/// reference.
private final class Directory {
    let path = "/tmp/weir-history-\(UInt64.random(in: 0 ... .max))"

    init() throws {
        let (history, writer) = try open()
        for numbers in [1...100, 101...200] as [ClosedRange<UInt32>] {
            record(numbers, in: history)
            writer.flush()
        }
    }

    deinit { removeDirectory(path) }

    func open() throws -> (RecordedHistory, SegmentWriter) {
        let history = RecordedHistory()
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let writer = try SegmentWriter(
            path: path, bytesMax: 1 << 30, writesPayload: false, store: history.store, logger: logger)
        history.store.beginOwnership([0], .original)
        return (history, writer)
    }

    /// Datagram n arrives n seconds after the start.
    func record(_ numbers: ClosedRange<UInt32>, in history: RecordedHistory) {
        for number in numbers {
            let sample = Framed.packet(number, DataSource(classNumber: 0, index: 1), from: 1, to: 2)
            history.ingest(
                Datagram(sequence: number, uptime: 1000 * number, [sample]).bytes, at: start + Int64(number) * second)
        }
    }

    /// What a restarted process reports for the recorded time.
    func restarted(recording numbers: ClosedRange<UInt32>? = nil) async throws -> (
        datagrams: Double, gaps: [Range<Int64>]
    ) {
        let (history, _) = try open()
        if let numbers { record(numbers, in: history) }
        var query = HistoryFlowsQuery(value: "frames")
        query.interval = start + second..<start + Int64(numbers?.upperBound ?? 200) * second + 1
        let result = try await history.flows(query)
        return ((result.flows.first?.total ?? 0) / 1000, result.gaps.map(\.interval))
    }

    func change(_ name: String, _ change: (inout [UInt8]) -> Void) throws {
        let directory = try DataDirectory(path: path, shared: true)
        guard case .bytes(var bytes)? = try directory.read(name, sizeMax: 1 << 20) else { throw DamagedSegment() }
        change(&bytes)
        try directory.replace(name, with: bytes)
    }

    /// The segment with three quarters of the datagrams.
    func largestSegment() throws -> String {
        let index = try SegmentIndex(
            try #require(try VersionedFile("index", in: DataDirectory(path: path, shared: true))))
        return try #require(index.segments.joined().max { $0.extent.bytes < $1.extent.bytes }).name
    }
}

enum Damage: CaseIterable {
    case header, frame, truncated, empty

    func apply(to bytes: inout [UInt8]) {
        switch self {
        case .header: bytes[20] ^= 1
        case .frame: bytes[bytes.count - 10] ^= 1
        case .truncated: bytes.removeLast(bytes.count / 4)
        case .empty: bytes = []
        }
    }
}

@Suite struct HistoryDirectory {
    @Test func aRestartLosesNothingAndItsDowntimeIsAGap() async throws {
        let result = try await Directory().restarted(recording: 301...310)
        #expect(result.datagrams == 210 && result.gaps == [start + 200 * second + 1..<start + 301 * second])
    }

    @Test func aMomentBeforeADowntimeIsNoPoint() async throws {
        let directory = try Directory()
        let (history, _) = try directory.open()
        directory.record(211...212, in: history)
        var query = HistoryFlowsQuery(value: "frames")
        (query.interval, query.step) = (start + 199 * second..<start + 202 * second, second)
        #expect(try await history.flows(query).flows.map(\.points) == [[1000, nil, nil]])
        withExtendedLifetime(directory) {}
    }

    @Test func timesOnDiskAreNotRecordedAgain() async throws {
        let result = try await Directory().restarted(recording: 150...210)
        #expect(result.datagrams == 210 && result.gaps == [])
    }

    @Test(arguments: Damage.allCases) func aDamagedIndexIsReplacedByItsBackup(damage: Damage) async throws {
        let directory = try Directory()
        try directory.change("index", damage.apply)
        let result = try await directory.restarted()
        #expect(result.datagrams == 200 && result.gaps == [])
    }

    @Test(arguments: Damage.allCases) func aDamagedSegmentIsAGap(damage: Damage) async throws {
        let directory = try Directory()
        try directory.change(directory.largestSegment(), damage.apply)
        let result = try await directory.restarted()
        #expect(result.datagrams > 0 && result.datagrams < 200 && !result.gaps.isEmpty)
    }

    @Test func whatACrashLeftAfterTheLastBatchIsIgnored() async throws {
        let directory = try Directory()
        try directory.change(directory.largestSegment()) { $0 += $0.prefix(100) }
        let result = try await directory.restarted()
        #expect(result.datagrams == 200 && result.gaps == [])
    }

    @Test func aLaterFormatIsRefusedAndLeftAlone() throws {
        let directory = try Directory()
        let names = Set(fileNames(in: directory.path))
        try directory.change("index") { bytes in
            bytes = [VersionedFile.version + 1] + bytes.dropFirst().dropLast(4)
            bytes.append(bigEndian: checksum(bytes))
        }
        #expect(#expect(throws: StoreError.self) { try directory.open() }?.reason == .unusable)
        #expect(Set(fileNames(in: directory.path)) == names)
    }
}
