// Replays a capture file: at the recorded speed, or as fast as the shards can process it, with the capture's own time.

internal import Bytes
package import Capture
package import Clocks
package import Datagrams
package import Logging
internal import SFlow
internal import Synchronization

package final class ReplaySource: DatagramSource, Sendable {
    package enum Pace: Sendable { case recorded, fast }
    package enum End: Sendable { case loop, hold, exit }

    package struct Configuration: Sendable {
        package var path: String
        package var pace: Pace
        package var end: End

        package init(path: String, pace: Pace, end: End) {
            self.path = path
            self.pace = pace
            self.end = end
        }
    }

    /// The result of one pass through the file.
    package struct Report: Sendable {
        package let path: String
        package let frames: FrameCounters
        /// Number of sFlow version 5 datagrams. The others in `frames` are passed on too, and the shards refuse them.
        package let sFlowDatagrams: Int
        /// Statistics of the file's contents; nil if it has sFlow.
        package let census: PacketCensus?
        /// The state's clock after the last frame. Unit: nanoseconds since the Unix epoch.
        package let time: Int64
        /// Time stamp of the last frame. Differs from `time` if the capturing machine's clock was set.
        package let lastFrame: Int64
        package let end: End
        /// The error that ended the pass early; nil if there was none.
        package let error: CaptureError?
    }

    private let configuration: Configuration
    private let reader: Mutex<DatagramReader?>
    private let clock: StateClock
    private let counters: IngestCounters
    private let logger: Logger
    private let onStep: (@Sendable (Int64) -> Void)?
    private let onEnd: @Sendable (Report) -> Void
    private let stopSignal = StopSignal()
    private let finished = Semaphore()

    /// Opens the file. Both closures are called on the replay's thread.
    /// - Parameters:
    ///   - onStep: called whenever a fifth of a second of the capture has passed, with the time of the state, after all datagrams before and
    ///     none after it have been passed on. The replay goes on when it returns.
    ///   - onEnd: called when the replay has ended: not between the passes of a loop, and not when it is stopped before.
    package init(
        _ configuration: Configuration, clock: StateClock, counters: IngestCounters, logger: Logger,
        onStep: (@Sendable (Int64) -> Void)? = nil, onEnd: @escaping @Sendable (Report) -> Void
    ) throws(CaptureError) {
        self.configuration = configuration
        self.clock = clock
        self.counters = counters
        self.logger = logger
        self.onStep = onStep
        self.onEnd = onEnd
        reader = Mutex(try DatagramReader(path: configuration.path))
    }

    package func start(into sink: any DatagramSink) {
        startThread(named: "weir-replay") { [self] in
            if let reader = reader.withLock({ $0.take() }) {
                var run = ReplayRun(
                    configuration: configuration, clock: clock, stopSignal: stopSignal, logger: logger, sink: sink, counters: counters,
                    onStep: onStep)
                let report = run.run(reader)
                if !stopSignal.isStopping { onEnd(report) }
            }
            finished.signal()
        }
    }

    package func stop() {
        stopSignal.request()
        finished.wait()
    }
}

/// The work of the replay's thread.
private struct ReplayRun {
    let configuration: ReplaySource.Configuration
    let clock: StateClock
    let stopSignal: StopSignal
    let logger: Logger
    let counters: IngestCounters
    let onStep: (@Sendable (Int64) -> Void)?
    var filler: BatchFiller
    private var timeline = CaptureTimeline()
    private var sFlowDatagrams = 0
    /// Number of detected changes of the capturing machine's clock.
    private var stepCount = 0

    /// Pauses longer than this are logged.
    private static let silenceNanoseconds: Int64 = 60_000_000_000

    init(
        configuration: ReplaySource.Configuration, clock: StateClock, stopSignal: StopSignal, logger: Logger,
        sink: any DatagramSink, counters: IngestCounters, onStep: (@Sendable (Int64) -> Void)?
    ) {
        self.configuration = configuration
        self.clock = clock
        self.stopSignal = stopSignal
        self.logger = logger
        self.counters = counters
        self.onStep = onStep
        filler = BatchFiller(sink: sink, counters: counters)
    }

