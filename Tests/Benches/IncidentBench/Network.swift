// The true state of every port over time: its status, and counters that grow at piecewise constant rates.

import SeededRandom

struct PortReading {
    /// The values of ifStatus.
    enum Status: UInt32 {
        case disabled = 0
        case down = 1
        case up = 3
    }
    /// Indices of `totals` and `rates`. All count packets.
    static let received = 0, sent = 1, errors = 2, discards = 3, broadcasts = 4, pausesSent = 5, pausesReceived = 6

    var time = 0.0
    var totals = SIMD8<Double>(), rates = SIMD8<Double>()
    var status = Status.down
    var hasDarkLane = false
    /// The port at the other end.
    var peer: Int?
}

final class Network {
    static let frameBytes: UInt64 = 1_250

    private let scenario: Scenario
    private var fabric: Fabric { scenario.fabric }
    private var random: SeededGenerator
    /// For each port, the recent moments at which its rates changed. Agents' caches read the past.
    private var history: [[PortReading]]
    /// Of each switch, relative to its usual load.
    private var loads: [Double]
    private let loadInterval: Double
    private var nextLoadChange = 0.0
    /// When `update` must be called next.
    private(set) var nextChange = 0.0

    /// - Parameter loadInterval: how often the traffic changes.
    init(_ scenario: Scenario, loadInterval: Double) {
        self.scenario = scenario
        self.loadInterval = loadInterval
        var random = SeededGenerator(seed: scenario.seed ^ 0x1111_0000_0000)
        // Some 32-bit counters wrap soon.
        history = scenario.fabric.ports.map { _ in
            [
                PortReading(totals: [
                    random.time(1e6...5e9), random.time(1e6...5e9), random.time(0...99), random.time(0...99), 0, 0, 0,
                    0,
                ])
            ]
        }
        loads = scenario.fabric.switches.map { _ in 1 }
        self.random = random
        update()
    }

    func read(_ port: Int, at time: Double) -> PortReading {
        var reading = history[port].last { $0.time <= time } ?? history[port][0]
        reading.totals += max(0, time - reading.time) * reading.rates
        reading.time = time
        return reading
    }

    func update() {
        let now = nextChange
        let fabric = fabric
        if now >= nextLoadChange {
            // The load falls to a third in the course of a day.
            let daily = 1 - 4 * abs(now / 86_400 - (now / 86_400).rounded()) / 3
            loads = loads.indices.map { daily * random.number(fabric.isBusy($0) ? 0.98...1.02 : 0.9...1.1) }
            nextLoadChange = now + loadInterval
        }
        nextChange = scenario.events.reduce(nextLoadChange) { min($0, $1.nextChange(after: now)) }
        var ports = fabric.ports.indices.map { port in
            PortReading(
                time: now, totals: read(port, at: now).totals, status: fabric.ports[port].isDisabled ? .disabled : .down
            )
        }
        let active = scenario.events.filter { $0.start <= now && now < $0.lastEffect }
        var cables = fabric.cables
        for event in active where event.kind == .recabling {
            let first = cables[event.target]
            let second = cables[event.otherCable]
            cables[event.target] = Fabric.Cable(leafPort: first.leafPort, spinePort: second.spinePort)
            cables[event.otherCable] = Fabric.Cable(leafPort: second.leafPort, spinePort: first.spinePort)
        }
        setStatus(&ports, cables, active, at: now)
        let drained = active.filter { $0.kind == .drain }.map { cables[$0.target].leafPort }
        setTraffic(&ports, cables, drained: drained)
        for event in active where now < event.end { apply(event, to: &ports, at: now) }
        for port in ports.indices {
            // What is sent arrives, unless a fault has subtracted it.
            if let peer = ports[port].peer {
                ports[port].rates[PortReading.received] += ports[peer].rates[PortReading.sent]
            }
            if history[port].count > 1, history[port][1].time < now - 10 { history[port].removeFirst() }
            history[port].append(ports[port])
        }
    }

    private func setStatus(
        _ ports: inout [PortReading], _ cables: [Fabric.Cable], _ active: [FabricEvent], at now: Double
    ) {
        var isDown = cables.map { _ in false }
        for event in active where event.kind.takesLinksDown {
            if event.kind == .switchDown {
                // Its links come up one after the other.
                for cable in cables.indices where fabric.nodes(of: cable).contains(event.target) {
                    if now < event.end + (cable % 2 == 0 ? event.delay : (event.delay / 2).rounded()) {
                        isDown[cable] = true
                    }
                }
            } else if event.kind != .linkFlap || Int((now - event.start) / event.delay) % 2 == 0 {
                isDown[event.target] = true
            }
        }
        for (cable, isDown) in zip(cables, isDown) where !isDown {
            ports[cable.leafPort].status = .up
            ports[cable.leafPort].peer = cable.spinePort
            guard let spinePort = cable.spinePort else { continue }
            ports[spinePort].status = .up
            ports[spinePort].peer = cable.leafPort
        }
    }

