// The state of one rule between its scans: whom it suspects, which faults it has confirmed, and which it has ruled out.
// None of this is stored. A new leader learns from the open incidents what to look at again.

package import AgentRecords
internal import Bytes

/// Where a fault is. Only black holes are distinguished by their VLAN.
package struct FaultSite: Hashable, Comparable, Sendable {
    package let port: SwitchPort
    package let vlan: Int?

    package init(_ port: SwitchPort, vlan: Int? = nil) {
        self.port = port
        self.vlan = vlan
    }

    package static func < (a: FaultSite, b: FaultSite) -> Bool { (a.port, a.vlan ?? -1) < (b.port, b.vlan ?? -1) }
}

struct ForwardingFault: Sendable {
    let kind: FabricProblem.Kind
    let site: FaultSite
    var peer: SwitchPort?
    var vlan: Int?
    let start: Int64
    /// The summary without the rate.
    let description: String
    /// Of the flooded or lost traffic. Unit: packets per second.
    var rate: Double
    /// The ports that take part in it, and the switches that it affects.
    var ports: Set<SwitchPort>, agents: Set<IPAddress>
    /// The latest scan that showed it.
    var seen: Int64
    /// The ports that have closed a loop by coming up.
    var newPorts: [SwitchPort] = []
    var hasEnded: Bool = false

    /// Sampling shows other parts of a loop each time, and a loop may lose one direction, which leaves a storm.
    fileprivate func continues(as found: ForwardingFault) -> Bool {
        if kind == .blackHole { return site == found.site }
        let isSameKind: Bool = kind == found.kind || kind == .bridgingLoop && vlan == found.vlan
        return isSameKind && !ports.isDisjoint(with: found.ports)
    }
}

struct Investigation: Sendable {
    var suspects = SuspectSwitches()
    /// Those that have ended remain for a while, because they still explain their effects.
    private(set) var faults: [ForwardingFault] = []
    /// The sites of incidents that wait for evidence: when the fault began, and when that was last requested.
    private var awaited: [FaultSite: (start: Int64, requested: Int64)] = [:]
    /// The interval of the latest scan that has ruled out an awaited fault.
    private var cleared: [FaultSite: Range<Int64>] = [:]

    static let faultsMax: Int = 2_000
    /// Longer than the unplugged ports of a loop are reported.
    private static let endedLifetime: Int64 = LinkProblems.edgeLifetime + 600 * second
    /// So many ports of a fault have their switches in every scan.
    private static let scannedPortsMax: Int = 32
    private static let requestLifetime: Int64 = 60 * second

    var current: [ForwardingFault] { faults.filter { !$0.hasEnded } }

    /// The starts of the awaited faults that no scan has ruled out.
    var undecided: [FaultSite: Int64] { awaited.filter { cleared[$0.key] == nil }.mapValues(\.start) }

    mutating func recheck(_ site: FaultSite, start: Int64, at now: Int64) {
        if awaited[site]?.start != start { cleared[site] = nil }
        awaited[site] = (start, now)
        suspects.implicate([site.port.agent], at: now)
    }

    mutating func nextScan(in report: FabricReport) -> ForwardingScan? {
        let now: Int64 = report.time
        awaited = awaited.filter { abs(now - $1.requested) < Self.requestLifetime }
        cleared = cleared.filter { awaited[$0.key] != nil }
        faults.removeAll { $0.hasEnded && abs(now - $0.seen) > Self.endedLifetime }
        for fault in current {
            let ports: [SwitchPort] = [fault.site.port] + Array(fault.ports.ordered().prefix(Self.scannedPortsMax))
            suspects.implicate(ports.map(\.agent), at: now)
        }
        let hasFaults: Bool = !current.isEmpty
        return suspects.nextScan(in: report, hasFaults: hasFaults)
    }

    func isEmerging(at agent: IPAddress) -> Bool { suspects.isEmerging(at: agent) }

    mutating func note(_ scan: ForwardingScan, emergingAt agents: Set<IPAddress>) {
        suspects.note(scan, emergingAt: agents)
    }

    /// A known fault retains its location, its start and its description.
    mutating func confirm(_ found: ForwardingFault) {
        cleared[found.site] = nil
        guard let index = faults.firstIndex(where: { !$0.hasEnded && $0.continues(as: found) }) else {
            if faults.count >= Self.faultsMax { faults.removeAll(where: \.hasEnded) }
            if faults.count < Self.faultsMax { faults.append(found) }
            return
        }
        // One scan can show a fault in several parts, such as the frames of each source.
        faults[index].rate = found.rate + (faults[index].seen == found.seen ? faults[index].rate : 0)
        faults[index].ports.formUnion(found.ports)
        faults[index].agents.formUnion(found.agents)
        faults[index].seen = found.seen
    }

    mutating func end(where isOver: (ForwardingFault) -> Bool) {
        for index in faults.indices where !faults[index].hasEnded { faults[index].hasEnded = isOver(faults[index]) }
    }

    /// Ends the faults that scans have stopped showing, and rules out those of which no trace is left.
    mutating func conclude(_ scan: ForwardingScan, traces: Set<SwitchPort>, in report: FabricReport) {
        let scanned = Set(scan.agents)
        end { scan.isComplete && scanned.contains($0.site.port.agent) && abs(scan.time - $0.seen) > scan.window / 2 }
        for site in awaited.keys where scanned.contains(site.port.agent) {
            if traces.contains(site.port) { cleared[site] = nil } else { clear(site, by: scan, in: report) }
        }
    }

    mutating func clear(_ site: FaultSite, by scan: ForwardingScan, in report: FabricReport) {
        if report.wouldHaveSampled(site.port.agent, in: scan) { cleared[site] = scan.interval }
    }

    func check(_ site: FaultSite, since: Int64) -> CheckResult {
        guard let interval = cleared[site], interval.upperBound > since else { return .unknown }
        return .healthy(since: interval.lowerBound)
    }
}

extension FabricReport {
    /// Whether the absence of samples in a scan is evidence.
    func wouldHaveSampled(_ agent: IPAddress, in scan: ForwardingScan) -> Bool {
        guard scan.isComplete, let heard = liveness.heard(agent) else { return false }
        let latestPoll: Int64 = scan.time - max(scan.window / 2, liveness.pollingCycle(agent))
        guard heard.lowerBound <= scan.interval.lowerBound, heard.upperBound >= latestPoll else { return false }
        let blinding: [FabricProblem.Kind] = [.samplingStopped, .subAgentSilent]
        return !problems.contains { blinding.contains($0.kind) && $0.location.agent == agent }
    }

    /// The monitored switch at the other end of a port's link.
    func switchBeyond(_ port: SwitchPort) -> IPAddress? {
        survey.neighbor(of: port.agent, port.ifIndex).flatMap { survey.isServer($0) ? nil : $0 }
    }

    func location(of port: SwitchPort) -> NetworkLocation { location(agent: port.agent, ifIndex: port.ifIndex) }

    func state(of port: SwitchPort) -> PortState? {
        survey.inventory.endpoint(port.agent, port.ifIndex).flatMap(self.port)
    }
}

extension [String] {
    private static let enumeratedMax: Int = 4

    /// Such as "a, b and c".
    var enumeration: String {
        let shown: [String] = count > Self.enumeratedMax ? prefix(3) + ["\(count - 3) more"] : self
        guard let last = shown.last, shown.count > 1 else { return shown.joined() }
        return shown.dropLast().joined(separator: ", ") + " and " + last
    }
}
