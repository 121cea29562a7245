// Decides at which switch a packet counts: at the first for rates, and at the last for ECN, where most marks are
// visible.
//
// Both are chosen for a NIC and not for a connection. A connection with a single sample would otherwise count wherever
// it was seen. The network model says where a NIC's packets enter.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import HostLocation
internal import RDMAScans

struct HopRoles {
    /// By source.
    private(set) var firstHops: [IPAddress: [SamplingPoint]] = [:]
    /// The ports to which each NIC is cabled, as far as they sample.
    private(set) var attachments: [IPAddress: [SwitchPort]] = [:]

    /// A connection may be seen at two switches for this long when it fails over.
    private static let failoverBins = 2 * binsPerSecond

    init(_ scan: RDMAScan, _ survey: FabricSurvey, _ hosts: GPUHosts) async throws {
        let candidates = try await scan.entryCandidates()
        var numbering = Numbering<SamplingPoint>()
        var sourceCounts: [Int] = []
        for own in candidates.values {
            for (point, sources) in own.points {
                let number = numbering.number(point)
                if number == sourceCounts.count { sourceCounts.append(0) }
                sourceCounts[number] = max(sourceCounts[number], sources)
            }
        }
        let points = zip(numbering.values, sourceCounts).map { point, sources in
            EntryPoints.Point(
                input: point.port, distance: Int(point.distance), isIngress: point.isIngress, sourceCount: sources)
        }
        let entries = EntryPoints(points) {
            survey.link(at: $0) != nil || survey.hasDiscoveredLink($0.agent, $0.ifIndex)
        }
        for (nic, summary) in scan.addresses {
            let own = candidates[nic] ?? EntryCandidates()
            let sampled = Set(own.points.map { numbering.number($0.point) })
            let known = hosts.port(ofNIC: nic, since: scan.bins.interval.lowerBound)
            switch entries.entry(ofSourceAt: sampled, samples: summary.sentSamples, knownPort: known) {
            case .known(let port, let points):
                firstHops[nic] = points.map { numbering.values[$0] }
                attachments[nic] = [port]
            case .edge(let points):
                let entering = HopRoles.withoutRepeats(points.map { numbering.values[$0] }, own.connections)
                firstHops[nic] = entering
                attachments[nic] = Set(entering.map(\.port)).ordered()
            case .transit(let points): firstHops[nic] = points.map { numbering.values[$0] }
            case .unknown: break
            }
        }
    }

    func lastHop(to nic: IPAddress, _ scan: RDMAScan) -> TrafficPass.LastHop {
        TrafficPass.LastHop(agents: attachments[nic]?.map(\.agent) ?? [], distance: scan.addresses[nic]?.farthest ?? 0)
    }

    /// The ports of a dual-homed NIC carry different connections. Switches that carry the same ones are on one path.
    private static func withoutRepeats(_ points: [SamplingPoint], _ connections: [ConnectionSpan]) -> [SamplingPoint] {
        // Short connections cannot overlap for long enough.
        guard points.count > 1, connections.contains(where: { $0.bins.count > failoverBins }) else { return points }
        var agents = Set(points.map(\.agent))
        let byAgent = Dictionary(grouping: connections.filter { agents.contains($0.agent) }, by: \.agent)
        var counted: [UInt64: [ClosedRange<Int>]] = [:]
        // A connection without an overlap may have failed over to another port.
        func isRepeat(_ span: ConnectionSpan) -> Bool {
            let isSprayed = span.queuePair == 0
            let overlaps = counted[span.id, default: []].map { $0.clamped(to: span.bins).count }
            return !isSprayed && overlaps.contains { $0 > failoverBins }
        }
        for (agent, spans) in byAgent.ordered(by: { ($1.value.count, $0.key) < ($0.value.count, $1.key) }) {
            if 2 * spans.count(where: isRepeat) > spans.count(where: { $0.samples > 1 }) {
                agents.remove(agent)
            } else {
                for span in spans { counted[span.id, default: []].append(span.bins) }
            }
        }
        return points.filter { agents.contains($0.agent) }
    }
}

extension SamplingPoint {
    fileprivate var port: SwitchPort { SwitchPort(agent, input) }
}
