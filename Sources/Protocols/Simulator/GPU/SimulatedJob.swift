// A job: its connections, and the phases that all its hosts go through together.

/// A reliable connection. Data flows from the source to the destination.
struct RDMAConnection: Sendable {
    let source: RailFabric.NIC, destination: RailFabric.NIC
    /// The GPU host that sends, or that uses the storage.
    let host: Int
    /// Of both directions, if the NICs have different leaves.
    var spine: Int
    /// Determines the QP numbers, the UDP source port and the first PSN.
    let identity: UInt64
    /// Share of the line rate while it sends.
    let load: Double
    var isCongested = false
    var packetsSent = 0.0
}

struct SimulatedJob: Sendable {
    enum Phase { case compute, communicate, checkpoint }

    /// Progress relative to a healthy job.
    struct Speed: Sendable {
        var compute = 1.0, network = 1.0
        var isStalled: Bool { network == 0 }
    }

    /// Share of a healthy step in which the job communicates.
    private static let burstShare = 0.2

    let name: String
    let plan: GPUJobPlan
    /// The index of the plan, which a successor shares.
    let partition: Int
    let hosts: [Int]
    let seconds: Range<Int>
    /// Share of the packets that a healthy uplink marks.
    let markedShare: Double
    var connections: [RDMAConnection] = []
    /// Indices of `connections`.
    private(set) var collective = 0..<0, reads = 0..<0, writes = 0..<0
    var speed = Speed()
    private(set) var phase = Phase.compute
    /// The work that is left in this phase. Unit: seconds at full speed.
    var remaining: Double
    var traffic = Tally(), storageTraffic = Tally()
    var markedPackets = 0.0

    private var random: SplitMix64
    private var lastCheckpoint: Double
    private var burstSeed: UInt64 = 0

    init(
        name: String, _ plan: GPUJobPlan, partition: Int, of partitions: Int, seconds: Range<Int>,
        in fabric: RailFabric, seed: UInt64
    ) {
        (self.name, self.plan, self.partition, self.seconds) = (name, plan, partition, seconds)
        hosts = fabric.hosts.indices.filter { $0 % fabric.spines * partitions / fabric.spines == partition }
        random = SplitMix64(seed: seed)
        markedShare = 0.005 + 0.025 * random.nextFraction()
        remaining = plan.stepSeconds * random.nextFraction()
        lastCheckpoint = Double(seconds.lowerBound) - plan.checkpointSeconds * random.nextFraction() / 2
        connectPeers(in: fabric)
        collective = connections.indices
        // Together, the jobs cannot overload the storage.
        let fairLoad = Double(fabric.storage.count) / Double(2 * fabric.hosts.count)
        reads = connectStorage(in: fabric, load: min(0.002, fairLoad / 10), isRead: true)
        writes = connectStorage(in: fabric, load: fairLoad * 0.6, isRead: false)
    }

    // MARK: Connections

    private mutating func connectPeers(in fabric: RailFabric) {
        var ranks = hosts
        if plan.pattern == .ring {
            // The ring visits each leaf twice, so two of its connections leave a leaf and can collide.
            let perLeaf = hosts.count { $0 < fabric.spines }
            let middle = hosts[perLeaf / 2]
            ranks = hosts.filter { $0 % fabric.spines < middle } + hosts.filter { $0 % fabric.spines >= middle }
        }
        let peers = plan.pattern == .ring ? 1 : min(ranks.count - 1, plan.pattern == .allToAll ? 7 : 3)
        let load = (plan.pattern == .inference ? 0.8 : 0.92) / Double(peers)
        for (rank, host) in ranks.enumerated() {
            for peer in 0..<peers {
                let remote = fabric.hosts[ranks[(rank + 1 + peer * (ranks.count - 1) / peers) % ranks.count]].nics
                for (rail, nic) in fabric.hosts[host].nics.enumerated() {
                    connect(
                        nic, to: remote[plan.pattern == .allToAll ? (rail + peer) % remote.count : rail], host, load,
                        fabric)
                }
            }
        }
    }

    /// The first NIC of each host uses two servers.
    private mutating func connectStorage(in fabric: RailFabric, load: Double, isRead: Bool) -> Range<Int> {
        let first = connections.count
        for (rank, host) in hosts.enumerated() {
            for stripe in 0..<2 {
                let client = fabric.hosts[host].nics[0]
                let server = fabric.storage[(rank + stripe) % fabric.storage.count].nics[0]
                connect(isRead ? server : client, to: isRead ? client : server, host, load, fabric)
            }
        }
        return first..<connections.count
    }

    private mutating func connect(
        _ source: RailFabric.NIC, to peer: RailFabric.NIC, _ host: Int, _ load: Double, _ fabric: RailFabric
    ) {
        connections.append(
            RDMAConnection(
                source: source, destination: peer, host: host, spine: host % fabric.spines, identity: random.next(),
                load: load))
    }

    // MARK: Phases

    /// The mean step, without checkpoints; nil if there is no period.
    func stepSeconds(at speed: Speed) -> Double? {
        guard plan.pattern != .inference, !speed.isStalled else { return nil }
        return plan.stepSeconds
            * ((1 - SimulatedJob.burstShare) / speed.compute + SimulatedJob.burstShare / speed.network)
    }

    var phaseSpeed: Double { phase == .compute ? speed.compute : phase == .communicate ? speed.network : 1 }

    /// Each burst of an inference job involves a random half of its hosts.
    func isSending(_ host: Int) -> Bool {
        plan.pattern != .inference || SplitMix64.mix(burstSeed &+ UInt64(host)) & 1 == 0
    }

    mutating func beginNextPhase(at time: Double) {
        if plan.pattern == .inference {
            phase = phase == .compute ? .communicate : .compute
            remaining = 0.001 + 0.15 * random.nextExponential()
            burstSeed = random.next()
        } else if phase == .compute {
            (phase, remaining) = (.communicate, plan.stepSeconds * SimulatedJob.burstShare)
        } else if phase == .communicate, plan.checkpointSeconds > 0, time >= lastCheckpoint + plan.checkpointSeconds {
            (phase, remaining) = (.checkpoint, plan.pauseSeconds)
            lastCheckpoint = time + plan.pauseSeconds
        } else {
            // Up to 4 % of a step. It accumulates, because no clock keeps the steps in phase.
            let jitter = 0.04 * (random.nextFraction() - random.nextFraction())
            (phase, remaining) = (.compute, plan.stepSeconds * (1 - SimulatedJob.burstShare + jitter))
        }
    }
}
