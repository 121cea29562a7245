// The flooded frames of one source at all scanned ports, and whether they circulate or have an origin.

package import AgentRecords
package import Bytes

/// The frames of one kind and source that a port has received and not discarded.
package struct FloodedFrames: Sendable {
    let port: SwitchPort
    /// 0 if they are untagged.
    let vlan: Int
    let source: MACAddress, destination: MACAddress
    let etherType: Int, group: IPAddress?
    let rate: SampledRate

    /// - Parameter group: the IP destination, if there is one.
    package init(
        port: SwitchPort, vlan: Int, source: MACAddress, destination: MACAddress, etherType: Int, group: IPAddress?,
        rate: SampledRate
    ) {
        (self.port, self.vlan, self.rate) = (port, vlan, rate)
        (self.source, self.destination) = (source, destination)
        (self.etherType, self.group) = (etherType, group)
    }

    /// Bridges do not forward these, which include pause frames (IEEE 802.1Q, table 8-1).
    var isReserved: Bool { destination.bits >> 4 == 0x0180_C200_000 }

    /// Whether every host must process them. Other multicasts and unknown unicasts can have any rate in a healthy
    /// network.
    var reachesAllHosts: Bool {
        if destination.isBroadcast { return true }
        guard destination.isMulticast, let group else { return false }
        // The link-local groups ff02::/16 and 224.0.0.0/24.
        return group.isIPv6 ? group.high >> 48 == 0xFF02 : group.low >> 8 == 0xE0_0000
    }

    var name: String {
        guard destination.isMulticast else { return "unknown unicasts" }
        guard destination.isBroadcast else { return "multicasts to \(group?.description ?? destination.description)" }
        return [0x0806: "ARP broadcasts", 0x0800: "IPv4 broadcasts"][etherType] ?? "broadcasts"
    }
}

struct Flood {
    private struct Key: Hashable {
        let source: MACAddress?
        /// nil for all frames that reach all hosts. Others are distinguished, because groups can take different paths.
        let destination: MACAddress?
    }

    /// nil for a sender that keeps changing its address.
    let source: MACAddress?
    /// Its largest part.
    let frames: FloodedFrames
    private(set) var rates: [SwitchPort: SampledRate]
    /// The ports at which it lasts at a high rate, in order.
    private(set) var ports: [SwitchPort]
    /// The switches that it floods, also those that `traced` leaves out.
    private(set) var agents: Set<IPAddress> = []

    /// Far more than a host needs for ARP, DHCP and discovery while it boots. Unit: packets per second.
    static let rateMin: Double = 100
    /// The sources at a port count as one sender if there are so many, and so many per sample. The hosts of a rack
    /// are fewer, and their samples repeat.
    private static let changingSourcesMin: Int = 50, sourcesPerSampleMin: Double = 0.9

    /// The largest first.
    static func all(in frames: [FloodedFrames]) -> [Flood] {
        let flooded: [FloodedFrames] = frames.filter { !$0.isReserved }
        let byPort: [SwitchPort: [FloodedFrames]] = Dictionary(grouping: flooded.filter(\.reachesAllHosts), by: \.port)
        let changing: Set<SwitchPort> = Set(byPort.filter { haveChangingSources($0.value) }.keys)
        let groups: [Key: [FloodedFrames]] = Dictionary(grouping: flooded) { (part: FloodedFrames) -> Key in
            guard part.reachesAllHosts else { return Key(source: part.source, destination: part.destination) }
            return Key(source: changing.contains(part.port) ? nil : part.source, destination: nil)
        }
        let floods: [Flood] = groups.compactMap { Flood(source: $0.key.source, parts: $0.value) }
        return floods.ordered { ($1.rate, $0.frames.source) < ($0.rate, $1.frames.source) }
    }

    private static func haveChangingSources(_ parts: [FloodedFrames]) -> Bool {
        let sources: Int = Set(parts.map(\.source)).count
        let samples: Int = parts.reduce(0) { $0 + $1.rate.samples }
        return sources >= changingSourcesMin && Double(sources) >= sourcesPerSampleMin * Double(samples)
    }

    private init?(source: MACAddress?, parts: [FloodedFrames]) {
        // An access port may not report the VLAN that a trunk shows.
        let tagged: [FloodedFrames] = parts.filter { $0.vlan != 0 }
        guard let largest = (tagged.isEmpty ? parts : tagged).max(by: { $0.rate.mean < $1.rate.mean }) else {
            return nil
        }
        self.source = source
        frames = largest
        rates = parts.reduce(into: [:]) { $0[$1.port, default: SampledRate()].add($1.rate) }
        ports = rates.filter { $1.isSustained(atLeast: Self.rateMin) }.keys.ordered()
        agents = Set((ports + busyPorts).map(\.agent))
    }

