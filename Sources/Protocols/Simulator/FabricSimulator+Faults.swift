// Applies the faults to ports and nodes at the start of each tick.

extension FabricSimulator {
    /// PFC frames per tick on a paused link, and the time that each pauses it.
    private static let pausesPerTick: UInt32 = 200, pauseMicroseconds: UInt32 = 100

    mutating func applyFaults() {
        guard !faults.isEmpty else { return }
        // Faults can overlap on a port, so the conditions are cleared and then derived from those that are active.
        for placed in faults {
            nodes[node(of: placed)].isSilent = false
            if let port = placed.port(in: layout) { ports[port].condition = PortCondition() }
        }
        var down: Set<Int> = []
        for index in faults.indices {
            if tick == 0 { traffic.beginLoad(for: faults[index], into: &flows) }
            guard let age = faults[index].fault.schedule.age(at: tick) else { continue }
            if age == 0 { faults[index].flows = traffic.beginFlows(of: faults[index], tick: tick, into: &flows) }
            apply(faults[index], age: age, down: &down)
        }
        guard down != traffic.downPorts else { return }
        traffic.downPorts = down
        for index in flows.indices {
            flows[index].hops = layout.hops(of: flows[index], seed: configuration.seed, avoiding: down)
        }
    }

    func node(of placed: PlacedFault) -> Int {
        placed.port(in: layout).map { ports[$0].node }
            ?? (placed.fault.kind == .switchDown ? placed.spine : layout.leafNode(placed.leaf))
    }

    private mutating func apply(_ placed: PlacedFault, age: Int, down: inout Set<Int>) {
        let (uplink, downlink) = (placed.uplink(in: layout), placed.downlink(in: layout))
        switch placed.fault.kind {
        case .linkDown: down.formUnion([uplink, downlink])
        case .linkFlap:
            // Each state outlasts a polling interval; sFlow counters cannot show shorter ones reliably.
            let stateTicks = configuration.pollingIntervalSeconds * FabricSimulator.ticksPerSecond * 5 / 4
            if age / stateTicks % 2 == 0 { down.formUnion([uplink, downlink]) }
        case .switchSilent: nodes[node(of: placed)].isSilent = true
        case .switchDown:
            nodes[placed.spine].isSilent = true
            for port in layout.ports(ofNode: placed.spine) { down.formUnion([port, layout.peer(ofPort: port)]) }
        case .errors: ports[downlink].condition.corruptedPPM = placed.fault.lossPPM
        case .silentLoss: ports[downlink].condition.lostPPM = placed.fault.lossPPM
        case .darkLane: ports[uplink].condition.darkLane = placed.lane
        case .pfc:
            ports[uplink].pausesSent &+= FabricSimulator.pausesPerTick
            ports[downlink].pausesReceived &+= FabricSimulator.pausesPerTick
            ports[downlink].pausedMicroseconds &+= FabricSimulator.pausesPerTick * FabricSimulator.pauseMicroseconds
        case .saturation, .discards, .ecmpImbalance, .lagImbalance: break  // Their flows cause them.
        }
    }
}
