// What a seed plants: events in the fabric, in Weir and at the receiver.

import SeededRandom

struct FabricEvent {
    enum Kind: String, CaseIterable {
        case linkDown, linkFlap, switchSilent, switchDown, saturation, errors, discards, pfc, darkLane, silentLoss,
            ecmpImbalance
        case lagImbalance, hostPortDown, broadcastStorm
        /// These are no faults. A recabling swaps the spine's ends of two cables.
        case shutdown, agentRestart, recabling
        /// Routing avoids a spine; a port is reconfigured, which clears its counters.
        case drain, clearedCounters

        var isOperation: Bool { self == .drain || self == .clearedCounters }
        var isOfSwitch: Bool { self == .switchSilent || self == .switchDown || self == .agentRestart }
        var takesLinksDown: Bool { [.linkDown, .linkFlap, .switchDown, .hostPortDown, .shutdown].contains(self) }
    }

    let kind: Kind
    var start: Double
    /// Infinite if it is never repaired.
    var end: Double
    /// The index of a switch or of a cable.
    let target: Int
    /// The port that shows the fault or is shut down.
    var port = 0
    /// The other cable of a recabling.
    var otherCable = 0
    /// How long links take to come up after a shutdown or a reboot, or each state of a flapping link lasts.
    var delay = 0.0
    /// The share of the packets that are corrupted, discarded or lost.
    var share = 0.0
    /// When errors rise from `share` to 1 %.
    var escalation = Double.infinity
    /// When the port of a shutdown is removed from its switch.
    var removal = Double.infinity
}

struct CollectorEvent {
    enum Kind: String {
        case pause, pauseWithDrops, kill, restart, clockStep, storeOutage, pathOutage
        case ingestDown, workerKill, workerPause, leaderKill, leaderChange
    }

    let kind: Kind
    let start: Double, end: Double
    /// The ingest node or the worker. Each has half of the switches.
    let node: Int
    /// The step of the machine's clock.
    var step = 0.0

    func includes(switch index: Int) -> Bool {
        kind == .ingestDown
            ? index % 2 == node : kind == .workerKill || kind == .workerPause ? index / 2 % 2 == node : true
    }
}

struct ReceiverEvent {
    /// With `timeout`, the receiver accepts messages but its replies are lost.
    enum Kind: String { case outage, rateLimit, slow, timeout }

    let kind: Kind
    let start: Double, end: Double
    /// `Retry-After`, or the time until a reply.
    let seconds: Double
}

struct Scenario: CollectorScenario {
    /// It also determines when agents poll.
    var seed: Int
    var fabric: Fabric
    var isCluster: Bool
    var events: [FabricEvent] = [], collectorEvents: [CollectorEvent] = [], receiverEvents: [ReceiverEvent] = []

    /// How often Weir's jobs get the CPU while nothing new happens.
    var jobInterval: Double { seed % 10 == 0 ? 1 : fabric.switches.contains { $0.pollingInterval < 10 } ? 4 : 6 }
    var topology: String? { fabric.isTopologyConfigured ? fabric.topology : nil }
    let hasHistory = false, hasGPUJobs = false, isPFCReversed = false, hasThresholds = true

    private var random: SeededGenerator
    private var usedCables: Set<Int> = []

    init(seed: Int) {
        self.seed = seed
        random = SeededGenerator(seed: seed)
        var fabric = Fabric(&random)
        var quirks = SeededGenerator(seed: seed ^ 0x2222_0000_0000)
        fabric.add(Fabric.Quirk.allCases.filter { _ in quirks.chance(6) })
        self.fabric = fabric
        usedCables = Set(fabric.cables.indices.filter(fabric.isStandby))
        isCluster = random.chance(2)
        // Weir first learns the healthy fabric.
        let interval = fabric.longestInterval
        let first = 4 * interval + 20
        var start = first
        for index in 0..<random.pick([0, 1, 1, 1, 2, 2, 2, 3, 3, 4]) {
            if index == 0 || !random.chance(3) { start = random.time(first...first + 4 * interval + 60) }
            plant(
                random.pick(
                    FabricEvent.Kind.allCases.filter { !$0.isOperation } + [.linkDown, .switchDown, .shutdown]),
                at: start)
        }
        start = random.time(first...first + 6 * interval + 90)
        for _ in 0..<random.pick([0, 1, 1, 2]) {
            plantInCollector(at: start)
            start = (collectorEvents.last?.end ?? start) + 2 * interval + random.time(30...90)
        }
        if random.chance(3) {
            let kind = random.pick([ReceiverEvent.Kind.outage, .outage, .rateLimit, .slow, .timeout])
            start = random.time(first...first + 6 * interval + 60)
            let seconds = random.time(kind == .rateLimit ? 1...60 : 2...9)
            receiverEvents.append(
                ReceiverEvent(kind: kind, start: start, end: start + random.time(10...180), seconds: seconds))
        }
        plantOperations(from: first)
    }

