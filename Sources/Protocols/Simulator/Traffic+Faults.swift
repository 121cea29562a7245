// The flows that cause faults, and RoCEv2 traffic.

extension Traffic {
    private static let roceRacksMax = 64
    /// IPv4, UDP, the base transport header, 1024 octets of payload and the invariant CRC.
    private static let roceDataOctets = 20 + 8 + 12 + 1024 + 4

    /// A link can only lose frames if it carries some, so those that will get a flow from the start.
    mutating func beginLoad(for placed: PlacedFault, into flows: inout [SimulatedFlow]) {
        guard placed.fault.kind == .errors || placed.fault.kind == .silentLoss else { return }
        var plan = bulk(from: placed.host, to: remoteHost(of: placed, 0), percent: 30, until: .max)
        steer(&plan) { $0[0].output == placed.uplink(in: $1) }
        add(plan, to: &flows)
    }

    /// Adds the flows of one occurrence, and returns those that a diagnosis should name.
    mutating func beginFlows(of placed: PlacedFault, tick: UInt64, into flows: inout [SimulatedFlow]) -> [FlowTuple] {
        let end =
            placed.fault.schedule.durationSeconds.map { tick + UInt64($0 * FabricSimulator.ticksPerSecond) } ?? .max
        var plans: [Plan] = []
        switch placed.fault.kind {
        case .saturation:
            let sources = convergingHosts(on: placed.host, from: placed.host).prefix(3)
            plans = sources.map { bulk(from: $0, to: placed.host, percent: 98, shares: sources.count, until: end) }
        case .discards:
            var plan = bulk(from: placed.host, to: remoteHost(of: placed, 0), percent: 2, until: end)
            plan.isBlackholed = true
            steer(&plan) { $0[0].output == placed.uplink(in: $1) }
            plans = [plan]
        case .pfc:
            let sources = convergingHosts(on: placed.host, from: placed.host).prefix(3)
            return sources.map { source in
                var plan = bulk(from: source, to: placed.host, percent: 80, shares: sources.count, until: end)
                makeRoCE(&plan, markedOneIn: 2)
                steer(&plan) { $0[1].output == placed.downlink(in: $1) }
                addRoCE(plan, to: &flows)
                return tuple(of: plan)
            }
        case .ecmpImbalance:
            let hosts = min(4, layout.hostsPerLeaf)
            let count = max(2, hosts)
            for number in 0..<count {
                var plan = outbound(of: placed, number, percent: 70 * hosts, shares: count, until: end)
                steer(&plan) {
                    $0[0].output
                        == $1.leafPort(
                            placed.leaf, toSpine: placed.spine, member: (placed.member + number) % $1.members)
                }
                plans.append(plan)
            }
        case .lagImbalance: plans = beginLAGImbalance(placed, until: end, &flows)
        case .linkDown, .linkFlap, .switchSilent, .switchDown, .errors, .darkLane, .silentLoss: break
        }
        for plan in plans { add(plan, to: &flows) }
        return plans.map(tuple)
    }

    /// Loads all uplinks of the leaf evenly except in one LAG, so that ECMP stays balanced. Returns the flows that
    /// collide.
    private mutating func beginLAGImbalance(_ placed: PlacedFault, until end: UInt64, _ flows: inout [SimulatedFlow])
        -> [Plan]
    {
        let count = layout.spines * layout.members
        var colliding: [Plan] = []
        for number in 0..<count {
            let (spine, member) = number.quotientAndRemainder(dividingBy: layout.members)
            // No host sends more than 70 % of its port's speed.
            let flowsPerHost = (count + layout.hostsPerLeaf - 1) / layout.hostsPerLeaf
            var plan = outbound(of: placed, number, percent: 70, shares: flowsPerHost, until: end)
            let first = layout.leafPort(
                placed.leaf, toSpine: spine, member: spine == placed.spine ? placed.member : member)
            let second = layout.spinePort(spine, toLeaf: layout.rack(ofHost: plan.destination), member: member)
            steer(&plan) { hops, _ in hops[0].output == first && hops[1].output == second }
            if spine == placed.spine { colliding.append(plan) } else { add(plan, to: &flows) }
        }
        return colliding
    }

