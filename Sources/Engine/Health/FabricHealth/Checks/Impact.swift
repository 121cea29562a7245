// What the loss of a port, a link or several switches means for the traffic.

internal import AgentRecords
internal import Bytes

struct Impact {
    /// How many of some cables still work, and their utilization.
    private struct Remainder {
        let up: Int, total: Int
        let utilization: Float?

        func text(_ noun: String) -> String {
            "\(up) of \(total) \(noun) left" + (utilization.map { ", \(Double($0).percent) utilized" } ?? "")
        }
    }

    private let report: FabricReport
    private var inventory: Inventory { report.survey.inventory }
    private var linksLeft: [Int: Remainder] = [:]
    private var failureTimes: [Int: [Int64]] = [:]
    private var uplinksOfDevice: [Int: [Endpoint]] = [:]

    /// A computer at a desk stays within these. Unit: bits per second.
    private static let desk = (speed: Float(10e9), utilization: Float(0.001))
    /// So many ports do not go down together by chance.
    private static let simultaneousMin = 4
    /// A switch is cut off if it forwards less than this share of what its failed port carried.
    private static let cutOffShare: Float = 0.1
    /// Less may be only the control traffic of a standby link. Unit: bits per second.
    static let forwardingRateMin: Float = 100e3
    private static let namesMax = 3
    /// Up to this utilization, the other uplinks have room for the traffic of a failed one.
    private static let spareUtilization: Float = 0.5
    /// The longest silence that a switch's idleness can explain. It covers polling intervals of up to two minutes.
    private static let idleSilenceMax = 150 * second

    init(_ report: FabricReport) { self.report = report }

    // MARK: Links

    /// Such as "leaf3 has 1 of 4 uplinks left, 92% utilized"; nil if neither switch has another link.
    mutating func ofLink(_ link: FabricLink) -> String? {
        let sides = link.ends.map { (end: $0, name: inventory.names[$0.device], links: links(of: $0.device)) }
        guard sides.contains(where: { $0.links.total > 1 }) else { return nil }
        for side in sides where side.links.up > 0 {
            let ends = uplinks(of: side.end.device)
            let left = remainder(of: ends)
            if ends.contains(side.end), left.up > 0 { return "\(side.name) has \(left.text("uplinks"))" }
        }
        let weakest = sides.min { $0.links.up < $1.links.up }
        return weakest.map { "\($0.name) has \($0.links.text("known links"))" }
    }

    /// A failed link is critical, unless its impact decides and is known to be small.
    mutating func severity(ofFailed link: FabricLink?) -> FabricProblem.Severity {
        guard report.gradesLinksByImpact, let link else { return .critical }
        let groups = link.ends.map { uplinks(of: $0.device) }.filter { $0.contains(where: link.ends.contains) }
        let isCovered = groups.map(remainder).allSatisfy { left in
            left.up >= 2 && 2 * left.up > left.total && left.utilization ?? 1 < Impact.spareUtilization
        }
        return isCovered && !groups.isEmpty ? .warning : .critical
    }

    private mutating func uplinks(of device: Int) -> [Endpoint] {
        if let known = uplinksOfDevice[device] { return known }
        let groups = report.survey.groups(of: device).filter { $0.name == "uplinks" }
        let found = groups.flatMap { $0.members.map(\.location) + $0.down }.compactMap(report.endpoint)
        uplinksOfDevice[device] = found
        return found
    }

    private mutating func links(of device: Int) -> Remainder {
        if let known = linksLeft[device] { return known }
        let links = report.survey.linksOfSwitch[inventory.devices[device].agent] ?? []
        let found = remainder(of: links.flatMap { report.survey.links[$0].ends }.filter { $0.device == device })
        linksLeft[device] = found
        return found
    }

    private func remainder(of ends: [Endpoint]) -> Remainder {
        func isDown(_ end: Endpoint) -> Bool {
            [.down, .disabled].contains(report.port(end)?.counters.status) || inventory.isBlockedByLACP(end)
        }
        let ports = ends.flatMap(inventory.physicalPorts)
        let up = ports.filter { !isDown($0) && report.survey.peers[$0].map(isDown) != true }
        let loads = up.compactMap { report.port($0)?.counters }.map { max($0.inputRate, $0.outputRate) / $0.speed }
        return Remainder(up: up.count, total: ports.count, utilization: loads.filter(\.isFinite).max())
    }

    // MARK: Ports without a known link

    /// Adjusts a warning by what the port led to.
    mutating func weigh(_ problem: inout FabricProblem, atEdge end: Endpoint) {
        guard let load = report.memory.formerLoads[inventory.switchPort(end)], let port = inventory[end] else {
            problem.isSeverityAssumed = true
            return
        }
        let leadsToNetwork = port.frames.seen > 0 && !port.frames.comeFromOneHost
        if leadsToNetwork, isCutOff(end.device, without: load) {
            problem.severity = .critical
            problem.summary += "; \(problem.location.node) has forwarded almost nothing since"
        } else if port.frames.comeFromOneHost, isDesk(end, load), !hasFailedWithOthers(end) {
            problem = problem.harmless("it carried little traffic")
        }
    }

