// The coverage of a topology: the ports that receive transit traffic should have a link.

internal import AgentRecords
internal import Bytes
internal import CountingAnalysis
package import CountingScans
package import FabricHealth
internal import History
package import JSON
internal import NetworkModel
internal import Queries
internal import QueryScope
internal import SFlow
internal import ShardEngine

package struct TopologyCoverage {
    private struct Ports {
        var count = 0
        var packets = 0.0

        mutating func add(_ point: RoleSurvey.Point) {
            count += 1
            packets += point.packets
        }
    }

    private var transit = Ports(), linked = Ports()
    private var unknownCount = 0

    private init(_ roles: RoleSurvey, _ survey: FabricSurvey, hasLink: (RoleSurvey.Point) -> Bool) {
        // The cables of servers are not links.
        let servers = Set(survey.inventory.devices.lazy.filter(\.isHost).map(\.agent))
        for point in roles.points where point.id.isIngress && point.id.source.isInterface {
            guard !servers.contains(point.id.agent) else { continue }
            let isLinked = hasLink(point)
            if isLinked { linked.add(point) }
            if isLinked || point.hasTransit {
                transit.add(point)
            } else if case .unknown = point.role {
                unknownCount += 1
            }
        }
    }

    package init(configured roles: RoleSurvey, _ survey: FabricSurvey) { self.init(roles, survey, hasLink: \.hasLink) }

    package init(discovered roles: RoleSurvey, _ survey: FabricSurvey) {
        self.init(roles, survey) { survey.hasDiscoveredLink($0.id.agent, $0.id.source.index) }
    }

    package var json: JSONValue {
        .members([
            "transitPorts": .count(transit.count), "linkedPorts": .count(linked.count),
            "unknownPorts": .count(unknownCount),
            "linkedShare": transit.packets > 0
                ? .number((1000 * linked.packets / transit.packets).rounded(.down) / 1000) : .null,
        ])
    }

    package var warning: String? {
        guard linked.count < transit.count else { return nil }
        return
            "the topology is partial: \(transit.count - linked.count) of \(transit.count) ports with transit traffic "
            + "have no link, so EDGE and aggMode=edge count packets twice; use aggMode=dedup"
    }
}
