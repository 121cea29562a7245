// The rule for a black hole at a port: a link that carried traffic discards all that it receives, in one VLAN or in
// all, and that traffic has not moved elsewhere. A standby port has carried none, an access list lets the rest pass,
// and after a change of the spanning tree the same hosts communicate over other ports.

package import AgentRecords
package import Bytes

package struct DiscardingPorts: Sendable {
    /// A port that discards, and has stopped forwarding. Its site has no VLAN if only the counters show that.
    package struct Stop: Sendable {
        package let site: FaultSite
        package let start: Int64
        /// The switches at which its traffic would show if it had moved.
        package let nearby: [IPAddress]
        let isKnown: Bool
        /// The discards of the latest poll, and the start of its interval. Unit: packets per second.
        let countedRate: Double?, countedSince: Int64?
    }

    /// Some sampled traffic in one interval.
    package struct Amount: Sendable {
        package var samples: Int = 0
        /// Unit: packets per second.
        package var rate: Double = 0

        package init() {}
    }

    package struct Evidence: Sendable {
        /// The unicasts that the port forwarded before the stop.
        package var former = Amount()
        /// All that it has discarded since.
        package var discarded = Amount()
        /// In the `comparedInterval`: the unicasts that it discards, and those of the former hosts that other ports
        /// receive and forward.
        package var discardedUnicasts = Amount(), elsewhere: [SwitchPort: Amount] = [:]
        /// The former rate of the hosts that `elsewhere` covers; nil without such an interval.
        package var followedRate: Double?
        /// What both ends of the link forwarded before the stop, if the port itself has no such samples.
        package var formerAtOtherPorts = Amount()

        package init() {}
    }

    var investigation = Investigation()
    /// The links whose latest counters show that they discard all.
    private var stopped: Set<SwitchPort> = []
    /// When each stop was last judged.
    private var judged: [FaultSite: Int64] = [:]
    /// When ports were last found to have been idle, or their traffic to have moved.
    private(set) var unneeded: [SwitchPort: Int64] = [:]
    /// When the traffic of a stop was last seen elsewhere beyond doubt. It may have ended since.
    private var rerouted: [FaultSite: Int64] = [:]

    /// Hosts soon stop sending to a peer that does not answer, so few samples follow.
    private static let discardedSamplesMin: Int = 5
    /// Where so many samples are expected, none at all occur three times in 10,000.
    private static let expectedSamplesMin: Double = 8
    /// So many samples elsewhere prevent a page, if their rate exceeds that of the discards by this factor.
    private static let movedSamplesMin: Int = 3, movedFactor: Double = 3
    /// An older stop is not judged: its hosts may have ended their traffic since it moved.
    private static let comparedWindows: Int64 = 6
    private static let stopsPerScan: Int = 32
    fileprivate static let nearbyMax: Int = 64
    /// Without any discards for so long, the state of a black hole is unknown.
    private static let lifetime: Int64 = 600 * second

    package mutating func nextScan(in report: FabricReport) -> ForwardingScan? { investigation.nextScan(in: report) }

    /// The signs of a switch may not rise with a new stop, for example if another of its ports is on standby.
    mutating func noteStoppedLinks(in report: FabricReport) {
        let current = Set(report.inputDiscards.keys.filter(report.hasStoppedLink))
        for port in current.subtracting(stopped) { investigation.suspects.noteRise(of: port.agent, at: report.time) }
        stopped = current
    }

    /// The starts of the black holes that are confirmed, or have an open incident.
    private var known: [FaultSite: Int64] {
        let confirmed = Dictionary(investigation.current.map { ($0.site, $0.start) }, uniquingKeysWith: min)
        return confirmed.merging(investigation.undecided) { first, _ in first }
    }

    /// The sites whose forwarded traffic has to be read.
    /// - Parameter sampled: those with samples of discarded packets.
    package func sites(sampled: [FaultSite], _ scan: ForwardingScan, in report: FabricReport) -> [FaultSite] {
        let scanned = Set(scan.agents)
        let known: [FaultSite] = known.keys.filter { scanned.contains($0.port.agent) }
        // One kind of evidence for each port, so that it has one problem. Counters also show a few retries.
        let knownPorts = Set(known.map(\.port))
        let counted: [SwitchPort] = report.inputDiscards.keys.filter { port in
            scanned.contains(port.agent) && !knownPorts.contains(port) && report.hasStoppedLink(at: port)
        }
        let countedPorts = Set(counted + known.filter { $0.vlan == nil }.map(\.port))
        let links: [FaultSite] = sampled.filter {
            !countedPorts.contains($0.port) && report.switchBeyond($0.port) != nil
        }
        return Set(known + links + counted.map { FaultSite($0) }).ordered()
    }

    /// Ends the black holes that forward again.
    /// - Parameter forwarded: the time of each site's latest forwarded sample.
    /// - Returns: the stops to judge now.
    package mutating func note(
        _ sites: [FaultSite], forwarded: [FaultSite: Int64], _ scan: ForwardingScan, in report: FabricReport
    ) -> [Stop] {
        let known: [FaultSite: Int64] = known
        var stops: [Stop] = []
        for site in sites {
            let counted: PortFault? = site.vlan == nil ? report.totalDiscards(at: site.port) : nil
            let polling: Int64 = report.liveness.pollingInterval(site.port.agent)
            // The times of a capture may begin at zero, and the interval before a stop must not be reversed.
            let countedStart: Int64? = counted.map { max(0, $0.start - polling) }
            guard let start = known[site] ?? countedStart ?? forwarded[site] else { continue }
            let resumed: Int64 = start + scan.step
            let isForwarding: Bool =
                site.vlan == nil ? report.receivesWithoutDiscards(at: site.port) : forwarded[site] ?? .min > resumed
            let status: PortPoll.Status? = report.state(of: site.port)?.counters.status
            if isForwarding || status == .down || status == .disabled {
                clear(site, by: scan, in: report)
            } else if known[site] != nil || Self.isNew(site.port, start: start, scan, in: report) {
                let nearby: [IPAddress] = Array(report.switches(around: site.port).prefix(Self.nearbyMax))
                let polled: Int64? = site.vlan == nil ? report.state(of: site.port)?.counters.polled : nil
                stops.append(
                    Stop(
                        site: site, start: start, nearby: nearby, isKnown: known[site] != nil,
                        countedRate: counted?.value, countedSince: polled.map { $0 - polling }))
            }
        }
        let recent: [Stop] = stops.filter { scan.time - $0.start < 2 * scan.window }
        investigation.note(scan, emergingAt: Set(recent.map(\.site.port.agent)))
        investigation.end { abs(scan.time - $0.seen) > Self.lifetime }
        judged = judged.filter { abs(scan.time - $1) < Self.lifetime }
        unneeded = unneeded.filter { abs(scan.time - $1) < Self.lifetime }
        rerouted = rerouted.filter { abs(scan.time - $1) < Self.lifetime }
        func turn(_ stop: Stop) -> (Int, Int64, FaultSite) {
            (stop.isKnown ? 1 : 0, judged[stop.site] ?? 0, stop.site)
        }
        // Convergence takes less than a window. The stops that wait for their turn remain under suspicion.
        let due: [Stop] = stops.filter { scan.time - $0.start >= scan.window }.ordered { turn($0) < turn($1) }
        let waiting: [Stop] = due.dropFirst(Self.stopsPerScan).filter { judged[$0.site] == nil }
        investigation.suspects.implicate(waiting.map(\.site.port.agent), at: scan.time)
        return Array(due.prefix(Self.stopsPerScan))
    }

    private static func isNew(_ port: SwitchPort, start: Int64, _ scan: ForwardingScan, in report: FabricReport) -> Bool
    {
        (scan.step...comparedWindows * scan.window).contains(scan.time - start) && !report.hasLostPath(port, at: start)
    }

    /// The time since the network would have converged; nil if that is too short to show the former traffic.
    package static func comparedInterval(of stop: Stop, formerSamplesPerSecond rate: Double, _ scan: ForwardingScan)
        -> Range<Int64>?
    {
        let converged: Int64 = max(stop.start + scan.window / 2, scan.time - comparedWindows * scan.window)
        var starts: [Int64] = [converged]
        // Hosts send less and less, so earlier samples would exceed the counters, as if the traffic had moved.
        if let counted = stop.countedSince { starts = [max(counted, converged)] + (stop.isKnown ? [] : starts) }
        let start: Int64? = starts.first { rate * Double(scan.time - $0) / Double(second) >= expectedSamplesMin }
        return start.map { $0..<scan.time }
    }

    package mutating func judge(_ stop: Stop, by evidence: Evidence, _ scan: ForwardingScan, in report: FabricReport) {
        judged[stop.site] = scan.time
        let port: SwitchPort = stop.site.port
        let arriving: Double = stop.countedRate ?? evidence.discardedUnicasts.rate
        let moved: Int = movedSamples(from: port, arriving: arriving, evidence)
        if moved >= Self.movedSamplesMin || Self.wasIdle(arriving: arriving, evidence) { unneeded[port] = scan.time }
        if Double(moved) >= Self.expectedSamplesMin { rerouted[stop.site] = scan.time }
        if moved >= LossLimits.samplesMin { return clear(stop.site, by: scan, in: report) }
        let isConfirmed: Bool = investigation.current.contains { $0.site == stop.site }
        let samplesMin: Int = stop.isKnown ? 1 : Self.discardedSamplesMin
        guard stop.countedRate != nil || evidence.discarded.samples >= samplesMin else { return }
        if !isConfirmed {
            guard evidence.followedRate != nil, moved < Self.movedSamplesMin else { return }
            guard stop.isKnown || (rerouted[stop.site] ?? Int64.min) < stop.start else { return }
            let ends: [IPAddress] = [port.agent] + [report.switchBeyond(port)].compactMap(\.self)
            guard ends.allSatisfy({ report.wouldHaveSampled($0, in: scan) }) else { return }
            // Routers have other MAC addresses on each link, so only its absence shows that traffic was rerouted.
            let frames: PortFrames = report.state(of: port)?.frames ?? PortFrames()
            let isRouted: Bool = frames.isPointToPoint && frames.receivesRoutedPackets
            guard !isRouted || arriving >= evidence.former.rate / 4 else { return }
        }
        let peer: SwitchPort? = report.survey.link(at: port)?.peer
        let vlan: String = stop.site.vlan.flatMap { $0 == 0 ? nil : " in VLAN \($0)" } ?? ""
        let sender: String = peer.map { " from \(report.location(of: $0))" } ?? ""
        investigation.confirm(
            ForwardingFault(
                kind: .blackHole, site: stop.site, peer: peer, start: stop.start,
                description: "Black hole: \(report.location(of: port)) discards all that it receives\(vlan)\(sender)",
                rate: max(evidence.former.rate, arriving), ports: [port], agents: [port.agent], seen: scan.time))
    }

    /// Whether the port would have had samples, had it forwarded as much as it now discards.
    private static func wasIdle(arriving: Double, _ evidence: Evidence) -> Bool {
        let others: Amount = evidence.formerAtOtherPorts
        return others.rate > 0 && Double(others.samples) * arriving / others.rate >= expectedSamplesMin
    }

    /// The switches before a black hole still forward its traffic, but no more than it discards.
    private func movedSamples(from port: SwitchPort, arriving: Double, _ evidence: Evidence) -> Int {
        guard let followed = evidence.followedRate, followed > 0 else { return 0 }
        // Only the largest conversations are followed.
        let explainedRate: Double = Self.movedFactor * arriving * followed / evidence.former.rate
        let byAgent = Dictionary(grouping: evidence.elsewhere.filter { $0.key != port }, by: \.key.agent)
        let others = byAgent.filter { agent, inputs in
            agent == port.agent || inputs.reduce(0) { $0 + $1.value.rate } > explainedRate
        }
        return others.values.map { $0.reduce(0) { $0 + $1.value.samples } }.max() ?? 0
    }

    private mutating func clear(_ site: FaultSite, by scan: ForwardingScan, in report: FabricReport) {
        // The report of this scan still lists it, so only a later scan is evidence for its incident.
        guard !investigation.current.contains(where: { $0.site == site }) else {
            return investigation.end { $0.site == site }
        }
        investigation.clear(site, by: scan, in: report)
    }
}

