// What the graph contributes to the counting rules.

internal import AgentCoverage
internal import Bytes
package import CountingAnalysis
internal import FabricHealth
internal import History
internal import NetworkModel
internal import QueryDistribution
internal import QueryScope

extension CountingMonitor {
    /// - Parameter updatesGraph: whether to wait for a poll of the shards, as a request does.
    package nonisolated func knownPorts(
        in scope: CountingScope, during window: Range<Int64>, updatesGraph: Bool = true
    ) async -> KnownPorts {
        var known = KnownPorts()
        known.isSubset = scope != .network
        // The other end of a link counts its packets only if all its ports are selected.
        guard scope.source == nil, scope.agents.selectsAllSources else { return known }
        let report = updatesGraph ? await fabric.current(reportingTo: nil) : await fabric.report
        let graph = report.survey(during: window).graph
        let stored = report.liveness.inventory
        func isSelected(_ agent: IPAddress) -> Bool { scope.agents.selects(agent, in: stored) }
        // The evidence has the ifIndexes that were sent.
        let renumbered = await jobQueries.history.identities().renumbered(since: window.lowerBound)
        known.addLinks(of: graph, stored) { scope.agents.mayInclude($0) && !renumbered.contains($0) }
        known.addSamplingSwitches(of: graph, stored, during: window, among: isSelected)
        // In a part of the network, packets also enter at fabric ports.
        if scope == .network { known.statedKinds = graph.statedKinds.filter { !renumbered.contains($0.key) } }
        return known
    }

    nonisolated func unsampledPorts(since start: Int64) async -> [IPAddress: Set<UInt32>] {
        let report = await fabric.report
        let ports = report.liveness.inventory.unsampledIfIndexes(in: report.survey.inventory)
        // The evidence has the ifIndexes that were sent.
        let renumbered = await jobQueries.history.identities().renumbered(since: start)
        return ports.filter { !renumbered.contains($0.key) }
    }
}

extension AgentSelector {
    func selects(_ agent: IPAddress, in stored: StoredInventory) -> Bool {
        mayInclude(agent) && (!dependsOnLinks || stored.switches[agent]?.node != nil)
    }
}