    /// A healthy fabric with maintenance, restarts of agents, noise below the limits, and a daily restart or failover
    /// of Weir.
    init(days: Int) {
        seed = 0
        random = SeededGenerator(seed: seed)
        fabric = Fabric(large: &random)
        isCluster = true
        for hour in 0..<24 * days {
            let start = Double(hour) * 3_600 + random.time(600...1_800)
            for kind in [FabricEvent.Kind.shutdown, .shutdown, .agentRestart] + (hour % 12 == 0 ? [.recabling] : []) {
                plant(kind, at: start + random.time(0...600))
            }
            guard hour % 24 == 12 else { continue }
            collectorEvents.append(
                CollectorEvent(kind: hour % 48 == 12 ? .restart : .leaderKill, start: start, end: start + 10, node: 0))
        }
    }

    // MARK: Fabric

    private mutating func plant(_ kind: FabricEvent.Kind, at start: Double) {
        let interval = fabric.longestInterval
        let usual =
            kind == .silentLoss ? 200 + 12 * interval : kind == .linkFlap ? 8 * interval + 20 : 4 * interval + 20
        let duration = random.chance(4) ? .infinity : random.time(random.chance(6) ? 3...usual : usual...2 * usual + 60)
        if kind.isOfSwitch {
            return plantInSwitch(kind, start..<start + (kind == .agentRestart ? random.time(0.5...2) : duration))
        }
        if kind == .recabling { return plantRecabling(at: start) }
        let candidates = fabric.cables.indices.filter { !usedCables.contains($0) && isPossible(kind, on: $0) }
        guard !candidates.isEmpty else { return }
        let cable = random.pick(candidates)
        if kind == .shutdown { return plantShutdown(cable, start..<start + max(duration, 2 * interval + 10)) }
        // A line card takes several ports with it.
        let isLineCard = kind == .hostPortDown && random.chance(3)
        for cable in isLineCard ? candidates.filter({ fabric.leaf(of: $0) == fabric.leaf(of: cable) }) : [cable] {
            let state =
                (random.number(1.25...1.4)
                * (fabric.nodes(of: cable).map { fabric.switches[$0].pollingInterval }.max() ?? 0))
                .rounded()
            // Flapping ends when the link comes up for the last time.
            let length = kind == .linkFlap ? state * (2 * (duration / state / 2).rounded(.down) + 1) : duration
            var event = FabricEvent(kind: kind, start: start, end: start + length, target: cable)
            event.port =
                kind == .ecmpImbalance ? fabric.cables[cable].leafPort : random.pick(fabric.cables[cable].ports)
            event.delay = state
            event.share =
                kind == .silentLoss ? random.number(0.1...1) : random.pick([kind == .errors ? 2e-5 : 1e-3, 0.02])
            if kind == .errors, event.share < 0.001, random.chance(2) {
                event.escalation = start + random.time(1...usual)
            }
            usedCables.insert(cable)
            events.append(event)
        }
    }

