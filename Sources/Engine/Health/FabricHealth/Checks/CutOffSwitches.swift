// Finds switches that a wrong VLAN or bridge configuration has cut off while their links stay up. Their hosts soon give
// up, and the link then looks idle, so the evidence is what happened when its traffic ended.

internal import AgentCoverage
internal import AgentRecords
package import Bytes

package struct CutOffSwitches: Sendable {
    /// The numbers of samples that an input port has received.
    package typealias Arrivals = (discarded: Int, all: Int)

    /// A time in which a switch's hosts send, but none of its links carries traffic in both directions.
    private struct Interruption: Sendable {
        let port: SwitchPort, peer: SwitchPort
        let start: Int64
        var last: Int64
        /// Why it is more than a pause.
        var cause: String?
    }

    /// The link over which each switch sends most, while it is in use.
    private var mainLinks: [IPAddress: UInt32] = [:]
    private var interruptions: [IPAddress: Interruption] = [:]

    /// About one ARP request per second. Unit: bits per second.
    private static let hostRateMin: Float = 300

    /// The switches whose samples may explain an interruption.
    package var candidates: [IPAddress] {
        interruptions.values.filter { $0.cause == nil }.flatMap { [$0.port.agent, $0.peer.agent] }
    }

    func contains(_ agent: IPAddress) -> Bool { interruptions[agent] != nil }

    mutating func note(read devices: Set<Int>, in survey: FabricSurvey) {
        let inventory = survey.inventory
        interruptions = interruptions.filter { inventory.indexOfAgent[$0.key] != nil }
        if mainLinks.count > inventory.devices.count {
            mainLinks = mainLinks.filter { inventory.indexOfAgent[$0.key] != nil }
        }
        // Neighbors have nearby indices, so their ports are still in the cache.
        for index in devices.ordered() where !inventory.devices[index].isHost {
            let agent = inventory.devices[index].agent
            if let main = survey.mainLink(of: index) {
                if main.sent >= LossLimits.rateMin { mainLinks[agent] = main.ifIndex }
                interruptions[agent] = nil
            } else if let ifIndex = mainLinks[agent] {
                interruptions[agent] = interruption(at: Endpoint(device: index, ifIndex: ifIndex), in: survey)
                if interruptions[agent] == nil { mainLinks[agent] = nil }
            }
        }
    }

    private func interruption(at end: Endpoint, in survey: FabricSurvey) -> Interruption? {
        let inventory = survey.inventory
        let device = inventory.devices[end.device]
        let now = survey.graph.time
        let port = inventory.switchPort(end)
        let known = interruptions[device.agent]
        // A configured link loses an end that is no longer reported.
        let formerPeer = known.flatMap { inventory.endpoint($0.peer.agent, $0.peer.ifIndex) }
        guard let peer = survey.peers[end] ?? formerPeer else { return nil }
        guard !device.isSilent(at: now), !inventory.devices[peer.device].isSilent(at: now) else { return nil }
        let statuses = [end, peer].flatMap(inventory.physicalPorts).compactMap(inventory.evidentStatus)
        guard statuses.contains(.up), !statuses.contains(.down), !statuses.contains(.disabled) else { return nil }
        let hostPorts = device.ports.filter { $0.counters.status == .up && $0.counters.inputRate >= Self.hostRateMin }
        let kinds = hostPorts.lazy.map { survey.graph.kind(of: Endpoint(device: end.device, ifIndex: $0.ifIndex)) }
        guard kinds.contains(.host) else { return nil }
        // If its neighbor is idle too and has lost a link, that is the cause.
        guard survey.mainLink(of: peer.device) != nil || survey.hasAllLinks(peer.device) else { return nil }
        var found = known ?? Interruption(port: port, peer: inventory.switchPort(peer), start: now, last: now)
        found.last = now
        let removed = [end, peer].first { one in
            let polled = inventory.physicalPorts(one).compactMap(inventory.counters).map(\.polled).max() ?? 0
            let owner = inventory.devices[one.device]
            return owner.hasPolledAllPorts && survey.time - polled > 2 * silenceLimit(owner.pollingInterval)
        }
        if let removed, found.cause == nil { found.cause = "\(inventory.location(removed)) is no longer reported" }
        return found.cause != nil || abs(now - found.start) < LossLimits.suspicionTime ? found : nil
    }

    mutating func note(_ arrivals: [SwitchPort: Arrivals], in inventory: Inventory) {
        func isDiscarding(_ counts: Arrivals) -> Bool {
            counts.discarded >= max(LossLimits.samplesMin, Int(LossLimits.sampledShare * Double(counts.all)))
        }
        let totals = Dictionary(arrivals.map { ($0.key.agent, $0.value) }) {
            ($0.discarded + $1.discarded, $0.all + $1.all)
        }
        for (agent, interruption) in interruptions where interruption.cause == nil {
            let ends = [interruption.port, interruption.peer]
            if let end = ends.first(where: { arrivals[$0].map(isDiscarding) == true }) {
                let location = inventory.location(agent: end.agent, ifIndex: end.ifIndex)
                interruptions[agent]?.cause = "\(location) discards what it receives; check its VLANs"
            } else if totals[agent].map(isDiscarding) == true {
                interruptions[agent]?.cause = "it discards what its hosts send"
            }
        }
    }

    func evidence(in report: FabricReport) -> [LossEvidence] {
        interruptions.compactMap { agent, found in
            guard let cause = found.cause else { return nil }
            let location = report.location(agent: agent, ifIndex: found.port.ifIndex)
            return LossEvidence(
                port: location, peer: report.location(agent: found.peer.agent, ifIndex: found.peer.ifIndex),
                link: report.survey.link(at: found.port)?.name, variant: "cutoff:out", start: found.start,
                last: found.last, pollingInterval: report.liveness.pollingInterval(agent),
                summary: "\(location.node) is cut off although its link is up: \(cause)")
        }
    }
}

extension FabricSurvey {
    fileprivate func hasAllLinks(_ device: Int) -> Bool {
        links.all(at: device).flatMap(\.ends).flatMap(inventory.physicalPorts).allSatisfy { port in
            let status = inventory.evidentStatus(port)
            return status != .down && status != .disabled && !inventory.devices[port.device].isSilent(at: graph.time)
        }
    }

    /// nil unless a switch both sends and receives more than control traffic on one of its links. Its neighbors speak
    /// for ports that are frozen or no longer reported.
    fileprivate func mainLink(of device: Int) -> (ifIndex: UInt32, sent: Double)? {
        var main: (ifIndex: UInt32, sent: Double)?
        for (end, peer) in links.ends(of: device) {
            let near = currentRates(of: end)
            let far = peer.flatMap { currentRates(of: $0) }
            let sent = Double.maximum(near?.sent ?? 0, far?.received ?? 0)
            let received = Double.maximum(near?.received ?? 0, far?.sent ?? 0)
            guard min(sent, received) >= Double(Inventory.controlRate), sent > main?.sent ?? 0 else { continue }
            main = (end.ifIndex, sent)
        }
        return main
    }
}
