// Opens the source of datagrams that the settings select: a socket, a capture, or the simulated fabric. Both the single process
// and the ingest node use it.

internal import Bytes
internal import Capture
internal import Clocks
internal import DatagramForwarding
internal import Ingest
internal import Logging
internal import Membership
internal import Resolver
internal import Settings
internal import Supervision

struct DatagramSources {
    private let settings: Settings
    private let logger: Logger
    /// nil without `--demo`.
    private let demo: DemoScenario?

    init(_ settings: Settings, demo: DemoScenario?, logger: Logger) {
        self.demo = demo
        self.settings = settings
        self.logger = logger
    }

    /// - Parameters:
    ///   - onStep: called as a capture goes on (`ReplaySource`).
    ///   - onReplayed: called at the end of a capture.
    /// - Returns: the source, and the port that it listens on or `none`.
    func open(
        clock: StateClock, counters: IngestCounters, collectors: DatagramForwarder, onStep: (@Sendable (Int64) -> Void)? = nil,
        onReplayed: @escaping @Sendable (ReplaySource.Report) -> Void
    ) throws -> (any DatagramSource, String) {
        if let path = settings.replay {
            let replay = try ReplaySource(
                replayConfiguration(path), clock: clock, counters: counters, logger: logger, onStep: onStep,
                onEnd: onReplayed)
            return (replay, "none")
        }
        if let demo {
            let start = SteadyClock.now - Int64(demo.recentSeconds) * 1_000_000_000
            return (DemoSource(try demo.networks(start: start), start: start, counters: counters), "none")
        }
        var configuration = try receiverConfiguration()
        configuration.forwarder = collectors
        let receiver = try UDPReceiver(configuration, counters: counters)
        if receiver.receiveBufferBytes < settings.sflowRcvbuf {
            logger.warning(
                "The UDP receive buffer is smaller than requested; raise net.core.rmem_max",
                metadata: ["granted": "\(receiver.receiveBufferBytes)", "requested": "\(settings.sflowRcvbuf)"])
        }
        if !counters.snapshot.countsKernelDrops {
            logger.warning("The kernel lacks SO_RXQ_OVFL, so datagrams that it drops are not counted; check them with weir doctor")
        }
        counters.listener = SFlowListener(addresses: localAddresses(boundTo: configuration.address), port: receiver.port)
        logger.notice("Listening, sFlow port \(receiver.port)")
        return (receiver, "\(receiver.port)")
    }

    /// Whether the datagrams come from the network.
    var isLive: Bool { settings.replay == nil && demo == nil }

    func receiverConfiguration() throws -> UDPReceiver.Configuration {
        var configuration = UDPReceiver.Configuration(
            address: try settings.sflowAddress.map(listeningAddress), port: settings.sflowPort)
        configuration.sockets = settings.sflowSockets
        configuration.sharesPort = settings.sflowPortShared
        configuration.receiveBufferBytes = settings.sflowRcvbuf
        configuration.queueBytesMax = memoryMax(settings) / 16
        return configuration
    }

    /// Advances the time of the shards while no datagrams arrive, because logged flows end by time. A fast replay needs no job for that.
    func idleTimeJobs(of source: any DatagramSource, advance: @escaping @Sendable (Int64) async -> Void) -> [Job] {
        guard settings.replay == nil || settings.replayPace == .recorded else { return [] }
        let receiver = source as? UDPReceiver
        let job = Job("flow-timeouts", every: .seconds(1)) { clock in
            // The time must not pass datagrams that still wait in the socket.
            let now = clock.now()
            await advance(now - min(max(arrivalDelayNanoseconds, receiver?.backlog ?? 0), backlogMaxNanoseconds))
        }
        return [job]
    }

    private func listeningAddress(_ host: String) throws -> IPAddress {
        guard let address = try? ResolvedAddress.preferringIPv4(host).address else {
            throw CommandError("cannot resolve host \(host): specify a local address with --sflow-address")
        }
        return address
    }

    private func replayConfiguration(_ path: String) -> ReplaySource.Configuration {
        let pace: ReplaySource.Pace =
            switch settings.replayPace {
            case .recorded: .recorded
            case .fast: .fast
            }
        let end: ReplaySource.End =
            switch settings.replayEnd {
            case .loop: .loop
            case .hold: .hold
            case .exit: .exit
            }
        return ReplaySource.Configuration(path: path, pace: pace, end: end)
    }
}

extension EndOfService {
    /// Reports the end of a capture, with any error, and ends the service if the settings say so.
    func replayed(_ report: ReplaySource.Report) {
        let refused = report.frames.frames - report.sFlowDatagrams - report.frames.fragmentsHeld
        say(
            "replayed file=\(report.path) packets=\(report.frames.frames) datagrams=\(report.sFlowDatagrams)"
                + " refused=\(refused) fragments=\(report.frames.fragmentsHeld) at=\(report.lastFrame / 1_000_000)\n")
        var error: (any Error)? = report.error
        if error == nil, let census = report.census { error = NoSFlow(path: report.path, census: census) }
        if report.end == .exit {
            end(EndReason(description: "end of capture", error: error))
        } else if let error {
            complain("\(error)")
        }
    }
}

/// The error for a capture that was read to its end and contains no sFlow.
private struct NoSFlow: Error, CustomStringConvertible {
    let path: String
    let census: PacketCensus

    var description: String {
        guard census.frames > 0 else { return "\(path): contains no packets" }
        return "\(path): no sFlow version 5 among \(census.frames) packets: \(census)"
    }
}

/// Upper limit of the time from a datagram's arrival until its executor has it. Unit: nanoseconds.
let arrivalDelayNanoseconds: Int64 = 2_000_000_000

/// Half of `Shard.latenessMax`, beyond which an earlier time means that the clock was set back. Unit: nanoseconds.
private let backlogMaxNanoseconds: Int64 = 300_000_000_000
