// What `--demo` simulates, and the last minutes, which the server processes before it is ready.

internal import ActiveDefinitions
internal import AlertService
internal import Bytes
internal import Datagrams
internal import Definitions
internal import GPUMonitoring
internal import Ingest
internal import Logging
internal import Monitors
internal import ProtectionService
internal import Settings
internal import Simulator
internal import Supervision
internal import Worker

struct DemoScenario: Sendable {
    let settings: Settings
    /// The length of the recent past.
    let recentSeconds: Int
    /// Whether it has the Internet edge, workloads and weeks of history. None of these may reach a user's directories.
    let isComplete: Bool
    let fabric: FabricConfiguration

    /// nil without `--demo`.
    /// - Parameter hasHistory: whether this process records a history, for which the demo simulates a longer past.
    init?(_ settings: Settings, hasHistory: Bool = false) throws {
        guard settings.demo != .no else { return nil }
        self.settings = settings
        recentSeconds = hasHistory ? (settings.demo == .gpu ? 480 : 900) : 45
        isComplete = settings.demo == .yes && hasHistory && dataDirectory(settings) == nil && settings.historyDir == nil
        var fabric = FabricConfiguration()
        fabric.faults = SimulatedFault.demo
        // Five seconds after the start.
        fabric.attack = try simulatedAttack(settings, from: recentSeconds + 5)
        self.fabric = fabric
    }

    /// - Parameter start: the time of the first tick, `recentSeconds` ago. Unit: nanoseconds since the Unix epoch.
    func networks(start: Int64) throws -> [any SimulatedNetwork] {
        if settings.demo == .gpu {
            return [try GPUSimulator(.demo(pastSeconds: recentSeconds), epochNanoseconds: start)]
        }
        let fabric = try FabricSimulator(fabric)
        return isComplete ? [fabric, edge(epoch: start, recentStart: start)] : [fabric]
    }

    func edge(epoch: Int64, recentStart: Int64) -> DemandSimulator {
        InternetEdge.simulator(epoch: epoch, present: recentStart + Int64(recentSeconds) * 1_000_000_000)
    }

    /// Whether the faults of the recent past may become incidents: not if those would be sent to somebody, or mixed
    /// with stored ones.
    func reportsPast(with set: DefinitionSet) -> Bool {
        dataDirectory(settings) == nil && set.notifications.isEmpty && set.thresholds.isEmpty
    }

    /// The same for the attack. The user's own protection settings could mitigate it, so they never see the past.
    func detectsPastAttack(with set: DefinitionSet) -> Bool {
        isComplete && reportsPast(with: set) && settings.notify.isEmpty && settings.protect.isEmpty
    }

    func simulateRecentPast(of source: DemoSource, into pool: ExecutorPool, _ control: ControlPlane, logger: Logger)
        async
    {
        logger.notice("Simulating the past of the demo")
        if dataDirectory(settings) != nil || settings.historyDir != nil {
            logger.warning("The demo stores simulated data; run it without --data-dir and --history-dir to avoid that")
        }
        if settings.demo == .yes, !isComplete {
            logger.notice("The demo omits the Internet edge and five weeks of history, which need a history in memory")
        }
        let checks = Supervisor(clock: control.supervisor.clock, isStepping: true, logger: logger)
        let set = control.node.definitions.active
        let runsDetection = detectsPastAttack(with: set) && set.protection == (try? Self.protection)
        if runsDetection { checks.start([control.protector.job]) }
        if reportsPast(with: set) { checks.start(Self.incidentJobs(of: control)) }
        await withCheckedContinuation { (finished: CheckedContinuation<Void, Never>) in
            startThread(named: "weir-demo") {
                // DDoS detection would take a longer step for a stall of the collector.
                source.simulatePast(into: pool, stepSeconds: runsDetection ? 1 : 5) { time in
                    let hasStepped = Semaphore()
                    Task {
                        await pool.drain()
                        await checks.step(to: time)
                        hasStepped.signal()
                    }
                    hasStepped.wait()
                }
                finished.resume()
            }
        }
    }

    /// They run less often than they do live, which shortens the start.
    private static func incidentJobs(of control: ControlPlane) -> [Job] {
        func slowed(_ job: Job, to seconds: Int) -> Job {
            var slowed = job
            slowed.pause = { max(.seconds(seconds), job.pause?($0) ?? .zero) }
            return slowed
        }
        let fabric = control.model.fabric
        return [
            slowed(fabric.job, to: 5), slowed(fabric.dropReasonsJob, to: 5), slowed(control.gpuJobs.job, to: 20),
            slowed(control.alerts.job, to: 5),
        ]
    }
}
