// What `--fault` can plant in the campus network: four faults in which every link stays up, and harmless events that
// resemble them. The seed decides where.

package import Bytes

package struct CampusEvent: Hashable, Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        /// A cable joins two access ports on which spanning tree does not run.
        case bridgingLoop = "bridging-loop"
        /// One host sends ARP requests as fast as it can.
        case broadcastStorm = "broadcast-storm"
        /// spine2 loses a route, and its default route leads back to spine1.
        case routingLoop = "routing-loop"
        /// All VLANs are removed from spine1's end of a trunk.
        case blackHole = "black-hole"
        /// A redundant uplink is enabled. Spanning tree blocks it, so it discards all that is flooded to it.
        case standbyPort = "standby-port"
        /// A leaf's root port moves to spine2, and all switches flush their MAC tables.
        case stpChange = "stp-change"
        /// spine1 denies a flow that is most of the traffic of a trunk.
        case accessList = "access-list"
        /// Video channels are flooded, as without IGMP snooping.
        case multicastVideo = "multicast-video"
        /// A virtual machine migrates to the next leaf, and back at the end.
        case vmMove = "vm-move"
        /// The spines are an MLAG pair throughout. During the event, one member of a leaf's LAG is shut down.
        case mlag
        /// A monitor probes a path with TTLs from 1 to 16.
        case traceroute
        /// The hosts of a leaf are powered on for the first time.
        case rackBoot = "rack-boot"

        package var isFault: Bool { [.bridgingLoop, .broadcastStorm, .routingLoop, .blackHole].contains(self) }
        /// Whether it requires that spanning tree blocks the second uplink, which MLAG does not.
        package var needsSpanningTree: Bool { [.blackHole, .standbyPort, .stpChange].contains(self) }
    }

    package let kind: Kind
    var schedule = FaultSchedule()
    /// The share of an access port's speed that a storm, or each direction of a loop, fills.
    var percent = 90.0

    /// Parses `black-hole` or `broadcast-storm:start=30:duration=60:every=300:percent=5`.
    package init(_ text: String) throws(SimulatedFaultError) {
        let parsed = try Specification<Kind>(text)
        kind = parsed.kind
        for (name, value) in parsed.options where try !schedule.set(name, to: value) {
            guard name == "percent", kind == .bridgingLoop || kind == .broadcastStorm else {
                throw SimulatedFaultError(
                    "unknown option '\(name)'; valid: start, duration, every, and percent for loops and storms")
            }
            guard let number = Double(value), (0.01...90).contains(number) else {
                throw SimulatedFaultError("percent must be 0.01 to 90")
            }
            percent = number
        }
        try schedule.validate()
    }
}

/// An event with its location.
struct PlacedCampusEvent: Sendable {
    let event: CampusEvent
    let leaf: Int
    /// A host of `leaf`.
    let host: Int
    /// The access ports that the cable of a bridging loop joins.
    let cable: [Int]

    /// Consecutive events get different leaves, as long as there are enough.
    static func place(_ events: [CampusEvent], in layout: CampusLayout, _ random: inout SplitMix64) -> [Self] {
        let first = random.next(below: layout.leaves)
        return events.enumerated().map { index, event in
            let leaf = (first + index) % layout.leaves
            let otherLeaf = random.next(below: 3) == 0 ? leaf : (leaf + 1) % layout.leaves
            return PlacedCampusEvent(
                event: event, leaf: leaf, host: leaf * layout.hostsPerLeaf + random.next(below: layout.hostsPerLeaf),
                cable: [layout.sparePort(0, of: leaf), layout.sparePort(1, of: otherLeaf)])
        }
    }

    /// Seconds since the current occurrence began; nil between occurrences.
    func age(at second: Int) -> Int? {
        let ticks = FabricSimulator.ticksPerSecond
        return event.schedule.age(at: UInt64(max(0, second) * ticks)).map { $0 / ticks }
    }

    /// Whether an occurrence has begun or ended within the last `seconds`.
    func hasChanged(at second: Int, within seconds: Int) -> Bool {
        (age(at: second) == nil) != (age(at: second - seconds) == nil)
    }

    /// The ports that a diagnosis should name.
    func ports(in layout: CampusLayout) -> [Int] {
        switch event.kind {
        case .bridgingLoop: cable
        case .routingLoop: [layout.peerPort(of: 0), layout.peerPort(of: 1)]
        case .blackHole, .accessList: [layout.downlink(of: 0, to: leaf), layout.uplink(of: leaf, to: 0)]
        case .stpChange, .mlag: [layout.uplink(of: leaf, to: 0), layout.downlink(of: 0, to: leaf)]
        case .standbyPort: [layout.uplink(of: leaf, to: 1), layout.downlink(of: 1, to: leaf)]
        case .broadcastStorm, .multicastVideo, .vmMove, .traceroute, .rackBoot: [layout.host(host).port]
        }
    }
}

/// An occurrence of an event.
package struct CampusTruth: Hashable, Sendable {
    package struct Port: Hashable, Sendable {
        package let node: String
        package let agent: IPAddress
        package let name: String
        package let ifIndex: UInt32
    }

    package let kind: CampusEvent.Kind
    /// Time since the start, up to now. Unit: seconds.
    package let seconds: Range<Int>
    /// A host's port, or both ends of a cable.
    package let ports: [Port]
    /// The VLAN of a bridging loop or a storm.
    package let vlan: UInt16?
    /// The destination of the packets in a routing loop.
    package let destination: IPAddress?
}