extension FabricReport {
    /// The share of discards from which a port discards all, and up to which it may do so while it also counts them.
    private static let totalShare: Double = 0.9, countedTwiceShare: Double = 0.51

    /// The input discards of a port, if they are all that it receives.
    func totalDiscards(at port: SwitchPort) -> PortFault? {
        guard let state = state(of: port), !memory.accessLists.isFiltering(port) else { return nil }
        guard !memory.routingDrops.contains(port) else { return nil }
        guard let fault = state.faults?.active.first(where: { $0.kind == .inputDiscards && !$0.isFading }),
            CounterLimits.blackHole.isReached(by: fault.value, of: fault.reference)
        else { return nil }
        let share: Double = fault.value / fault.reference
        // A link that really loses half of its packets remains in use.
        let isCountedTwice: Bool = share <= Self.countedTwiceShare && state.counters.isUnusedForOutput
        return share >= Self.totalShare || isCountedTwice ? fault : nil
    }

    /// Whether the counters show that a link discards all, and its traffic can be looked for elsewhere. Without a known
    /// link, the port must have stopped sending too, which one that filters an attack has not.
    func hasStoppedLink(at port: SwitchPort) -> Bool {
        guard totalDiscards(at: port) != nil else { return false }
        if switchBeyond(port) != nil { return true }
        guard survey.inventory.devices.count <= DiscardingPorts.nearbyMax else { return false }
        guard let end = survey.inventory.endpoint(port.agent, port.ifIndex), let poll = state(of: port)?.counters else {
            return false
        }
        return survey.graph.kind(of: end) != .virtual && poll.outputRate < Impact.forwardingRateMin
    }