    private func packets(_ utilization: Double, on port: Int) -> Double {
        min(utilization, 0.99) * fabric.ports[port].speed / 8 / Double(Network.frameBytes)
    }

    /// The uplinks of a leaf that are up share its traffic.
    private func setTraffic(_ ports: inout [PortReading], _ cables: [Fabric.Cable], drained: [Int]) {
        let isInUse = ports.indices.map { ports[$0].status == .up && !drained.contains($0) }
        let cables = cables.filter { !fabric.ports[$0.leafPort].isStandby }
        var uplinks = fabric.switches.map { _ in (all: 0.0, up: 0.0) }
        for cable in cables where cable.spinePort != nil {
            uplinks[fabric.ports[cable.leafPort].node].all += 1
            if isInUse[cable.leafPort] { uplinks[fabric.ports[cable.leafPort].node].up += 1 }
        }
        for cable in cables where isInUse[cable.leafPort] {
            let port = cable.leafPort
            let leaf = fabric.ports[port].node
            let usual = fabric.switches[leaf].utilization
            if let spinePort = cable.spinePort {
                let factor = loads[leaf] * uplinks[leaf].all / uplinks[leaf].up
                ports[port].rates[PortReading.sent] = packets(factor * usual.up, on: port)
                ports[spinePort].rates[PortReading.sent] = packets(factor * usual.down, on: port)
            } else {
                ports[port].rates[PortReading.sent] = packets(loads[leaf] * Fabric.highUtilization, on: port)
                ports[port].rates[PortReading.received] = packets(loads[leaf] * 0.3, on: port)
                ports[port].rates[PortReading.broadcasts] = 20
            }
            // Healthy ports have a few errors and discards.
            if port % 3 == 0 { ports[port].rates[PortReading.errors] = 0.02 }
            if port % 4 == 0 { ports[port].rates[PortReading.discards] = 3 }
        }
    }

    private func apply(_ event: FabricEvent, to ports: inout [PortReading], at now: Double) {
        let port = event.port
        let peer = ports[port].peer
        if event.kind == .switchDown { for port in fabric.switches[event.target].ports { ports[port].totals = .zero } }
        if event.kind == .shutdown { ports[port].status = .disabled }
        guard ports[port].status == .up else { return }
        let arriving = peer.map { ports[$0].rates[PortReading.sent] } ?? ports[port].rates[PortReading.received]
        switch event.kind {
        case .saturation: ports[port].rates[PortReading.sent] = packets(1, on: port)
        case .ecmpImbalance, .lagImbalance: ports[port].rates[PortReading.sent] = packets(0.97, on: port)
        case .clearedCounters: ports[port].totals = .zero
        case .discards: ports[port].rates[PortReading.discards] = event.share * ports[port].rates[PortReading.sent]
        case .broadcastStorm: ports[port].rates[PortReading.broadcasts] = 50_000
        case .darkLane: ports[port].hasDarkLane = true
        case .silentLoss: ports[port].rates[PortReading.received] -= event.share * arriving
        case .errors:
            ports[port].rates[PortReading.errors] = (now < event.escalation ? event.share : 0.01) * arriving
            ports[port].rates[PortReading.received] -= ports[port].rates[PortReading.errors]
        case .pfc:
            ports[port].rates[PortReading.pausesReceived] = 2_000
            if let peer { ports[peer].rates[PortReading.pausesSent] = 2_000 }
        default: break
        }
    }
}

extension FabricEvent {
    /// When its last effect on the ports ends.
    var lastEffect: Double { kind == .shutdown || kind == .switchDown ? end + delay : end }

    fileprivate func nextChange(after now: Double) -> Double {
        guard start <= now else { return start }
        guard now < end else {
            return [end + (delay / 2).rounded(), lastEffect].first { $0 > now && $0 <= lastEffect } ?? .infinity
        }
        if kind == .linkFlap { return min(end, start + delay * (((now - start) / delay).rounded(.down) + 1)) }
        return escalation > now ? min(end, escalation) : end
    }
}
