// The rule for routing loops: the packets to one address go around a cycle of ports, with all TTLs down to zero.
// Traceroute has only the lower TTLs, and traffic that returns from a firewall only the higher ones.

internal import AgentRecords
package import Bytes

/// The packets with one destination and TTL that a switch has sampled between two ports.
package struct RoutedPackets: Sendable {
    let agent: IPAddress
    /// nil if the samples do not name the port.
    let input: UInt32?, output: UInt32?
    let destination: IPAddress
    let ttl: Int
    let rate: SampledRate

    package init(agent: IPAddress, input: UInt32?, output: UInt32?, destination: IPAddress, ttl: Int, rate: SampledRate)
    {
        (self.agent, self.input, self.output) = (agent, input, output)
        (self.destination, self.ttl, self.rate) = (destination, ttl, rate)
    }
}

package struct RoutingLoops: Sendable {
    private enum Node: Hashable {
        case device(IPAddress)
        /// A router without an agent or a known link.
        case beyond(SwitchPort)
    }

    /// The packets of one hop.
    private struct Traffic {
        var ports: Set<SwitchPort> = []
        var ttls: Set<Int> = []
        /// By the switch that has sampled them: both ends of a link may.
        var rates: [IPAddress: SampledRate] = [:]
        var lowSamples: Int = 0, highSamples: Int = 0

        var rate: SampledRate { rates.values.max { $0.mean < $1.mean } ?? SampledRate() }
        /// In a loop, about a third have the higher TTLs.
        var hasAllTTLs: Bool {
            8 * highSamples >= lowSamples && lowSamples >= highSamples / 2 && ttls.count >= RoutingLoops.ttlsMin
        }

        /// The rate at which packets enter the loop. Each passes once per round.
        var lostRate: Double {
            let ordered: [Int] = ttls.ordered()
            let roundLength: Int = max(2, zip(ordered, ordered.dropFirst()).map { $1 - $0 }.min() ?? 0)
            return rate.mean * Double(roundLength) / Double(RoutingLoops.ttls.count)
        }
    }

    private struct Loop {
        var destinations: [IPAddress]
        var ports: Set<SwitchPort>
        var lostRate: Double
    }

    var investigation = Investigation()

    /// Packets that start with 64 or more have these only after a very long path.
    package static let ttls: ClosedRange<Int> = 2...47
    /// Traceroute ends before this TTL.
    private static let highTTL: Int = 33
    private static let ttlsMin: Int = 6
    /// At one port, with all repetitions. Unit: packets per second.
    private static let rateMin: Double = 20

    package mutating func nextScan(in report: FabricReport) -> ForwardingScan? { investigation.nextScan(in: report) }

    package mutating func note(_ packets: [RoutedPackets], of scan: ForwardingScan, in report: FabricReport) {
        var loops: [Loop] = []
        var emerging: Set<IPAddress> = []
        var traces: Set<SwitchPort> = []
        for (destination, parts) in Dictionary(grouping: packets, by: \.destination) {
            let traffic: [Hop<Node>: Traffic] = Self.traffic(of: parts, in: report).filter { $1.hasAllTTLs }
            let ports = Set(traffic.values.flatMap(\.ports))
            traces.formUnion(ports)
            // The switches at the other ends may show the rest of the cycle.
            investigation.suspects.implicate(ports.compactMap(report.switchBeyond), at: scan.time)
            let lasting: [Hop<Node>: Traffic] = traffic.filter { $1.rate.isSustained(atLeast: Self.rateMin) }
            let cycles: [Traffic] = Hop.cycles(among: Set(lasting.keys)).compactMap { lasting[$0] }
            guard let lostRate = cycles.map(\.lostRate).max() else {
                emerging.formUnion(ports.map(\.agent))
                continue
            }
            loops.append(Loop(destinations: [destination], ports: Set(cycles.flatMap(\.ports)), lostRate: lostRate))
        }
        for loop in Self.merged(loops) { investigation.confirm(Self.fault(of: loop, scan, in: report)) }
        investigation.note(scan, emergingAt: emerging)
        investigation.conclude(scan, traces: traces, in: report)
    }

    private static func traffic(of parts: [RoutedPackets], in report: FabricReport) -> [Hop<Node>: Traffic] {
        var found: [Hop<Node>: Traffic] = [:]
        for packets in parts {
            for case (let ifIndex?, let isInput) in [(packets.input, true), (packets.output, false)] {
                let port = SwitchPort(packets.agent, ifIndex)
                let near: Node = .device(port.agent)
                let far: Node = report.switchBeyond(port).map(Node.device) ?? .beyond(port)
                let hop: Hop<Node> = isInput ? Hop(from: far, to: near) : Hop(from: near, to: far)
                var traffic: Traffic = found.removeValue(forKey: hop) ?? Traffic()
                traffic.ports.insert(port)
                if let peer = report.survey.link(at: port)?.peer { traffic.ports.insert(peer) }
                traffic.ttls.insert(packets.ttl)
                traffic.rates[port.agent, default: SampledRate()].add(packets.rate)
                if packets.ttl < highTTL {
                    traffic.lowSamples += packets.rate.samples
                } else {
                    traffic.highSamples += packets.rate.samples
                }
                found[hop] = traffic
            }
        }
        return found
    }

    /// One wrong route makes many addresses loop over the same ports.
    private static func merged(_ loops: [Loop]) -> [Loop] {
        var all: [Loop] = []
        for loop in loops.ordered(by: { ($1.lostRate, $0.destinations[0]) < ($0.lostRate, $1.destinations[0]) }) {
            guard let index = all.firstIndex(where: { !$0.ports.isDisjoint(with: loop.ports) }) else {
                all.append(loop)
                continue
            }
            all[index].destinations += loop.destinations
            all[index].ports.formUnion(loop.ports)
            all[index].lostRate += loop.lostRate
        }
        return all
    }

    private static func fault(of loop: Loop, _ scan: ForwardingScan, in report: FabricReport) -> ForwardingFault {
        let ports: [SwitchPort] = loop.ports.ordered()
        let agents = Set(ports.map(\.agent))
        var routers: [String] = agents.map { report.location(agent: $0, ifIndex: nil).node }.ordered()
        if agents.count == 1 { routers.append("its neighbor at \(report.location(of: ports[0]))") }
        let destinations: String = loop.destinations.map(\.description).enumeration
        return ForwardingFault(
            kind: .routingLoop, site: FaultSite(ports[0]), peer: report.survey.link(at: ports[0])?.peer,
            start: scan.interval.lowerBound,
            description: "Routing loop between \(routers.enumeration): packets to \(destinations) expire",
            rate: loop.lostRate, ports: loop.ports, agents: agents, seen: scan.time)
    }
}
