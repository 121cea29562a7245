// The rule for bridging loops and broadcast storms. In a loop, the frames of one source arrive from several directions.
// In a storm they enter at one port, far more often than they used to.

package import AgentRecords
package import Bytes

package struct Floods: Sendable {
    /// A host that floods at a high rate, which may be its usual one.
    package struct Sender: Sendable {
        package let port: SwitchPort
        /// nil if it keeps changing.
        package let source: MACAddress?
        /// From the start of its latest rise to the scan that first showed that.
        package fileprivate(set) var interval: Range<Int64>
        /// Unit: packets per second.
        fileprivate var usualRate: Double?
        /// Whether the latest scan has shown it below the rate of a storm.
        fileprivate var isCalm: Bool = false
    }

    var investigation = Investigation()
    private var senders: [SwitchPort: Sender] = [:]
    /// The switches whose latest scan showed only floods that are no fault, such as multicast video.
    private var harmlesslyFlooded: Set<IPAddress> = []

    /// Unit: packets per second.
    private static let stormRateMin: Double = 2 * Flood.rateMin
    /// A storm exceeds the usual rate by this factor.
    private static let stormFactor: Double = 10
    /// A loop fills with the next broadcast after its last port has come up.
    private static let closingTime: Int64 = 600 * second
    private static let sendersPerScan: Int = 8
    /// From so many ports a flood is followed upstream. All paths lead to its origin.
    private static let followedPortsMax: Int = 8

    /// The senders whose usual rates are read next.
    package var unratedSenders: [Sender] {
        Array(senders.values.filter { $0.usualRate == nil }.ordered { $0.port < $1.port }.prefix(Self.sendersPerScan))
    }

    package mutating func nextScan(in report: FabricReport) -> ForwardingScan? { investigation.nextScan(in: report) }

    /// - Parameter earlierRates: in steps before the sender's interval; empty if that time was not recorded.
    package mutating func note(earlierRates: [Double], of sender: Sender) {
        // An earlier storm is not usual. Without a past, there is no rise.
        senders[sender.port]?.usualRate = earlierRates.ordered().dropFirst(earlierRates.count / 3).first ?? .infinity
    }

    package mutating func note(_ frames: [FloodedFrames], of scan: ForwardingScan, in report: FabricReport) {
        let scanned = Set(scan.agents)
        var emerging: Set<IPAddress> = []
        var traces: Set<SwitchPort> = []
        var harmless: Set<IPAddress> = []
        var storms: [SwitchPort: [Flood]] = [:]
        // What a sender that is younger than its incident has taken for its usual rate may be the storm itself.
        let incidentStarts: [FaultSite: Int64] = investigation.undecided
        senders = senders.filter { port, sender in
            sender.interval.lowerBound <= (incidentStarts[FaultSite(port)] ?? Int64.max)
        }
        let all: [Flood] = Flood.all(in: frames)
        let normal: Set<SwitchPort> = portsAtUsualRate(among: all)
        for sampled in all {
            let closing: [SwitchPort] = sampled.busyPorts.filter { report.hasComeUp($0, within: Self.closingTime) }
            // Only a new cable distinguishes a loop of other frames from redundant multicast.
            guard sampled.frames.reachesAllHosts || closing.count >= 2 || isPartOfLoop(sampled) else {
                harmless.formUnion(sampled.agents)
                continue
            }
            traces.formUnion(sampled.rates.filter { $1.peak >= Flood.rateMin && $1.samples > 1 }.keys)
            let flood: Flood = sampled.traced(in: report) { agent in
                !scanned.contains(agent) && report.liveness.isReporting(agent, at: scan.time)
            }
            guard !flood.ports.isEmpty else {
                if flood.frames.reachesAllHosts { emerging.formUnion(flood.agents) }
                followUpstream(sampled, in: report)
                continue
            }
            let cable: [SwitchPort]? =
                flood.circulates(in: report) ? closing : flood.newCable(among: closing, within: scan.window, in: report)
            if let cable {
                investigation.confirm(loop(of: flood, closedBy: cable, scan, in: report))
                followUpstream(flood, in: report)
                continue
            }
            guard flood.frames.reachesAllHosts, flood.rate >= Self.stormRateMin else { continue }
            if let port = knownOrigin(of: flood) ?? flood.origin(in: report) {
                storms[port, default: []].append(flood)
            } else if flood.busyPorts != flood.ports {
                // Its origin may be among the ports at which it has not lasted long enough yet.
                emerging.formUnion(flood.agents)
            }
        }
        harmlesslyFlooded.subtract(scanned)
        harmlesslyFlooded.formUnion(harmless.subtracting(traces.map(\.agent)))
        let open = Set(investigation.current.map(\.site.port) + investigation.undecided.keys.map(\.port))
        senders = senders.filter { port, _ in
            if storms[port] != nil || open.contains(port) || normal.contains(port) && traces.contains(port) {
                return true
            }
            return !scanned.contains(port.agent) && report.liveness.isReporting(port.agent, at: scan.time)
        }
        for port in normal { senders[port]?.isCalm = true }
        for (port, floods) in storms.ordered(by: { $0.key < $1.key }) where !normal.contains(port) {
            let isDecided: Bool = judge(floods, at: port, scan, in: report)
            if !isDecided { emerging.formUnion(floods.flatMap { $0.agents }) }
            guard !isDecided || isPartOfFault(port) else { continue }
            investigation.suspects.implicate([port.agent], at: scan.time)
            followUpstream(floods[0], in: report)
        }
        investigation.note(scan, emergingAt: emerging)
        investigation.conclude(scan, traces: traces.subtracting(normal), in: report)
    }

    /// Whether a switch may be flooded by a fault whose scans have not shown it.
    func mayHaveReached(_ agent: IPAddress, since start: Int64) -> Bool {
        investigation.suspects.hasRisen(agent, since: start) && !harmlesslyFlooded.contains(agent)
    }

    /// Has the next scans include a few of its switches, and all from which those receive it.
    private mutating func followUpstream(_ flood: Flood, in report: FabricReport) {
        let first: [SwitchPort] = Array(flood.ports.prefix(Self.followedPortsMax))
        let earlier: [SwitchPort] = flood.ports.filter { investigation.suspects.isImplicated($0.agent, in: report) }
        let upstream: [IPAddress] = (first + earlier).compactMap(report.switchBeyond)
        investigation.suspects.implicate(upstream, at: report.time)
        investigation.suspects.implicate(first.map(\.agent), at: report.time)
    }

    private func isPartOfFault(_ port: SwitchPort) -> Bool {
        investigation.current.contains { $0.ports.contains(port) }
    }

    /// The ports whose senders flood all the time, and no more than that now.
    private func portsAtUsualRate(among floods: [Flood]) -> Set<SwitchPort> {
        let usual: [SwitchPort: Sender] = senders.filter { port, sender in
            guard let rate = sender.usualRate, rate.isFinite, rate > 0 else { return false }
            return floods.allSatisfy { !$0.frames.reachesAllHosts || $0.rates[port]?.peak ?? 0 < 2 * rate }
        }
        return Set(usual.keys)
    }

    /// A scan may lack the samples of a storm's own switch, and the next switch then looks like its origin.
    private func knownOrigin(of flood: Flood) -> SwitchPort? {
        let origins: [SwitchPort] = investigation.current.filter { $0.kind == .broadcastStorm }.map(\.site.port)
        return origins.first { senders[$0] != nil && senders[$0]?.source == flood.source }
    }

    private func isPartOfLoop(_ flood: Flood) -> Bool {
        guard !flood.ports.isEmpty else { return false }
        return investigation.current.contains { $0.kind == .bridgingLoop && $0.ports.isSuperset(of: flood.ports) }
    }

    private func loop(of flood: Flood, closedBy closing: [SwitchPort], _ scan: ForwardingScan, in report: FabricReport)
        -> ForwardingFault
    {
        // Of a rack that has booted, only the ports that came up last.
        let times: [Int64] = closing.map { report.state(of: $0)?.counters.statusSince ?? 0 }
        let earliest: Int64 = (times.max() ?? 0) - scan.window
        let latest: [SwitchPort] = zip(closing, times).filter { $1 >= earliest }.map(\.0)
        let withPeers: [SwitchPort] = Set(latest + latest.compactMap { report.survey.link(at: $0)?.peer }).ordered()
        let entries: [SwitchPort] = flood.entries(in: report)
        let all: [SwitchPort] = Set(flood.ports + flood.busyPorts).ordered()
        let named: [SwitchPort] = [withPeers, entries].first { !$0.isEmpty } ?? all
        let list: String = named.map { report.location(of: $0).description }.enumeration
        let verb: String = named.count == 1 ? "has" : "have"
        let ports: String = latest.isEmpty ? list : "\(list), which \(verb) just come up"
        return ForwardingFault(
            kind: .bridgingLoop, site: FaultSite(named[0]), peer: named.count == 2 ? named[1] : nil,
            vlan: flood.frames.vlan, start: scan.interval.lowerBound,
            description: "Bridging loop\(flood.vlanPhrase) through \(ports): \(flood.frames.name) circulate",
            rate: flood.rate, ports: Set(all + named), agents: flood.agents, seen: scan.time,
            newPorts: withPeers)
    }

    /// - Returns: false while it is undecided.
    private mutating func judge(_ floods: [Flood], at port: SwitchPort, _ scan: ForwardingScan, in report: FabricReport)
        -> Bool
    {
        let largest: Flood = floods[0]
        let incidentStart: Int64? = investigation.undecided[FaultSite(port)]
        let start: Int64 = min(incidentStart ?? Int64.max, scan.interval.lowerBound)
        var sender: Sender = senders[port] ?? Sender(port: port, source: largest.source, interval: start..<scan.time)
        defer { senders[port] = sender }
        if isPartOfFault(port) {
            // The recent past of a confirmed fault is the fault itself.
            if sender.usualRate == nil { sender.usualRate = .infinity }
        } else {
            guard let usual = sender.usualRate else { return false }
            if incidentStart == nil {
                // Without a past, a later rise is measured from the present.
                if usual.isInfinite { sender.usualRate = largest.rate }
                if sender.isCalm { sender.interval = scan.interval }
                sender.isCalm = largest.rate < Self.stormFactor * usual
                guard !sender.isCalm else { return true }
                // Hosts have bursts, which a loop does not.
                guard scan.time - sender.interval.upperBound >= scan.step else { return false }
            }
        }
        let source: String = largest.source?.description ?? "a host with changing MAC addresses"
        let others: String = floods.count > 1 ? " and \(floods.count - 1) more" : ""
        let verb: String = floods.count > 1 ? "send" : "sends"
        let description: String = """
            Broadcast storm\(largest.vlanPhrase): \(source)\(others) at \(report.location(of: port)) \
            \(verb) \(largest.frames.name)
            """
        investigation.confirm(
            ForwardingFault(
                kind: .broadcastStorm, site: FaultSite(port), vlan: largest.frames.vlan,
                start: sender.interval.lowerBound, description: description, rate: floods.reduce(0) { $0 + $1.rate },
                ports: [port], agents: Set(floods.flatMap { $0.agents }), seen: scan.time))
        return true
    }
}

extension Flood {
    fileprivate var vlanPhrase: String { frames.vlan == 0 ? "" : " in VLAN \(frames.vlan)" }
}

extension FabricReport {
    fileprivate func hasComeUp(_ port: SwitchPort, within age: Int64) -> Bool {
        guard let poll = state(of: port)?.counters else { return false }
        return poll.status == .up && poll.hasChanged && time - poll.statusSince < age
    }
}