    private func isCutOff(_ device: Int, without load: PortMemory.Load) -> Bool {
        guard load.rate >= Impact.forwardingRateMin else { return false }
        let rates = inventory.devices[device].ports.filter { $0.counters.status == .up }.map(\.counters.outputRate)
        let hasLinks = report.survey.linksOfSwitch[inventory.devices[device].agent]?.isEmpty == false
        return !hasLinks && rates.count > 1 && rates.reduce(0, +) < Impact.cutOffShare * load.rate
    }

    private func isDesk(_ end: Endpoint, _ load: PortMemory.Load) -> Bool {
        let agent = inventory.devices[end.device].agent
        let isStated = report.survey.statedKinds[agent]?[end.ifIndex] != nil
        let isRedundant = report.lag(of: inventory.location(end)) != nil
        guard !isStated, !isRedundant, !report.survey.hasDiscoveredLink(agent, end.ifIndex) else { return false }
        let speed = load.speed.isFinite ? load.speed : medianSpeed(of: end.device)
        return speed <= Impact.desk.speed && load.rate < Impact.desk.utilization * speed
    }

    /// Many agents report no speed for a port that is down.
    private func medianSpeed(of device: Int) -> Float {
        let speeds = inventory.devices[device].ports.map(\.counters.speed).filter(\.isFinite).ordered()
        return speeds.isEmpty ? .nan : speeds[speeds.count / 2]
    }

    private mutating func hasFailedWithOthers(_ end: Endpoint) -> Bool {
        guard let poll = report.port(end)?.counters, poll.status == .down else { return false }
        let device = inventory.devices[end.device]
        let times =
            failureTimes[end.device]
            ?? device.ports.map(\.counters).filter { $0.status == .down && $0.hasChanged }.map(\.statusSince)
        failureTimes[end.device] = times
        let cycle = report.liveness.pollingCycle(device.agent)
        return times.count { abs($0 - poll.statusSince) <= cycle } >= Impact.simultaneousMin
    }

    // MARK: Switches

    /// Gives the switches that fell silent together their likely cause, and postpones those that are only idle.
    func withCommonCauses(silent problems: [FabricProblem]) -> [FabricProblem] {
        var events: [[FabricProblem]] = []
        for problem in problems.ordered(by: { ($0.start, $0.id) < ($1.start, $1.id) }) {
            let cycle = problem.location.agent.map(report.liveness.pollingCycle) ?? 0
            if let first = events.last?.first, problem.start - first.start <= cycle {
                events[events.count - 1].append(problem)
            } else {
                events.append([problem])
            }
        }
        for index in events.indices where events[index].count > 1 {
            let cause = commonCause(of: events[index])
            for member in events[index].indices { events[index][member].commonCause = cause }
        }
        return events.flatMap { event in
            guard event.allSatisfy(mayPollLessOften) else { return event }
            return event.map { $0.postponed("it is idle, and its polling interval may be longer now") }
        }
    }

    /// An idle switch sends only counters, so a longer polling interval looks like silence. Its page can wait while
    /// its neighbors show that it is alive, and that no traffic depends on it.
    private func mayPollLessOften(_ silent: FabricProblem) -> Bool {
        // Unknown rates are no evidence of idleness.
        func isBusy(_ poll: PortPoll) -> Bool {
            poll.status == .up && !(Float.maximum(poll.inputRate, poll.outputRate) < Impact.forwardingRateMin)
        }
        guard report.time - silent.start < Impact.idleSilenceMax else { return false }
        guard let agent = silent.location.agent, let device = inventory.indexOfAgent[agent] else { return false }
        guard !inventory.devices[device].ports.contains(where: { isBusy($0.counters) }) else { return false }
        let polls = pollsOfNeighbors(at: border(of: [silent]))
        // LLDP frames can be further apart than polls.
        let wasPostponed = report.problems.contains { $0.severity == .info && $0.id == silent.id }
        let sendsControlFrames = polls.contains { $0.inputRate > 0 || wasPostponed }
        return sendsControlFrames && polls.allSatisfy { $0.status == .up && !isBusy($0) }
    }

    /// The ends of their links at switches that still report.
    private func border(of silent: [FabricProblem]) -> [Endpoint] {
        let links = silent.compactMap(\.location.agent).flatMap { report.survey.linksOfSwitch[$0] ?? [] }
        return links.flatMap { report.survey.links[$0].ends }.filter {
            report.liveness.isReporting(inventory.devices[$0.device].agent, at: report.time)
        }
    }

    private func pollsOfNeighbors(at border: [Endpoint]) -> [PortPoll] {
        border.flatMap(inventory.physicalPorts).compactMap { report.port($0)?.counters }.filter {
            $0.status != .unknown
        }
    }

    private func commonCause(of silent: [FabricProblem]) -> String? {
        func list(_ names: [String]) -> String {
            let names = Set(names).ordered()
            let rest = names.count - Impact.namesMax
            return names.prefix(Impact.namesMax).joined(separator: ", ") + (rest > 0 ? " and \(rest) more" : "")
        }
        let border = border(of: silent)
        let polls = pollsOfNeighbors(at: border)
        guard !polls.isEmpty else { return nil }
        let links = "links from \(list(border.map { inventory.names[$0.device] })) to silent switches"
        let down = polls.count { $0.status != .up }
        if down == 0 { return "The \(links) are up: check the management network" }
        return "\(down) of \(polls.count) \(links) are down: check their power"
    }
}
