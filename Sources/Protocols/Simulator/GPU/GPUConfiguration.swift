// The settings of the simulated GPU fabric: its size, its agents, its jobs and its faults.

/// The same configuration gives the same datagrams.
package struct GPUConfiguration: Hashable, Sendable {
    /// GPUs and NICs per host.
    package var rails = 4
    package var leavesPerRail = 2
    /// Also the number of spines, which makes the fabric non-blocking.
    package var hostsPerLeaf = 6
    package var samplingRate = 200_000
    package var pollingIntervalSeconds = 20
    package var seed: UInt64 = 1
    /// Whether packet samples have record 1043.
    package var hasTimestamps = true
    package var hasHostAgents = true
    /// Whether switches report PFC like hsflowd on SONiC: directions swapped, durations and storms unsupported.
    package var reversesPFC = false
    /// Each gets an equal share of every leaf's hosts.
    package var jobs = [GPUJobPlan(.ring), GPUJobPlan(.allToAll), GPUJobPlan(.inference)]
    package var faults: [GPUFault] = []

    package init() {}

    /// One fault after the other, each for four minutes of ten. With enough of a past, the first is active at its end.
    package static func demo(pastSeconds: Int) -> GPUConfiguration {
        var configuration = GPUConfiguration()
        let kinds: [GPUFault.Kind] = [.errors, .straggler, .pfc, .hashCollision, .linkDown, .swappedRails, .hang]
        configuration.faults = kinds.enumerated().map { index, kind in
            let start = max(pastSeconds - 80, 300) + 600 * index
            return GPUFault(
                kind: kind,
                schedule: FaultSchedule(startSecond: start, durationSeconds: 240, periodSeconds: 600 * kinds.count))
        }
        return configuration
    }

    func validate() throws(FabricConfigurationError) {
        func check(_ setting: FabricConfigurationError.Setting, _ value: Int, _ allowed: ClosedRange<Int>)
            throws(FabricConfigurationError)
        {
            if !allowed.contains(value) {
                throw FabricConfigurationError(setting: setting, value: value, allowed: allowed)
            }
        }
        try check(.rails, rails, 2...8)
        try check(.leaves, leavesPerRail, 2...250)
        try check(.jobs, jobs.count, 1...32)
        try check(.hostsPerLeaf, hostsPerLeaf, 2 * jobs.count...64)
        let nics = rails * leavesPerRail * hostsPerLeaf
        // Limits a tick to about a million samples.
        try check(.samplingRate, samplingRate, 3 * nics...FabricConfiguration.samplingRateAllowed.upperBound)
        try check(.pollingIntervalSeconds, pollingIntervalSeconds, FabricConfiguration.pollingIntervalSecondsAllowed)
    }
}

/// What runs on one share of the hosts: a job, and perhaps its successor.
package struct GPUJobPlan: Hashable, Sendable {
    package enum Pattern: String, CaseIterable, Sendable {
        /// All-reduce, with one ring per rail.
        case ring
        /// Each NIC sends to up to seven hosts at once, across rails.
        case allToAll = "all-to-all"
        /// Transfers of random lengths at random times.
        case inference
    }

    let pattern: Pattern
    var stepSeconds: Double
    /// Training time between checkpoints (0 for none), and the duration of each.
    var checkpointSeconds = 240.0, pauseSeconds = 12.0
    var endSecond: Int?
    /// The step of the successor; nil if there is none.
    var nextStepSeconds: Double?

    /// Time between the end of a job and the start of its successor.
    static let idleSeconds = 20

    init(_ pattern: Pattern) {
        self.pattern = pattern
        stepSeconds = pattern == .ring ? 2.4 : 3.7
    }

    /// Parses `ring` or `ring:step=1.5:checkpoint=120:pause=20:end=300:next=4`.
    package init(_ text: String) throws(SimulatedFaultError) {
        let parsed = try Specification<Pattern>(text)
        self.init(parsed.kind)
        for (name, value) in parsed.options {
            func seconds(from least: Double) throws(SimulatedFaultError) -> Double {
                if let number = Double(value), (least...86_400).contains(number) { return number }
                throw SimulatedFaultError("\(name) must be \(least) to 86400 seconds")
            }
            switch name {
            case "step": stepSeconds = try seconds(from: 0.1)
            case "checkpoint": checkpointSeconds = try seconds(from: 0)
            case "pause": pauseSeconds = try seconds(from: 1)
            case "end": endSecond = Int(try seconds(from: 1))
            case "next": nextStepSeconds = try seconds(from: 0.1)
            default: throw SimulatedFaultError("unknown option '\(name)'; valid: step, checkpoint, pause, end, next")
            }
        }
        if nextStepSeconds != nil, endSecond == nil { throw SimulatedFaultError("next requires end") }
    }
}

/// What goes wrong, and when. The seed decides where.
package struct GPUFault: Hashable, Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        /// One host computes more slowly, and the others wait for it.
        case straggler
        /// A link from a leaf to a spine corrupts frames.
        case errors
        /// A collective never completes, and the GPUs spin.
        case hang
        /// The link of a NIC fails.
        case linkDown = "link-down"
        /// Two connections of a ring take the same uplink.
        case hashCollision = "hash-collision"
        /// The cables of two NICs of a host are swapped.
        case swappedRails = "swapped-rails"
        /// A NIC sends a storm of pause frames, which spreads to the sources of its traffic.
        case pfc
    }

    let kind: Kind
    var schedule = FaultSchedule()
}

extension GPUFault {
    /// Parses `hang` or `hang:start=30:duration=60:every=300`.
    package init(_ text: String) throws(SimulatedFaultError) {
        let parsed = try Specification<Kind>(text)
        self.init(kind: parsed.kind)
        for (name, value) in parsed.options where try !schedule.set(name, to: value) {
            throw SimulatedFaultError("unknown option '\(name)'; valid: start, duration, every")
        }
        try schedule.validate()
    }
}