    /// A ring as in an all-reduce, through the last host of each rack. ECN alone controls its congestion.
    mutating func beginRoCERing(_ flows: inout [SimulatedFlow]) {
        let racks = min(layout.leaves, Traffic.roceRacksMax)
        let hosts = racks > 1 ? (1...racks).map { $0 * layout.hostsPerLeaf - 1 } : [0, 1]
        for (index, host) in hosts.enumerated() {
            var plan = bulk(from: host, to: hosts[(index + 1) % hosts.count], percent: 20, until: .max)
            makeRoCE(&plan, markedOneIn: 50)
            addRoCE(plan, to: &flows)
        }
    }

    private func makeRoCE(_ plan: inout Plan, markedOneIn: Int) {
        plan.milliPacketsPerTick = plan.milliPacketsPerTick * (18 + plan.packetOctets) / (18 + Traffic.roceDataOctets)
        plan.transport = Transport.udp
        plan.destinationPort = 4791
        plan.packetOctets = Traffic.roceDataOctets
        plan.roce = .write(markedOneIn: markedOneIn)
    }

    /// Adds RDMA writes, and the acknowledgements and congestion notifications that return.
    private func addRoCE(_ data: Plan, to flows: inout [SimulatedFlow]) {
        guard case .write(let markedOneIn) = data.roce else { return }
        var acknowledgements = data
        (acknowledgements.source, acknowledgements.destination) = (data.destination, data.source)
        var notifications = acknowledgements
        (acknowledgements.roce, acknowledgements.packetOctets) = (.acknowledge, 48)
        acknowledgements.milliPacketsPerTick /= 16
        (notifications.roce, notifications.packetOctets) = (.congestionNotification, 60)
        notifications.milliPacketsPerTick /= 4 * markedOneIn
        for plan in [data, acknowledgements, notifications] { add(plan, to: &flows) }
    }

    /// A TCP flow with one of `shares` equal parts of `percent` of a host port's speed.
    private mutating func bulk(from source: Int, to destination: Int, percent: Int, shares: Int = 1, until end: UInt64)
        -> Plan
    {
        var plan = Plan(source, destination, Transport.tcp, packetOctets: 1500)
        plan.sourcePort = ephemeralPort()
        plan.destinationPort = 5201
        plan.endTick = end
        let rate = configuration.hostSpeedBitsPerSecond / 100 * percent / shares
        plan.milliPacketsPerTick = Traffic.milliPackets(bitsPerSecond: rate, frameOctets: 1518)
        return plan
    }

    /// Flow `number` from the hosts of the fault's rack to those of the next.
    private mutating func outbound(of placed: PlacedFault, _ number: Int, percent: Int, shares: Int, until end: UInt64)
        -> Plan
    {
        let source = placed.leaf * layout.hostsPerLeaf + number % layout.hostsPerLeaf
        return bulk(from: source, to: remoteHost(of: placed, number), percent: percent, shares: shares, until: end)
    }

    private func remoteHost(of placed: PlacedFault, _ number: Int) -> Int {
        (placed.leaf + 1) % layout.leaves * layout.hostsPerLeaf + number % layout.hostsPerLeaf
    }

    /// Tries source ports until the switches' hashes choose the path that is wanted.
    private mutating func steer(_ plan: inout Plan, _ isWanted: ([Hop], FabricLayout) -> Bool) {
        for _ in 0..<100_000 {
            if isWanted(layout.hops(of: flow(of: plan), seed: configuration.seed, avoiding: []), layout) { return }
            plan.sourcePort = ephemeralPort()
        }
    }
}
