// Captures whose clock was set while they were recorded: the time of the shards continues, and the change is logged.

import Bytes
import Capture
import Clocks
import DatagramBuilding
import Foundation
import Ingest
import Logging
import Synchronization
import Testing

@Suite(.timeLimit(.minutes(15))) struct CaptureClockTests {
    private static let start: Int64 = 1_700_000_000

    /// A datagram of one agent: the time of the capturing machine's clock, and the agent's uptime. Unit: seconds.
    private typealias Moment = (stamp: Int64, uptime: UInt32)

    /// The result of a replay: arrival times in seconds since the start, the final time, and the log.
    private struct Outcome {
        var arrivals: [Int64]
        var clock: Int64
        var lastFrame: Int64
        var log: [String]
    }

    /// Stores the texts of messages.
    private struct Log: LogHandler {
        final class Lines: Sendable { let texts = Mutex<[String]>([]) }
        let lines: Lines
        var metadata: Logger.Metadata = [:]
        var logLevel = Logger.Level.trace
        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) { lines.texts.withLock { $0.append("\(event.message)") } }
    }

    /// A datagram in each second of a minute, with the given error of the capturing clock. The uptime is correct, or 0
    /// unless `isTold`.
    private static func minute(isTold: Bool = true, off error: (Int64) -> Int64) -> [Moment] {
        seconds.map { second in
            let uptime: UInt32 = isTold ? 1_000 + UInt32(second) : 0
            return (stamp: second + error(second), uptime: uptime)
        }
    }

    private static let seconds = [Int64](0..<60)
    /// Times with a pause of an hour, in which nothing was captured.
    private static let paused = [Int64](0..<30) + [Int64](3_630..<3_660)

    private func replay(_ moments: [Moment], pace: ReplaySource.Pace = .fast, agents: Int = 1) async throws -> Outcome {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent("clock-\(UUID().uuidString).pcap").path
        defer { try? FileManager.default.removeItem(atPath: path) }
        var writer = try CaptureWriter(path: path)
        let ends = UDPEndpoints(
            source: IPAddress(v4: 0x0A00_0001), sourcePort: 6343, destination: IPAddress(v4: 0x0A00_0002),
            destinationPort: 6343)
        for (number, moment) in moments.enumerated() {
            let agent = IPAddress(v4: 0xC000_0200 + UInt32(number % agents))
            let bytes = Datagram(agent: agent, sequence: UInt32(number / agents + 1), uptime: moment.uptime * 1_000)
                .bytes
            try writer.write(
                arrivalNanoseconds: (CaptureClockTests.start + moment.stamp) * 1_000_000_000, ends,
                payload: bytes.span.bytes)
        }
        try writer.finish()
        let (sink, lines) = (CollectingSink(), Log.Lines())
        let clock = StateClock(pace == .fast ? .capture : .machine)
        let report = Mutex<ReplaySource.Report?>(nil)
        let source = try ReplaySource(
            .init(path: path, pace: pace, end: .hold), clock: clock, counters: IngestCounters(),
            logger: Logger(label: "test") { _ in Log(lines: lines) }
        ) { ended in report.withLock { $0 = ended } }
        source.start(into: sink)
        try await waitUntil("the file is through") { report.withLock { $0 != nil } }
        source.stop()
        let seconds = { (time: Int64) in time / 1_000_000_000 - CaptureClockTests.start }
        return Outcome(
            arrivals: sink.received.map { seconds($0.arrival) }, clock: seconds(clock.now),
            lastFrame: seconds(report.withLock { $0?.lastFrame ?? 0 }), log: lines.texts.withLock { $0 })
    }

    @Test func theClockStepsBack() async throws {
        let outcome = try await replay(CaptureClockTests.minute { $0 < 30 ? 0 : -3_600 })
        #expect(outcome.arrivals == CaptureClockTests.seconds && outcome.clock == 59)
        #expect(outcome.lastFrame == 59 - 3_600)
        #expect(outcome.log == ["Capture clock stepped backward; continuing from the previous packet's time"])
    }

    /// Without the agents' uptime, only the interval at the step is lost.
    @Test func theClockStepsBackAndUptimeSaysNothing() async throws {
        let outcome = try await replay(CaptureClockTests.minute(isTold: false) { $0 < 30 ? 0 : -3_600 })
        #expect(outcome.arrivals == [Int64](0..<30) + [Int64](29..<59))
        #expect(outcome.log.count == 1)
    }

    /// The uptime shows that the agents were not silent for an hour.
    @Test func theClockStepsForward() async throws {
        let outcome = try await replay(CaptureClockTests.minute { $0 < 30 ? 0 : 3_600 })
        #expect(outcome.arrivals == CaptureClockTests.seconds)
        #expect(outcome.log.count == 1 && outcome.log[0].hasPrefix("Capture clock stepped forward"))
    }

    /// The pause is recognised whether the agent's uptime continues, is always 0, or counts in another unit.
    @Test(arguments: [1, 0, 10] as [UInt32]) func aPauseIsAPause(unit: UInt32) async throws {
        let moments = CaptureClockTests.paused.enumerated().map { place, second -> Moment in
            (stamp: second, uptime: unit == 10 ? UInt32(place) * 10 : UInt32(second) * unit)
        }
        let outcome = try await replay(moments)
        #expect(outcome.arrivals == CaptureClockTests.paused && outcome.log == [])
    }

    @Test(arguments: [-3_600, 3_600, -1_700_000_000, 2_000_000_000] as [Int64], [10, 30, 59] as [Int64])
    func aSingleWildStamp(by error: Int64, at place: Int64) async throws {
        let outcome = try await replay(CaptureClockTests.minute { $0 == place ? error : 0 })
        #expect(outcome.arrivals == CaptureClockTests.seconds && outcome.clock == 59)
        #expect(outcome.log.count == 1)
    }

    @Test(arguments: [1, 3, 7], [true, false])
    func datagramsOutOfOrderAreNotSteps(agents: Int, hasUptime: Bool) async throws {
        let stamps = [Int64](0..<520).map { $0 > 20 && $0 % 3 == 1 ? $0 - 3 - $0 % 8 : $0 }
        let outcome = try await replay(stamps.map { ($0, hasUptime ? 1_000 + UInt32($0) : 0) }, agents: agents)
        #expect(outcome.arrivals == stamps && outcome.clock == 519 && outcome.log == [])
    }

    /// The uptimes are in order here, so the first such stamp looks like a step.
    @Test(arguments: [3, 50] as [Int64]) func laggingStampsDoNotAddUp(period: Int64) async throws {
        let moments = [Int64](0..<520).map { second -> Moment in
            let lag = second > 20 && second % period == 1 ? 3 + second % 8 : 0
            return (second - lag, 1_000 + UInt32(second))
        }
        #expect(try await replay(moments).clock == 519)
    }

    @Test func theUptimeRevealsASmallStep() async throws {
        let outcome = try await replay(CaptureClockTests.minute { $0 < 30 ? 0 : -5 })
        #expect(outcome.arrivals == CaptureClockTests.seconds && outcome.log.count == 1)
    }

    @Test func aDatagramWithoutUptimeDoesNotHideAStep() async throws {
        var moments = CaptureClockTests.minute { $0 < 30 ? 0 : -10 }
        moments[30].uptime = 0
        let outcome = try await replay(moments, agents: 2)
        #expect(outcome.arrivals[31...] == CaptureClockTests.seconds[31...] && outcome.log.count == 1)
    }

    /// Two machines capture, and one clock is an hour behind: time follows the clock that was seen first.
    @Test func twoClocksInOneCapture() async throws {
        let outcome = try await replay(CaptureClockTests.minute(isTold: false) { $0 % 2 == 0 ? 0 : -3_600 }, agents: 2)
        let errors = zip(outcome.arrivals, CaptureClockTests.seconds).map { abs($0 - $1) }
        #expect(errors.count == 60 && errors.allSatisfy { $0 <= 1 }, "\(outcome.arrivals)")
        #expect(outcome.clock >= 58)
    }

    /// After a step back, the replay neither waits for the old time nor sends all further datagrams at once.
    @Test func recordedPace() async throws {
        let before = ContinuousClock.now
        let outcome = try await replay([(0, 5), (1, 6), (-3_599, 7), (-3_598, 8)], pace: .recorded)
        #expect(outcome.arrivals.count == 4 && ContinuousClock.now - before >= .seconds(2))
        #expect(outcome.log.count == 1)
    }
}
