// Where the faults of the GPU fabric occur, and what they do to ports, connections and jobs.

struct PlacedGPUFault: Sendable {
    let fault: GPUFault
    let partition: Int
    /// The connections that it congests. Their indices are the same in a job and in its successor.
    private(set) var congested: [Int] = []
    /// The switch ports that show it, beginning with its origin.
    private(set) var ports: [Int] = []
    /// The ports of the NICs at fault, or of one NIC of the host at fault.
    private(set) var nics: [Int] = []
    /// The egress ports to which pauses spread.
    private(set) var paused: [Int] = []
    var isActive = false

    init(_ fault: GPUFault, among jobs: [SimulatedJob], in fabric: RailFabric, _ random: inout SplitMix64)
        throws(SimulatedFaultError)
    {
        let needsRing = fault.kind == .hashCollision || fault.kind == .swappedRails
        let eligible = jobs.filter { $0.plan.pattern == .ring || $0.plan.pattern == .allToAll && !needsRing }
        guard !eligible.isEmpty else {
            throw SimulatedFaultError(
                "the fault \(fault.kind.rawValue) requires a ring\(needsRing ? "" : " or all-to-all") job")
        }
        let job = eligible[random.next(below: eligible.count)]
        let all = job.connections
        let crossing = job.collective.filter { fabric.leaf(of: all[$0].source) != fabric.leaf(of: all[$0].destination) }
        let chosen = all[crossing[random.next(below: crossing.count)]]
        self.fault = fault
        partition = job.partition
        switch fault.kind {
        case .straggler, .hang: nics = [chosen.source.port]
        case .errors: ports = [fabric.peers[fabric.path(of: chosen)[1]]]
        case .linkDown:
            nics = [chosen.source.port]
            ports = [fabric.peers[chosen.source.port]]
        case .hashCollision:
            congested = crossing.filter { fabric.leaf(of: all[$0].source) == fabric.leaf(of: chosen.source) }
            ports = Array(fabric.path(of: all[congested[0]])[1...2])
        case .swappedRails:
            let others = fabric.hosts[chosen.host].nics.filter { $0.port != chosen.source.port }
            nics = [chosen.source.port, others[random.next(below: others.count)].port]
            ports = nics.map { fabric.peers[$0] }
        case .pfc:
            nics = [chosen.destination.port]
            congested = job.collective.filter { all[$0].destination.port == chosen.destination.port }
            paused = Set(congested.flatMap { fabric.path(of: all[$0]).dropLast() }).sorted()
            ports =
                [fabric.peers[chosen.destination.port]]
                + paused.flatMap { [$0, fabric.peers[$0]] }.filter(fabric.isOfSwitch)
        }
    }

    /// A collision makes a step 20 % longer, and the other slowdowns 40 %.
    var speed: SimulatedJob.Speed {
        switch fault.kind {
        case .straggler: .init(compute: 2 / 3)
        case .errors, .pfc: .init(network: 1 / 3)
        case .hashCollision: .init(network: 1 / 2)
        case .hang, .linkDown: .init(network: 0)
        case .swappedRails: .init()
        }
    }
}

extension GPUSimulator {
    private static let corruptedPPM = 2000
    private static let pausesPerSecond = 8000.0

    mutating func applyFaults() {
        let active = faults.map { $0.fault.schedule.age(at: tick) != nil }
        if active != faults.map(\.isActive) {
            // Faults can overlap, so all are undone before those that remain are applied.
            for placed in faults.reversed() where placed.isActive { set(placed, isActive: false) }
            for index in faults.indices { faults[index].isActive = active[index] }
            for placed in faults where placed.isActive { set(placed, isActive: true) }
        }
        for placed in faults where placed.isActive && placed.fault.kind == .pfc {
            pause(fabric.peers[placed.nics[0]], by: placed, seconds: GPUSimulator.tickSeconds)
        }
    }

    /// The NIC pauses its leaf all the time, but buffers further upstream fill only during a burst.
    mutating func spreadPauses(of job: Int, seconds: Double) {
        for placed in faults where placed.isActive && placed.partition == jobs[job].partition {
            for port in placed.paused { pause(port, by: placed, seconds: seconds) }
        }
    }

    private mutating func pause(_ egress: Int, by placed: PlacedGPUFault, seconds: Double) {
        let frames = UInt32(seconds * GPUSimulator.pausesPerSecond)
        fabric.ports[fabric.peers[egress]].pausesSent &+= frames
        fabric.ports[egress].pausesReceived &+= frames
        fabric.ports[egress].pausedMicroseconds &+= UInt32(seconds * (1 - placed.speed.network) * 1e6)
    }

    private mutating func set(_ placed: PlacedGPUFault, isActive: Bool) {
        switch placed.fault.kind {
        case .errors: fabric.ports[placed.ports[0]].condition.corruptedPPM = isActive ? GPUSimulator.corruptedPPM : 0
        case .linkDown: downPorts = isActive ? downPorts.union(placed.ports) : []
        case .swappedRails: fabric.swapCables(placed.nics[0], placed.nics[1])
        case .straggler, .hang, .hashCollision, .pfc: break
        }
        for job in jobs.indices where jobs[job].partition == placed.partition {
            jobs[job].speed.compute = isActive ? min(jobs[job].speed.compute, placed.speed.compute) : 1
            jobs[job].speed.network = isActive ? min(jobs[job].speed.network, placed.speed.network) : 1
            for index in placed.congested {
                jobs[job].connections[index].isCongested = isActive
                guard placed.fault.kind == .hashCollision else { continue }
                jobs[job].connections[index].spine =
                    jobs[job].connections[isActive ? placed.congested[0] : index].host % fabric.spines
            }
        }
    }
}