    mutating func run(_ reader: consuming DatagramReader) -> ReplaySource.Report {
        var error: CaptureError?
        repeat {
            let (before, framesBefore) = (sFlowDatagrams, reader.counters.frames)
            error = playRound(&reader)
            counters.noteFrames(reader.counters.frames - framesBefore)
            // Without sFlow a second pass is useless.
            guard error == nil, configuration.end == .loop, !stopSignal.isStopping, sFlowDatagrams > before else { break }
            do { try reader.rewind() } catch let failure { error = failure }
        } while error == nil
        if stepCount > 1 {
            logger.notice(
                "Capture clock stepped more than once", metadata: ["file": "\(configuration.path)", "steps": "\(stepCount)"])
        }
        let lastFrame = configuration.pace == .fast ? reader.lastFrameArrivalNanoseconds : nil
        return ReplaySource.Report(
            path: configuration.path, frames: reader.counters, sFlowDatagrams: sFlowDatagrams, census: reader.census,
            time: clock.now, lastFrame: lastFrame ?? clock.now, end: configuration.end, error: error)
    }

    /// Replays the file once; returns the error that ended it early, if any.
    private mutating func playRound(_ reader: inout DatagramReader) -> CaptureError? {
        var schedule: ReplaySchedule?
        timeline.beginRound()
        defer { filler.flush() }
        do {
            while !stopSignal.isStopping, let datagram = try reader.next() {
                let header = reader.withPayload(of: datagram) { try? DatagramHeader($0, udpSource: datagram.source) }
                let time = arrivalTime(datagram.arrivalNanoseconds, header, frame: reader.counters.frames)
                if header != nil {
                    if sFlowDatagrams == 0 { reader.endCensus() }
                    sFlowDatagrams += 1
                    // Wait for the times of sFlow frames only.
                    var begun = schedule ?? ReplaySchedule(from: time, isFast: configuration.pace == .fast)
                    goOn(to: time, &begun)
                    schedule = begun
                }
                if configuration.pace == .fast { clock.advance(to: time) }
                let arrival = schedule?.moment(of: time) ?? (configuration.pace == .fast ? time : SteadyClock.now)
                reader.withPayload(of: datagram) { bytes in
                    filler.add(bytes, udpSource: datagram.source, arrival: arrival)
                }
            }
            endRound(reader, schedule)
            return nil
        } catch {
            return error
        }
    }

    /// Waits until a time has come, and takes the steps before it.
    private mutating func goOn(to time: Int64, _ schedule: inout ReplaySchedule) {
        if schedule.left(until: time) > ReplayRun.silenceNanoseconds {
            logger.notice(
                "Waiting through a long gap in the capture",
                metadata: ["file": "\(configuration.path)", "seconds": "\(schedule.left(until: time) / 1_000_000_000)"])
        }
        while let onStep, !stopSignal.isStopping, let step = schedule.nextStep(until: time) {
            wait(schedule, until: step)
            filler.flush()
            let moment = schedule.moment(of: step)
            if configuration.pace == .fast { clock.advance(to: moment) }
            onStep(moment)
        }
        wait(schedule, until: time)
        schedule.arrive(at: time)
    }

    private mutating func endRound(_ reader: borrowing DatagramReader, _ schedule: ReplaySchedule?) {
        switch configuration.pace {
        case .fast:
            guard let last = reader.lastFrameArrivalNanoseconds else { return }
            clock.advance(to: arrivalTime(last, nil, frame: reader.counters.frames))
        case .recorded:
            guard configuration.end == .loop, var schedule, let latest = timeline.latest else { return }
            goOn(to: latest.saturatingAdding(CaptureTimeline.gapNanoseconds), &schedule)
        }
    }

    /// - Parameter frame: number of the frame in the file, for messages.
    private mutating func arrivalTime(_ stamp: Int64, _ header: DatagramHeader?, frame: Int) -> Int64 {
        let (time, step) = timeline.place(stamp, header)
        guard let step else { return time }
        stepCount += 1
        guard stepCount == 1 else { return time }
        logger.notice(
            step.nanoseconds < 0
                ? "Capture clock stepped backward; continuing from the previous packet's time"
                : "Capture clock stepped forward while agent uptimes did not; continuing from the previous packet's time",
            metadata: [
                "file": "\(configuration.path)", "packet": "\(frame)", "seconds": "\(step.nanoseconds.magnitude / 1_000_000_000)",
            ])
        return time
    }

    private mutating func wait(_ schedule: ReplaySchedule, until time: Int64) {
        guard schedule.left(until: time) > 0 else { return }
        // Pass on earlier datagrams before waiting.
        filler.flush()
        while !stopSignal.isStopping, schedule.waitAWhile(until: time) {}
    }
}
