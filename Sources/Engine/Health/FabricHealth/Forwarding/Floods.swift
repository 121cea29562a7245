// The rule for bridging loops and broadcast storms. In a loop, the frames of one source arrive from several directions.
// In a storm they enter at one port, far more often than they used to.

package import AgentRecords
package import Bytes

package struct Floods: Sendable {
    /// A host that floods at a high rate, which may be its usual one.
    package struct Sender: Sendable {
        package let port: SwitchPort
        package let source: MACAddress
        /// The scan that first showed it.
        package let interval: Range<Int64>
        /// Unit: packets per second.
        fileprivate var usualRate: Double?
    }

    var investigation = Investigation()
    private var senders: [SwitchPort: Sender] = [:]

    /// Unit: packets per second.
    private static let stormRateMin: Double = 2 * Flood.rateMin
    /// A storm exceeds the usual rate by this factor.
    private static let stormFactor: Double = 10
    /// A loop fills with the next broadcast after its last port has come up.
    private static let closingTime: Int64 = 600 * second
    private static let sendersPerScan: Int = 8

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
        var storms: [SwitchPort: [Flood]] = [:]
        let all: [Flood] = Flood.all(in: frames)
        let normal: Set<SwitchPort> = portsAtUsualRate(among: all)
        for flood in all {
            let closing: [SwitchPort] = flood.busyPorts.filter { report.hasComeUp($0, within: Self.closingTime) }
            // Only a new cable distinguishes a loop of other frames from redundant multicast.
            guard flood.frames.reachesAllHosts || closing.count >= 2 || isPartOfLoop(flood) else { continue }
            traces.formUnion(flood.rates.filter { $1.peak >= Flood.rateMin && $1.samples > 1 }.keys)
            let upstream: [IPAddress] = flood.ports.compactMap(report.switchBeyond)
            let unscanned: [IPAddress] = upstream.filter {
                !scanned.contains($0) && report.liveness.isReporting($0, at: scan.time)
            }
            if flood.ports.isEmpty || !unscanned.isEmpty {
                if flood.frames.reachesAllHosts { emerging.formUnion(flood.busyPorts.map(\.agent)) }
                investigation.suspects.implicate(upstream, at: scan.time)
            } else if flood.circulates(in: report) {
                investigation.confirm(loop(of: flood, closedBy: closing, scan, in: report))
            } else if let cable = flood.newCable(among: closing, within: scan.window, in: report) {
                investigation.confirm(loop(of: flood, closedBy: cable, scan, in: report))
            } else if flood.frames.reachesAllHosts, flood.rate >= Self.stormRateMin,
                let port = knownOrigin(of: flood) ?? flood.origin(in: report)
            {
                storms[port, default: []].append(flood)
            }
        }
        let open = Set(investigation.current.map(\.site.port) + investigation.undecided.keys.map(\.port))
        senders = senders.filter { port, _ in
            if storms[port] != nil || open.contains(port) || normal.contains(port) && traces.contains(port) {
                return true
            }
            return !scanned.contains(port.agent) && report.liveness.isReporting(port.agent, at: scan.time)
        }
        for (port, floods) in storms.ordered(by: { $0.key < $1.key }) where !normal.contains(port) {
            if !judge(floods, at: port, scan, in: report) { emerging.formUnion(floods.flatMap(\.ports).map(\.agent)) }
        }
        investigation.note(scan, emergingAt: emerging)
        investigation.conclude(scan, traces: traces.subtracting(normal), in: report)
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
        return origins.first { senders[$0]?.source == flood.frames.source }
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
            rate: flood.rate, ports: Set(all + named), agents: Set(all.map(\.agent)), seen: scan.time,
            newPorts: withPeers)
    }

    /// - Returns: false while it is undecided.
    private mutating func judge(_ floods: [Flood], at port: SwitchPort, _ scan: ForwardingScan, in report: FabricReport)
        -> Bool
    {
        let largest: Flood = floods[0]
        let sender: Sender = senders[port] ?? Sender(port: port, source: largest.frames.source, interval: scan.interval)
        senders[port] = sender
        let isKnown: Bool =
            investigation.undecided[FaultSite(port)] != nil
            || investigation.current.contains { $0.ports.contains(port) }
        // The recent past of a known storm is the storm itself.
        if isKnown, sender.usualRate == nil { senders[port]?.usualRate = .infinity }
        if !isKnown {
            guard let usual = sender.usualRate else { return false }
            guard largest.rate >= Self.stormFactor * usual else { return true }
            // Hosts have bursts, which a loop does not.
            guard scan.time - sender.interval.upperBound >= scan.step else { return false }
        }
        let others: String = floods.count > 1 ? " and \(floods.count - 1) more" : ""
        let verb: String = floods.count > 1 ? "send" : "sends"
        let description: String = """
            Broadcast storm\(largest.vlanPhrase): \(largest.frames.source)\(others) at \(report.location(of: port)) \
            \(verb) \(largest.frames.name)
            """
        investigation.confirm(
            ForwardingFault(
                kind: .broadcastStorm, site: FaultSite(port), vlan: largest.frames.vlan,
                start: sender.interval.lowerBound, description: description, rate: floods.reduce(0) { $0 + $1.rate },
                ports: [port], agents: Set(floods.flatMap(\.ports).map(\.agent)), seen: scan.time))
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