    fileprivate func receivesWithoutDiscards(at port: SwitchPort) -> Bool {
        guard let state = state(of: port), state.counters.inputRate >= Inventory.controlRate else { return false }
        let discards: PortFault? = state.faults?.active.first { $0.kind == .inputDiscards && !$0.isFading }
        return discards.map { $0.value < $0.reference / 4 } ?? true
    }

    /// Whether a failure that is reported by itself explains the discards: the switch has lost the port to which it
    /// forwarded, or LACP has taken the link out of service.
    fileprivate func hasLostPath(_ port: SwitchPort, at start: Int64) -> Bool {
        let inventory: Inventory = survey.inventory
        let ends: [SwitchPort] = [port] + [survey.link(at: port)?.peer].compactMap(\.self)
        let lacksPartner: Bool = ends.contains { end in
            let facts: DeviceFacts? = inventory.indexOfAgent[end.agent].flatMap { inventory.devices[$0].facts }
            return facts?.portsWithoutPartner.contains(end.ifIndex) == true
        }
        guard !lacksPartner else { return true }
        guard let device = faulty.indexOfAgent[port.agent] else { return false }
        let cycle: Int64 = liveness.pollingCycle(port.agent)
        let onset: ClosedRange<Int64> = start - cycle...start + 2 * cycle
        let failed: [PortState] = faulty.devices[device].ports.filter { other in
            other.counters.status != .up && other.counters.hasChanged && onset.contains(other.counters.statusSince)
        }
        guard !failed.isEmpty, let index = inventory.indexOfAgent[port.agent] else { return false }
        func isLink(_ other: PortState) -> Bool { switchBeyond(SwitchPort(port.agent, other.ifIndex)) != nil }
        // The reboot of one host among several takes no path away.
        let hasOtherHosts: Bool = inventory.devices[index].ports.contains { other in
            other.counters.status == .up && other.frames.comeFromOneHost && !isLink(other)
        }
        return failed.contains(where: isLink) || !hasOtherHosts
    }

    /// The switches at both ends of a link, followed by their neighbors. Without a known link, any may be among them.
    fileprivate func switches(around port: SwitchPort) -> [IPAddress] {
        guard let peer = switchBeyond(port) else {
            return [port.agent] + survey.inventory.devices.map { $0.agent }.filter { $0 != port.agent }
        }
        let ends: [IPAddress] = [port.agent, peer]
        let devices: [Int] = ends.compactMap { survey.inventory.indexOfAgent[$0] }
        let neighbors: [Int] = devices.flatMap { survey.links.ends(of: $0) }.compactMap(\.far?.device)
        return ends + Set(neighbors).subtracting(devices).map { survey.inventory.devices[$0].agent }.ordered()
    }
}

extension PortPoll {
    /// Whether it sends only control traffic, or far less than it receives.
    var isUnusedForOutput: Bool { outputRate < max(Impact.forwardingRateMin, inputRate / 10) }
}
