// The switches, ports and cables of a leaf-spine fabric, and the habits of their agents. All times in this target are
// seconds.

import SeededRandom

extension SeededGenerator {
    mutating func number(_ range: ClosedRange<Double>) -> Double { .random(in: range, using: &self) }
    mutating func count(_ range: ClosedRange<Int>) -> Int { .random(in: range, using: &self) }
    /// Whole seconds.
    mutating func time(_ range: ClosedRange<Double>) -> Double { number(range).rounded(.up) }
    mutating func pick<Value>(_ values: [Value]) -> Value { values[count(0...values.count - 1)] }
}

struct Fabric {
    /// What real networks have, and must cause no page and hide no fault.
    enum Quirk: String, CaseIterable {
        /// A second cable from a leaf to a spine that spanning tree blocks, and a LAG member that LACP keeps on
        /// standby.
        case blockedUplink, standbyMember
        /// A spare port has a module without a fibre, and host ports are legs of breakouts with unused lanes.
        case darkLanes
        /// Every other agent captures packets at each interface, so that no sample has both an input and an output
        /// port.
        case linuxRouters
        /// A host of each leaf forwards the packets of its containers.
        case routingHosts
    }

    struct Switch {
        var name: String
        var ports: [Int] = []
        let pollingInterval: Double
        /// The agent refreshes its cache of counters this often; 0 without a cache.
        let cacheInterval: Double
        /// The share of datagrams that are lost, and the longest delay of the others.
        let loss: Double, delayMax: Double
        let portsPerDatagram: Int
        /// Of each uplink of a leaf while all are up.
        var utilization = (up: 0.0, down: 0.0)
    }

    struct Port {
        let node: Int, name: String
        var ifIndex: UInt32
        /// Unit: bits per second.
        let speed: Double
        /// The switch at the other end, if it is a member of a LAG.
        var lagPartner: Int?
        /// Of a port without a cable.
        var isDisabled = false
        /// Whether it is up, but carries no traffic.
        var isStandby = false

        var isLAGMember: Bool { lagPartner != nil }
    }

    /// From a leaf to a spine, or to a host.
    struct Cable {
        let leafPort: Int, spinePort: Int?

        var ports: [Int] { [leafPort] + (spinePort.map { [$0] } ?? []) }
    }

    private(set) var switches: [Switch] = [], ports: [Port] = [], cables: [Cable] = []
    let spineCount: Int
    /// Whether ordinary packets are sampled. Otherwise only LLDP frames are, and most datagrams have counters.
    let samplesTraffic: Bool
    /// Whether that traffic is in VXLAN tunnels between the leaves.
    var hasOverlay = false
    let reportsOpticsAndPFC: Bool
    let isTopologyConfigured: Bool
    private(set) var quirks: [Quirk] = []

    static let lagIndex: UInt32 = 1_000
    static let uplinkSpeed = 100e9
    /// A leaf with two uplinks of this utilization saturates one when the other fails.
    static let highUtilization = 0.47

    /// Four to six switches.
    init(_ random: inout SeededGenerator) {
        spineCount = 2
        samplesTraffic = random.chance(2)
        reportsOpticsAndPFC = !random.chance(3)
        isTopologyConfigured = random.chance(4)
        let intervals = [5.0, 5, 5, 5, 10, 10, 10, 20, 20, 20, 30, 60]
        let interval = random.pick(intervals)
        let isMixed = random.chance(4)
        let isCached = random.chance(2)
        let loss = random.pick([0, 0, 0.01, 0.05])
        let isLate = random.chance(2)
        let leafCount = random.pick([2, 2, 3, 3, 4])
        for node in 0..<spineCount + leafCount {
            let own = isMixed ? min(interval, random.pick(intervals)) : interval
            addSwitch(
                own, isCached: isCached, loss: loss, isLate: isLate, portsPerDatagram: random.pick([1, 3, 8]), &random)
            guard node >= spineCount else { continue }
            let isFirst = node == spineCount
            addLeaf(node, hasLAG: isFirst && !random.chance(3), hostCount: isFirst ? 4 : 2, mayBeBusy: true, &random)
            if isFirst { addSparePort(node, isDisabled: random.chance(2)) }
        }
    }

    /// 4 spines and 200 leaves with 10,000 ports.
    init(large random: inout SeededGenerator) {
        spineCount = 4
        samplesTraffic = false
        reportsOpticsAndPFC = true
        isTopologyConfigured = false
        for node in 0..<spineCount + 200 {
            addSwitch(
                180, isCached: random.chance(2), loss: random.pick([0, 0.01]), isLate: true, portsPerDatagram: 8,
                &random)
            guard node >= spineCount else { continue }
            let hasLAG = node % 10 == 0
            addLeaf(node, hasLAG: hasLAG, hostCount: hasLAG ? 28 : 30, mayBeBusy: false, &random)
            for _ in 0..<12 { addSparePort(node, isDisabled: random.chance(3)) }
        }
    }

