// Says in words why the packets of a port count, or why they do not.

internal import AgentRecords
internal import Bytes
internal import CountingAnalysis
package import CountingScans
package import NetworkModel
internal import QueryScope
internal import SFlow

extension RoleSurvey.Point {
    package func reason(in graph: NetworkGraph) -> String {
        let input = id.isIngress && id.source.isInterface ? id.source.index : nil
        if let kind = input.flatMap({ graph.statedKinds[id.agent]?[$0] }), kind.isEdge || kind == .fabric {
            return "The topology states that its kind is \(kind.rawValue)"
        }
        let neighbor = input.flatMap { graph.neighbor(of: id.agent, $0) }
        let name = neighbor.map { graph.inventory.location(agent: $0, ifIndex: nil).node }
        return switch (role, name) {
        case (.transit, let name?): "Its packets arrive over a link from \(name), and were counted there or earlier"
        case (.edge, let name?): "Its packets arrive over a link from \(name), which does not sample them"
        case (_, let name?): "Its packets arrive over a link from \(name), which may not sample all of them"
        case (.transit, nil): "Addresses and TTLs show that an earlier port samples its packets"
        case (.edge, nil): "Neither a link nor the samples show an earlier port that samples its packets"
        case (_, nil):
            "Only some of its packets are new, or the samples cannot show it; state its link or kind in the topology"
        }
    }
}
