// What a burst means, for verdicts, incidents and the suspects of GPU jobs alike; and the bursts of the last minutes.

package import AgentRecords
internal import Bytes
package import NetworkModel

/// - `senders`: the number of input ports that took part.
package typealias PortBurst = (burst: Burst, period: Range<Int64>, senders: Int)

extension FabricSurvey {
    /// Fails if traffic from several ports competed for the port. The bottleneck of a single sender is its own link.
    func check(_ found: PortBurst, at port: SwitchPort) -> CheckResult {
        guard found.burst.isFull, let end = inventory.endpoint(port.agent, port.ifIndex) else { return .unknown }
        guard found.senders > 1 else { return .healthy(since: found.period.lowerBound) }
        let isCollision = isChosenByHash(port, end)
        guard isCollision || !carriesRDMA(end) else { return .healthy(since: found.period.lowerBound) }
        let location = inventory.location(end)
        let text = "flows from \(found.senders) ports filled it for \(found.burst.seconds.brief) s"
        var problem = FabricProblem(
            isCollision ? .hashCollision : .saturation, .warning, at: location, variant: "burst:out",
            start: found.period.lowerBound, "\(isCollision ? "ECMP collision" : "Congestion") at \(location): \(text)",
            evidence: ["seconds": found.burst.seconds, "senders": Double(found.senders)])
        problem.isBurst = true
        problem.link = link(at: end)?.name
        problem.peer = link(at: end)?.peer.map(inventory.location)
        problem.findSubjects()
        return .failing(problem)
    }

    /// Whether the flows of a port could have taken another link. Bridges hash only within a bundle: their other links
    /// carry traffic only when the spanning tree changes, as it does when an overload drops its BPDUs.
    private func isChosenByHash(_ port: SwitchPort, _ end: Endpoint) -> Bool {
        guard let peer = neighbor(of: port.agent, port.ifIndex) else { return false }
        let isBridged: Bool = link(at: end)?.peer.map { inventory.isBridged(end, to: $0, at: graph.time) } ?? false
        let cableCount: Int = linkedPorts(of: port.agent).count { neighbor(of: $0.agent, $0.ifIndex) == peer }
        if cableCount > 1, !isBridged { return true }
        let location = inventory.location(end)
        let devices = [port.agent, peer].compactMap { inventory.indexOfAgent[$0] }
        return devices.flatMap { groups(of: $0) }.contains { group in
            guard group.members.count > 1, !isBridged || group.isLAG || cableCount > 1 else { return false }
            return group.members.contains { $0.location == location || $0.peer == location }
        }
    }
}

package struct BurstFindings: Sendable {
    private struct Recent: Sendable {
        let problem: FabricProblem
        let found: Int64
        let ends: [Int64]
    }

    /// By how much the output of ports has differed between two polls. Unit: seconds at their full speed.
    private var jumps: [SwitchPort: Float] = [:]
    /// When the samples of ports last showed no burst.
    private var cleared: [SwitchPort: Int64] = [:]
    private var recent: [SwitchPort: Recent] = [:]
    /// The ports whose counters suggested a burst, but that the last read has left out.
    package private(set) var skippedCount = 0
    package private(set) var lastRead: Int64 = 0

    private static let jumpMin: Float = 1
    private static let portsPerReadMin = 16, switchesPerPortRead = 64, jumpsMax = 100_000
    private static let listedTime = 60 * second
    /// A burst that lasts until the latest samples may be the start of an overload, which the counters will show.
    private static let sampleDelay = 3 * second

    /// The ports whose counters suggest a burst most strongly. Those that had none lately go last.
    package func candidates(in inventory: Inventory) -> [SwitchPort] {
        let switchCount = inventory.devices.indices.count { !inventory.devices[$0].isHost }
        let portsPerRead = max(Self.portsPerReadMin, switchCount / Self.switchesPerPortRead)
        let ranks = jumps.map { (cleared[$0.key] ?? 0, -$0.value, $0.key) }
        return ranks.ordered { $0 < $1 }.prefix(portsPerRead).map(\.2)
    }

    mutating func note(read devices: Set<Int>, in inventory: Inventory) {
        for index in devices where !inventory.devices[index].isHost && jumps.count < Self.jumpsMax {
            let device = inventory.devices[index]
            let seconds = Float(device.pollingInterval) / 1e9
            for position in device.ports.indices {
                let poll = device.ports[position].counters
                let jump = abs(poll.outputRate - poll.previousOutputRate) * seconds / poll.speed
                if jump >= Self.jumpMin { jumps[SwitchPort(device.agent, device.ports[position].ifIndex)] = jump }
            }
        }
    }

    mutating func note(_ bursts: [SwitchPort: PortBurst], readAt ports: [SwitchPort], in report: FabricReport) {
        let now = report.time
        lastRead = now
        skippedCount = max(0, jumps.count - ports.count)
        jumps = [:]
        cleared = cleared.filter { abs(now - $0.value) < hour }
        for port in ports { cleared[port] = bursts[port]?.burst.isFull == true ? nil : now }
        recent = recent.filter { abs(now - $0.value.found) < FaultEpisode.lifetime }
        for (port, burst) in bursts where now - burst.period.upperBound >= Self.sampleDelay {
            let earlier = recent[port]?.ends.filter { now - $0 < FaultEpisode.lifetime } ?? []
            let lastCounted = report.memory.episode(of: .outputSaturation, at: port)?.lastPoll ?? .min
            guard burst.period.lowerBound > max(earlier.last ?? .min, lastCounted) else { continue }
            guard var problem = report.survey.check(burst, at: port).problem else { continue }
            let ends = earlier + [burst.period.upperBound]
            if report.endpoint(problem.location).map(report.survey.carriesRDMA) == true {
                problem = problem.harmless("RDMA transfers run at line rate")
            } else if ends.count < FaultEpisode.burstsMin {
                problem.severity = .info
            }
            recent[port] = Recent(problem: problem, found: now, ends: ends)
        }
    }

    func problems(at now: Int64) -> [FabricProblem] { recent.keys.compactMap { check($0, at: now).problem } }

    /// Samples are read only where counters suggest a burst, so only the counters can show that a port is healthy.
    func check(_ port: SwitchPort, at now: Int64) -> CheckResult {
        guard let latest = recent[port], abs(now - latest.found) < Self.listedTime else { return .unknown }
        return .failing(latest.problem)
    }
}