    /// Adds those that are possible in this fabric.
    mutating func add(_ chosen: [Quirk]) {
        let hasLAG = ports.contains(where: \.isLAGMember)
        quirks = chosen.filter { quirk in
            switch quirk {
            case .blockedUplink: true
            case .standbyMember: hasLAG
            case .darkLanes: reportsOpticsAndPFC
            case .linuxRouters, .routingHosts: samplesTraffic
            }
        }
        if quirks.contains(.blockedUplink) { addStandbyCable(from: spineCount + 1, to: 1, isMember: false) }
        if quirks.contains(.standbyMember) { addStandbyCable(from: spineCount, to: 0, isMember: true) }
    }

    /// Reverses the order of the names and of the ifIndexes.
    mutating func relabel() {
        for node in switches.indices { switches[node].name = "device\(switches.count - node)" }
        for port in ports.indices { ports[port].ifIndex = 101 - ports[port].ifIndex }
    }

    var longestInterval: Double { switches.map(\.pollingInterval).max() ?? 0 }

    func address(of node: Int) -> String { "10.0.0.\(node + 1)" }
    func name(ofPort port: Int) -> String { "\(switches[ports[port].node].name) \(ports[port].name)" }
    func leaf(of cable: Int) -> Int { ports[cables[cable].leafPort].node }
    func nodes(of cable: Int) -> [Int] { cables[cable].ports.map { ports[$0].node } }
    func isStandby(_ cable: Int) -> Bool { ports[cables[cable].leafPort].isStandby }
    func isBusy(_ leaf: Int) -> Bool { switches[leaf].utilization.up == Fabric.highUtilization }

    private mutating func addSwitch(
        _ interval: Double, isCached: Bool, loss: Double, isLate: Bool, portsPerDatagram: Int,
        _ random: inout SeededGenerator
    ) {
        let node = switches.count
        switches.append(
            Switch(
                name: node < spineCount ? "spine\(node + 1)" : "leaf\(node - spineCount + 1)",
                pollingInterval: interval,
                cacheInterval: isCached ? random.number(0.5...min(4, interval / 4)) : 0, loss: loss,
                delayMax: isLate ? min(4, max(1, interval / 8)) : 0, portsPerDatagram: portsPerDatagram))
    }

    private mutating func addLeaf(
        _ leaf: Int, hasLAG: Bool, hostCount: Int, mayBeBusy: Bool, _ random: inout SeededGenerator
    ) {
        let range = 0.05...(hasLAG ? 0.15 : 0.25)
        let isBusy = mayBeBusy && !hasLAG && random.chance(4)
        switches[leaf].utilization = (isBusy ? Fabric.highUtilization : random.number(range), random.number(range))
        for spine in (hasLAG ? [0] : []) + Array(0..<spineCount) {
            let cable = Cable(
                leafPort: addPort(leaf, "swp", speed: Fabric.uplinkSpeed),
                spinePort: addPort(spine, "swp", speed: Fabric.uplinkSpeed))
            if hasLAG, spine == 0 {
                for (port, partner) in zip(cable.ports, [spine, leaf]) { ports[port].lagPartner = partner }
            }
            cables.append(cable)
        }
        for _ in 0..<hostCount { cables.append(Cable(leafPort: addPort(leaf, "host", speed: 25e9), spinePort: nil)) }
    }

    private mutating func addStandbyCable(from leaf: Int, to spine: Int, isMember: Bool) {
        let speed = Fabric.uplinkSpeed
        let cable = Cable(leafPort: addPort(leaf, "swp", speed: speed), spinePort: addPort(spine, "swp", speed: speed))
        for (port, partner) in zip(cable.ports, [spine, leaf]) {
            ports[port].isStandby = true
            ports[port].lagPartner = isMember ? partner : nil
        }
        cables.append(cable)
    }

    private mutating func addSparePort(_ node: Int, isDisabled: Bool) {
        let port = addPort(node, "spare", speed: 25e9)
        ports[port].isDisabled = isDisabled
    }

    private mutating func addPort(_ node: Int, _ prefix: String, speed: Double) -> Int {
        switches[node].ports.append(ports.count)
        let ifIndex = switches[node].ports.count
        ports.append(Port(node: node, name: "\(prefix)\(ifIndex)", ifIndex: UInt32(ifIndex), speed: speed))
        return ports.count - 1
    }

    /// In the format of `/topology/json`.
    var topology: String {
        let nodes = switches.indices.map { node in
            let members = switches[node].ports.map { "\(ports[$0].name):{ifindex:'\(ports[$0].ifIndex)'}" }
            return "\(switches[node].name):{agent:'\(address(of: node))',ports:{\(members.joined(separator: ","))}}"
        }
        let links = cables.enumerated().filter { $0.element.spinePort != nil }.map { index, cable in
            let ends = zip(1..., cable.ports).map {
                "node\($0):'\(switches[ports[$1].node].name)',port\($0):'\(ports[$1].name)'"
            }
            return "link\(index):{\(ends.joined(separator: ","))}"
        }
        return "{nodes:{\(nodes.joined(separator: ","))},links:{\(links.joined(separator: ","))}}"
    }
}
