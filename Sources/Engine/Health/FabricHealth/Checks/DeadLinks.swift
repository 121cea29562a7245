// Finds links that have a carrier but deliver nothing. Spanning tree or routing soon moves the traffic elsewhere, which
// leaves too few packets to measure a loss; but their own frames do not arrive either.

internal import AgentCoverage
internal import AgentRecords
internal import Bytes

struct DeadLinks: Sendable {
    /// By agent and ifIndex: the first and the latest poll at which a port received nothing.
    private var polls: [IPAddress: [UInt32: (first: Int64, last: Int64)]] = [:]

    mutating func note(read devices: Set<Int>, in survey: FabricSurvey) {
        let inventory = survey.inventory
        polls = polls.filter { inventory.indexOfAgent[$0.key] != nil }
        for index in devices {
            let device = inventory.devices[index]
            let earlier = polls.removeValue(forKey: device.agent) ?? [:]
            let countsInput = device.ports.contains { $0.counters.inputRate > 0 }
            guard countsInput || !earlier.isEmpty else { continue }
            for position in device.ports.indices where device.ports[position].counters.inputRate == 0 {
                let port = device.ports[position]
                guard survey.missesAllFrames(at: Endpoint(device: index, ifIndex: port.ifIndex)) else { continue }
                let polled = port.counters.polled
                polls[device.agent, default: [:]][port.ifIndex] = (earlier[port.ifIndex]?.first ?? polled, polled)
            }
        }
    }

    func evidence(in survey: FabricSurvey) -> [LossEvidence] {
        let inventory = survey.inventory
        return polls.flatMap { agent, ports in
            ports.compactMap { ifIndex, polls -> LossEvidence? in
                guard let end = inventory.endpoint(agent, ifIndex), let peer = survey.peers[end] else { return nil }
                guard survey.missesAllFrames(at: end) else { return nil }
                let interval = [end, peer].map { inventory.devices[$0.device].pollingInterval }.reduce(0, max)
                let (from, to) = (inventory.location(peer), inventory.location(end))
                return LossEvidence(
                    port: to, peer: from, link: survey.link(at: end)?.name, variant: "in", start: polls.first,
                    last: polls.last, pollingInterval: interval,
                    summary: "Nothing that \(from) sends arrives at \(to), although the link is up")
            }
        }
    }
}

extension FabricSurvey {
    /// Whether a port receives nothing while both ends send. One that seems to send nothing either may be frozen.
    func missesAllFrames(at end: Endpoint) -> Bool {
        guard inventory.counters(end)?.inputRate == 0 else { return false }
        guard let peer = links.peer(of: end), let link = links[at: end], canShowLoss(link) else { return false }
        return [end, peer].allSatisfy { port in
            let device = inventory.devices[port.device]
            guard !device.isHost, !inventory.countsCapturedPackets(port.device) else { return false }
            guard let poll = inventory.counters(port), poll.status == .up else { return false }
            return poll.outputRate > 0 && time - poll.polled < silenceLimit(device.pollingInterval)
        }
    }
}
