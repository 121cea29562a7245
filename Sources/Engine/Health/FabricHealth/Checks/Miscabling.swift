// Differences between the discovered links and the configured ones.

internal import AgentRecords
internal import Bytes
internal import NetworkTopology

/// A discovered link that the configured topology does not have.
struct TopologyDifference: Sendable {
    let discovered: FabricLink
    /// The end that a configured link claims, and where that link leads; nil if neither end has one.
    let conflict: (end: Endpoint, link: String, expected: Topology.LinkEnd)?
}

extension Inventory {
    func differences(_ discovered: [FabricLink], from topology: Topology) -> [TopologyDifference] {
        discovered.compactMap { link in
            let names = link.ends.map(configuredLinkNames)
            guard names.contains(where: { !$0.isEmpty }) else {
                return TopologyDifference(discovered: link, conflict: nil)
            }
            for (side, end) in link.ends.enumerated() {
                let peer = link.ends[1 - side]
                let node = self[end]?.node ?? devices[end.device].node
                for name in names[side] where !names[1 - side].contains(name) {
                    guard let expected = node.flatMap({ topology.link(named: name)?.end(oppositeTo: $0) }),
                        isCertainly(peer, not: expected)
                    else { continue }
                    return TopologyDifference(discovered: link, conflict: (end, name, expected))
                }
            }
            return nil
        }
    }

    /// An agent or a port without a name may be the expected one.
    private func isCertainly(_ end: Endpoint, not expected: Topology.LinkEnd) -> Bool {
        let device = devices[end.device]
        guard let node = self[end]?.node ?? device.node else { return devices.contains { $0.node == expected.node } }
        if node == expected.node, self[end]?.name == expected.port { return false }
        // Only a poll shows whether a port is a member of a LAG.
        let isLAG = lags[end] != nil
        return node != expected.node
            || device.ports.contains { $0.name == expected.port && !(isLAG && $0.counters.status == .unknown) }
    }

    /// The name by which the topology knows a port arrives with the port's first poll.
    private func mayGetName(_ end: Endpoint) -> Bool {
        let device = devices[end.device]
        let heard: Int64 = device.lastArrival - device.firstArrival
        return self[end]?.name == nil && (device.pollingInterval == 0 || heard / 2 < device.pollingInterval)
    }

    fileprivate func check(_ difference: TopologyDifference, at now: Int64) -> CheckResult {
        let ends = difference.discovered.ends
        let end = difference.conflict?.end ?? ends[0]
        let (here, there) = (location(end), location(ends[0] == end ? ends[1] : ends[0]))
        var summary = "\(here) is connected to \(there), but the topology has "
        if let expected = difference.conflict?.expected {
            summary += "\(expected.node) \(expected.port)"
        } else {
            // A topology may describe only a part of the network.
            guard ends.allSatisfy({ devices[$0.device].node != nil && !mayGetName($0) }) else { return .unknown }
            summary += "no such link"
        }
        var problem = FabricProblem(
            .miscabling, difference.conflict == nil ? .info : .warning, at: here, start: now, summary,
            evidence: ["samples": difference.discovered.evidence.compactMap(\.samples).max().map(Double.init) ?? .nan])
        (problem.peer, problem.link) = (there, difference.conflict?.link)
        problem.subjects = ends.flatMap(configuredLinkNames).map(Subject.cabling)
        return .failing(problem)
    }
}

extension FabricSurvey {
    func checkCabling(at end: Endpoint, since start: Int64) -> CheckResult {
        guard !topology.links.isEmpty else { return .healthy(since: start) }
        guard let link = confirmedLink(at: end) else { return .unknown }
        if let difference = inventory.differences([link], from: topology).first {
            let earlier: CheckResult? = differences[inventory.switchPort(link.first)]?.result
            return inventory.check(difference, at: graph.time).continuing(earlier)
        }
        let names = link.ends.map(inventory.configuredLinkNames)
        return names[0].contains(where: names[1].contains) ? .healthy(since: start) : .unknown
    }
}
