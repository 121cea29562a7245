// Reads the counters at both ends of links from the history.

internal import AgentCoverage
internal import AgentRecords
internal import Bytes
package import FabricHealth
package import History
internal import NetworkModel
internal import Queries
internal import QueryScope

package enum RecordedLoss {
    package static let portsMax: Int = 128
    /// Six hours of the shortest slots, and fewer for many ports: the points of all metrics must fit into one query.
    private static let slotsMax: Int = 1_100, slotsOfAllPortsMax: Int = 27_000

    /// - Returns: the links, of which those within `portsMax` are measured.
    package static func measure(
        _ links: [RecordedLink], during interval: Range<Int64>, in history: HistoryCoordinator, now: Int64
    ) async throws -> [RecordedLink] {
        guard let polling = links.map(\.pollingInterval).max() else { return [] }
        // A loss in the interval may show only in a window that reaches beyond it.
        let start: Int64 = max(0, interval.lowerBound - RecordedLink.windowLength)
        let end: Int64 = min(min(interval.upperBound, now) + RecordedLink.windowLength, now - polling)
        guard end - start >= RecordedLink.slotLengthMin else { return links }
        let ports: Set<SwitchPort> = Set(links.flatMap(\.ports).prefix(portsMax))
        let slotCount: Int64 = Int64(min(slotsMax, slotsOfAllPortsMax / max(1, ports.count)))
        let step: Int64 = ((end - start) / slotCount / RecordedLink.slotLengthMin + 1) * RecordedLink.slotLengthMin
        let read: Range<Int64> = start / step * step..<end / step * step
        var query = HistoryMetricsQuery(
            try RecordedLink.metrics.map { try HistoryMetricsQuery.Term($0) },
            agents: .listed(addresses: Set(ports.map(\.agent)), names: []), interval: read, step: step)
        query.count = 0
        for term in query.terms.indices { query.extraPorts[term] = ports.map { ($0.agent, $0.ifIndex) } }
        let result: HistoryMetrics = try await history.metrics(query)
        var means: [SwitchPort: [String: [Double?]]] = [:]
        for series in result.series {
            guard let port = series.port else { continue }
            means[SwitchPort(port.agent, port.ifIndex), default: [:]][RecordedLink.metrics[series.term]] = series.points
        }
        return links.map { link in
            guard link.ports.allSatisfy(ports.contains) else { return link }
            // A gap can also be at a former address of either end.
            let others: Set<IPAddress> = Set(ports.map(\.agent)).subtracting(link.ports.map(\.agent))
            let ownGaps = result.agentGaps.filter { !others.contains($0.subAgentID.agent) }
            let gaps: [Range<Int64>] = result.gaps.map(\.interval) + ownGaps.map(\.interval)
            var measured: RecordedLink = link
            measured.measure(interval, read: read, step: step, resolution: result.resolution, gaps: gaps) {
                means[$0]?[$1] ?? []
            }
            return measured
        }
    }
}