    /// Without the switches that receive it, directly or not, from one whose samples have not been read. The rest
    /// includes its origin or its loop, however many switches it floods.
    func traced(in report: FabricReport, isUnread: (IPAddress) -> Bool) -> Flood {
        let hops: [Hop<IPAddress>] = self.hops(in: report)
        var untraced: Set<IPAddress> = []
        var next: [IPAddress] = hops.map(\.from).filter(isUnread)
        while !next.isEmpty {
            untraced.formUnion(next)
            next = hops.filter { untraced.contains($0.from) && !untraced.contains($0.to) }.map(\.to)
        }
        var rest: Flood = self
        rest.rates = rates.filter { !untraced.contains($0.key.agent) }
        rest.ports = ports.filter { !untraced.contains($0.agent) }
        return rest
    }

    private func hops(in report: FabricReport) -> [Hop<IPAddress>] {
        ports.compactMap { port in report.switchBeyond(port).map { Hop(from: $0, to: port.agent) } }
    }

    /// At the busiest port.
    var rate: Double { rates.values.map(\.mean).max() ?? 0 }

    /// The ports that have it now, in order. The last ones that a loop fills are not among `ports` yet.
    var busyPorts: [SwitchPort] {
        rates.filter { $1.latest >= Self.rateMin && $1.samples >= LossLimits.samplesMin / 4 }.keys.ordered()
    }

    /// The ports without a link at which much of it enters the fabric.
    func entries(in report: FabricReport) -> [SwitchPort] {
        let rateMin: Double = rate / 4
        return rates.filter { $1.mean >= rateMin && report.switchBeyond($0) == nil }.keys.ordered()
    }

    /// A storm can also arrive from two neighbors, at an MLAG or a blocked port. But then one host sends as much.
    func circulates(in report: FabricReport) -> Bool {
        // Different sources arrive from all directions in any large network.
        guard source != nil else { return false }
        let entries: [SwitchPort] = entries(in: report)
        let isOneAttachment: Bool =
            entries.count == 1 || entries.allSatisfy { report.lag(of: report.location(of: $0)) != nil }
        let entering: Double = entries.reduce(0) { $0 + (rates[$1]?.mean ?? 0) }
        // Switches limit their samples, so only the rates of the same switch are comparable.
        let attached: Set<IPAddress> = Set(entries.map(\.agent))
        let busiest: Double = rates.filter { attached.contains($0.key.agent) }.map { $0.value.mean }.max() ?? rate
        if isOneAttachment, entering >= busiest / 2 { return false }
        guard Hop.cycles(among: Set(hops(in: report))).isEmpty else { return true }
        return Dictionary(grouping: ports, by: \.agent).values.contains { inputs in
            Set(inputs.map { report.neighborName(at: $0) }).count > 1
        }
    }

    /// The ends of a cable that has closed a loop in which one direction prevails. The frames then seem to enter at one
    /// of them, but their source is attached elsewhere.
    /// - Parameter newPorts: those of its ports that have just come up.
    func newCable(among newPorts: [SwitchPort], within window: Int64, in report: FabricReport) -> [SwitchPort]? {
        guard let entry = entries(in: report).first(where: newPorts.contains) else { return nil }
        guard let since = report.state(of: entry)?.counters.statusSince else { return nil }
        let inventory: Inventory = report.survey.inventory
        var cable: [SwitchPort] = []
        var isAttachedElsewhere: Bool = false
        for agent in Set(rates.keys.map(\.agent)) {
            guard let device = inventory.indexOfAgent[agent] else { continue }
            for state in inventory.devices[device].ports where state.counters.status == .up {
                let port = SwitchPort(agent, state.ifIndex)
                if state.counters.hasChanged, abs(state.counters.statusSince - since) <= window {
                    cable.append(port)
                } else if state.frames.comeFromOneHost, state.frames.pair.remote == source {
                    isAttachedElsewhere = true
                }
            }
        }
        return isAttachedElsewhere && cable.count == 2 ? cable.ordered() : nil
    }

    /// The port of its host, or else the first port that samples it. nil while the switch before that may show more.
    func origin(in report: FabricReport) -> SwitchPort? {
        let receivers = Set(rates.keys.map(\.agent))
        let entries: [SwitchPort] = entries(in: report).filter(ports.contains)
        // Without known links, every trunk is an entry too.
        let hostPort: SwitchPort? = entries.first { port in
            report.survey.inventory.endpoint(port.agent, port.ifIndex).map(report.survey.graph.kind) == .host
        }
        return hostPort ?? entries.first ?? ports.first { report.switchBeyond($0).map(receivers.contains) == false }
    }
}

extension FabricReport {
    /// The same for parallel links and for the members of a LAG.
    fileprivate func neighborName(at port: SwitchPort) -> String {
        if let neighbor = switchBeyond(port) { return neighbor.description }
        return "port \(lag(of: location(of: port))?.ifIndex ?? port.ifIndex)"
    }
}
