// A simulated rail-optimized RoCEv2 fabric with GPU jobs. Its cost depends on connections and samples, not on packets.
//
// The model
//   * A job alternates between computation and a burst on all its connections, in continuous time. It is synchronous:
//     the slowest connection sets the rate of all. It reads from shared storage while it computes, and pauses to write
//     checkpoints.
//   * Each host slot is pinned to a spine, so a healthy fabric has no collisions, and a fault affects only one job.
//   * Every packet is counted at each port that it crosses. Switches sample on ingress, as a Poisson process.
//   * Uplinks mark ECN, so marks are visible from the spine on. Receivers return ACKs, buffer grants, CNPs and NAKs.
//   * An agent sends a datagram when it is full, and once per second.
// There are no queues, retransmitted packets or limits on an agent's sample rate: a fault sets the speed of its job
// directly.

package struct GPUSimulator: SimulatedNetwork {
    /// Totals of one GPU; those of a partition all behave alike.
    struct GPUUsage: Sendable {
        var busySeconds = 0.0, joules = 0.0
        var isAllocated = false
    }

    enum PollTarget {
        case port(Int)
        case machine(node: Int, nics: [RailFabric.NIC], partition: Int?)
    }

    static let tickSeconds = 1 / Double(FabricSimulator.ticksPerSecond)
    static let idleWatts = 90.0

    let configuration: GPUConfiguration
    let epochNanoseconds: Int64
    var fabric: RailFabric
    var jobs: [SimulatedJob] = []
    var faults: [PlacedGPUFault] = []
    var downPorts: Set<Int> = []
    /// By partition. The energy is that above idle.
    private(set) var usage: [GPUUsage]
    /// Number of completed ticks.
    private(set) var tick: UInt64 = 0
    var random: SplitMix64
    /// The packets sampled in this tick.
    var sampled: [SampledRDMAPacket] = []
    /// For each port, the packets since its last sample.
    var unsampled: [Int]
    /// The sample being composed.
    var sample: [UInt8] = []
    package private(set) var output = DatagramOutput()
    private var polls: [[PollTarget]]
    /// For each tick of a second, the agents that send in it, by time. Unit: nanoseconds since the start of the tick.
    private var flushes: [[(offset: Int64, node: Int)]]

    /// - Parameter epochNanoseconds: the time of the first tick, for timestamps.
    package init(_ configuration: GPUConfiguration, epochNanoseconds: Int64) throws {
        try configuration.validate()
        self.configuration = configuration
        self.epochNanoseconds = epochNanoseconds
        random = SplitMix64(seed: configuration.seed)
        fabric = RailFabric(configuration, &random)
        usage = Array(repeating: GPUUsage(), count: configuration.jobs.count)
        unsampled = Array(repeating: 0, count: fabric.ports.count)
        polls = Array(repeating: [], count: configuration.pollingIntervalSeconds * FabricSimulator.ticksPerSecond)
        flushes = Array(repeating: [], count: FabricSimulator.ticksPerSecond)
        for (partition, plan) in configuration.jobs.enumerated() {
            addJob(plan, partition, seconds: 0..<(plan.endSecond ?? .max))
        }
        for fault in configuration.faults { faults.append(try PlacedGPUFault(fault, among: jobs, in: fabric, &random)) }
        scheduleAgents()
        for (partition, var plan) in configuration.jobs.enumerated() {
            guard let end = plan.endSecond, let step = plan.nextStepSeconds else { continue }
            plan.stepSeconds = step
            addJob(plan, partition, seconds: (end + GPUJobPlan.idleSeconds)..<Int.max)
        }
    }

    package func topology() -> FabricTopology { fabric.topology }

    var second: Int { Int(tick) / FabricSimulator.ticksPerSecond }
    var tickStartNanoseconds: Int64 { Int64(tick) * FabricSimulator.tickNanoseconds }

    package mutating func nextTick() {
        output.removeAll()
        applyFaults()
        for target in polls[Int(tick) % polls.count] { enqueueSample(poll(target), at: tickStartNanoseconds) }
        for partition in usage.indices { usage[partition].isAllocated = false }
        for job in jobs.indices where jobs[job].seconds.contains(second) { run(job) }
        sendSamples()
        tick += 1
    }

    private mutating func addJob(_ plan: GPUJobPlan, _ partition: Int, seconds: Range<Int>) {
        let name = "job\(jobs.count + 1)"
        let seed = random.next()
        jobs.append(
            SimulatedJob(
                name: name, plan, partition: partition, of: usage.count, seconds: seconds, in: fabric, seed: seed))
    }

    private mutating func scheduleAgents() {
        var targets: [PollTarget] = []
        for port in fabric.ports.indices {
            fabric.ports[port].packetsToSample = nextSkip()
            // RDMA bypasses the kernel, whose interface counters a host agent would report.
            if fabric.isOfSwitch(port) { targets.append(.port(port)) }
        }
        for node in fabric.nodes.indices {
            flushes[random.next(below: flushes.count)].append(
                (Int64(random.next(below: Int(FabricSimulator.tickNanoseconds))), node))
            if fabric.nodes[node].role != .host { targets.append(.machine(node: node, nics: [], partition: nil)) }
        }
        for index in flushes.indices { flushes[index].sort { $0 < $1 } }
        if configuration.hasHostAgents {
            for job in jobs {
                targets += job.hosts.map {
                    .machine(node: fabric.hosts[$0].node, nics: fabric.hosts[$0].nics, partition: job.partition)
                }
            }
            targets += fabric.storage.map { .machine(node: $0.node, nics: $0.nics, partition: nil) }
        }
        for target in targets { polls[random.next(below: polls.count)].append(target) }
    }

    /// Runs a job for one tick. GPUs that wait in a collective are busy, but draw less power than those that compute.
    private mutating func run(_ job: Int) {
        guard !jobs[job].speed.isStalled else {
            return useGPUs(of: job, seconds: GPUSimulator.tickSeconds, busy: 1, watts: 140)
        }
        var time = 0.0
        while time < GPUSimulator.tickSeconds {
            let speed = jobs[job].phaseSpeed
            let phaseEnd = time + max(0, jobs[job].remaining) / speed
            let end = min(phaseEnd, GPUSimulator.tickSeconds)
            let seconds = end - time
            switch jobs[job].phase {
            case .compute:
                for index in jobs[job].reads { transfer(index, of: job, during: time..<end) }
                useGPUs(
                    of: job, seconds: seconds, busy: jobs[job].plan.pattern == .inference ? 0.4 : 0.96,
                    watts: 140 + 520 * speed)
            case .communicate:
                for index in jobs[job].collective where jobs[job].isSending(jobs[job].connections[index].host) {
                    transfer(index, of: job, during: time..<end)
                }
                spreadPauses(of: job, seconds: seconds)
                useGPUs(of: job, seconds: seconds, busy: 1, watts: 140 + 120 * speed)
            case .checkpoint:
                for index in jobs[job].writes { transfer(index, of: job, during: time..<end) }
                useGPUs(of: job, seconds: seconds, busy: 0.03, watts: 120)
            }
            jobs[job].remaining -= seconds * speed
            if end == phaseEnd { jobs[job].beginNextPhase(at: Double(tick) * GPUSimulator.tickSeconds + end) }
            time = end
        }
    }

    private mutating func useGPUs(of job: Int, seconds: Double, busy: Double, watts: Double) {
        let partition = jobs[job].partition
        usage[partition].isAllocated = true
        usage[partition].busySeconds += seconds * busy
        usage[partition].joules += seconds * (watts - GPUSimulator.idleWatts)
    }

    /// Merges the tick's samples and the agents' timers in the order of time.
    private mutating func sendSamples() {
        var due = flushes[Int(tick) % flushes.count][...]
        let start = tickStartNanoseconds
        func flush(until offset: Int64) {
            while let next = due.first, next.offset <= offset {
                output.flush(&fabric.nodes[next.node], at: start + next.offset)
                due.removeFirst()
            }
        }
        for (offset, index) in sampled.indices.map({ (sampled[$0].offsetNanoseconds, $0) }).sorted(by: <) {
            flush(until: offset)
            composeSample(sampled[index])
            enqueueSample(fabric.ports[sampled[index].input].node, at: start + offset)
        }
        flush(until: .max)
        sampled.removeAll(keepingCapacity: true)
    }

    private mutating func enqueueSample(_ node: Int, at nanoseconds: Int64) {
        output.add(sample, from: &fabric.nodes[node], at: nanoseconds)
        sample.removeAll(keepingCapacity: true)
    }
}