    /// Everyday work, which must neither page nor hide a fault.
    private mutating func plantOperations(from first: Double) {
        let interval = fabric.longestInterval
        for index in events.indices where events[index].kind == .shutdown && events[index].end == .infinity {
            if random.chance(2) { events[index].removal = events[index].start + 4 * interval }
        }
        let free = fabric.cables.indices.filter { !usedCables.contains($0) }
        let start = random.time(first...first + 4 * interval)
        if random.chance(4), !free.isEmpty {
            var event = FabricEvent(kind: .clearedCounters, start: start, end: start + 1, target: random.pick(free))
            event.port = random.pick(fabric.cables[event.target].ports)
            events.append(event)
        }
        guard random.chance(4), !events.contains(where: { $0.kind == .switchDown }) else { return }
        // Nobody drains a leaf that needs the capacity.
        let faulty = usedCables.filter { fabric.cables[$0].spinePort != nil }.map(fabric.leaf)
        for cable in free where fabric.nodes(of: cable).last == 1 {
            guard !fabric.isBusy(fabric.leaf(of: cable)), !faulty.contains(fabric.leaf(of: cable)) else { continue }
            events.append(FabricEvent(kind: .drain, start: start, end: start + 6 * interval, target: cable))
        }
    }

    private func isPossible(_ kind: FabricEvent.Kind, on index: Int) -> Bool {
        let cable = fabric.cables[index]
        let isUplink = cable.spinePort != nil
        let isMember = fabric.ports[cable.leafPort].isLAGMember
        let hasRoom = !fabric.isBusy(fabric.leaf(of: index))
        return switch kind {
        case .hostPortDown, .broadcastStorm: !isUplink
        case .linkDown, .linkFlap: isUplink
        case .pfc, .darkLane: isUplink && fabric.reportsOpticsAndPFC
        case .silentLoss: isUplink && !isMember
        case .ecmpImbalance: isUplink && !isMember && hasRoom
        case .lagImbalance: isMember
        default: true
        }
    }

    /// At least three switches continue to report.
    private mutating func plantInSwitch(_ kind: FabricEvent.Kind, _ period: Range<Double>) {
        let others = events.filter { $0.kind.isOfSwitch && $0.end > period.lowerBound - 1_800 }
        guard fabric.switches.count - others.count > 3 else { return }
        let node = random.pick(fabric.switches.indices.filter { node in !others.contains { $0.target == node } })
        var event = FabricEvent(kind: kind, start: period.lowerBound, end: period.upperBound, target: node)
        if kind == .switchDown { event.delay = random.time(0...45) }
        events.append(event)
    }

    /// It lasts long enough for a poll to show it, even if one is lost.
    private mutating func plantShutdown(_ cable: Int, _ period: Range<Double>) {
        var event = FabricEvent(kind: .shutdown, start: period.lowerBound, end: period.upperBound, target: cable)
        event.port = random.pick(fabric.cables[cable].ports)
        event.delay = random.time(0...20)
        usedCables.insert(cable)
        events.append(event)
    }

    private mutating func plantRecabling(at start: Double) {
        let spine = random.count(0...fabric.spineCount - 1)
        let free = fabric.cables.indices.filter { !usedCables.contains($0) && isPossible(.silentLoss, on: $0) }
        let cables = Array(free.filter { fabric.nodes(of: $0)[1] == spine }.shuffled(using: &random).prefix(2))
        guard cables.count == 2 else { return }
        let end = start + 2 * fabric.longestInterval + random.time(10...60)
        for cable in cables { plantShutdown(cable, start..<end) }
        var event = FabricEvent(kind: .recabling, start: end, end: .infinity, target: cables[0])
        event.otherCable = cables[1]
        events.append(event)
    }

    // MARK: Weir

    private mutating func plantInCollector(at start: Double) {
        let common: [CollectorEvent.Kind] = [.kill, .restart, .clockStep, .storeOutage, .pathOutage]
        let own: [CollectorEvent.Kind] =
            isCluster
            ? [.ingestDown, .ingestDown, .workerKill, .workerKill, .workerPause, .leaderKill, .leaderChange]
            : [.pause, .pauseWithDrops]
        let kind = random.pick(common + own)
        let duration =
            switch kind {
            case .clockStep: 0.0
            case .leaderKill, .leaderChange: random.time(1...15)
            case .pathOutage: random.time(2...6 * fabric.longestInterval + 60)
            default: random.time(random.chance(2) ? 2...20 : 20...120)
            }
        var event = CollectorEvent(kind: kind, start: start, end: start + duration, node: random.count(0...1))
        if kind == .clockStep { event.step = random.pick([-300, -20, 20, 300, 700, 3_600]) }
        if kind == .kill, random.chance(4) { event.step = random.pick([-3_600, -20, 20, 3_600]) }
        collectorEvents.append(event)
    }
}
