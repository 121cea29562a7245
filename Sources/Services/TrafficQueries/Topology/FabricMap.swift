// Switches in groups, with their incidents and load. The size of the result follows the groups, not the switches.

package import Alerts
internal import Bytes
internal import Definitions
package import FabricHealth
package import JSON
package import Labels
internal import NetworkModel

package struct FabricMap {
    private struct Switch {
        let state: SwitchState
        /// Indices in `incidents`, in ascending order.
        let incidents: [Int]
        /// The most urgent switch has the lowest.
        let rank: (incident: Int, health: Int, idleness: Double)
    }

    /// The most severe first.
    private let incidents: [Incident]
    /// The most urgent first.
    private let switches: [Switch]
    private let table: LabelTable
    private let dated: DatedScope?

    package static let tierLabel: String = ModelLabel.tier.rawValue

    /// The upper limits of the classes of utilization, except for the last one. Unit: percent.
    private static let loadLimits: [Double] = [1, 5, 20, 50, 80]

    /// - Parameter dated: the labels of a past interval.
    package init(_ states: [SwitchState], incidents: [Incident], scope: LabelScope, dated: DatedScope?) {
        let ranked = incidents.filter { $0.severity > .info }.ordered { $0.severity > $1.severity }
        var indicesByAgent: [IPAddress: [Int]] = [:]
        for (index, incident) in ranked.enumerated() {
            for agent in incident.agents(in: scope) { indicesByAgent[agent, default: []].append(index) }
        }
        let switches = states.map { state in
            let indices = indicesByAgent[state.agent] ?? []
            let isHealthy = !state.isSilent && state.failedLinks.isEmpty
            return Switch(
                state: state, incidents: indices,
                rank: (indices.first ?? .max, isHealthy ? 1 : 0, -(state.utilization ?? 0)))
        }
        self.incidents = ranked
        let ranks = switches.map(\.rank)
        self.switches = ranks.indices.ordered { ranks[$0] < ranks[$1] }.map { switches[$0] }
        table = scope.table
        self.dated = dated
    }

    private func label(_ name: String, of one: Switch) -> String? {
        guard let dated else { return table.label(name, of: one.state.agent, port: nil) }
        return dated.label(name, of: one.state.agent)
    }

    /// Groups are in the order of their most urgent switches, so a page never hides the worst.
    package func json(groupedBy names: [String], page: ListPage, switchesMax: Int) -> JSONValue {
        var order: [[String?]] = []
        var groups: [[String?]: [Switch]] = [:]
        let matching = switches.filter { page.matches([$0.state.name, $0.state.agent.description]) }
        for one in matching {
            let values = names.map { label($0, of: one) }
            if groups[values] == nil { order.append(values) }
            groups[values, default: []].append(one)
        }
        let shown = page.part(of: order)
        let listedMax = matching.count <= switchesMax ? switchesMax : switchesMax / max(1, shown.count)
        let described = shown.map { values -> JSONValue in
            let members = groups[values] ?? []
            var labels = JSONObject()
            for case (let name, let value?) in zip(names, values) { labels.set(name, .string(value)) }
            var group = summary(of: members).object ?? JSONObject()
            group.set("labels", .object(labels))
            group.set("switches", .array(members.prefix(listedMax).map(json(of:))))
            return .object(group)
        }
        return .members(["total": summary(of: matching), "count": .count(order.count), "groups": .array(described)])
    }

    private func summary(of members: [Switch]) -> JSONValue {
        let severities = Set(members.flatMap(\.incidents)).map { incidents[$0].severity }
        var states: [String: Int] = [:]
        for member in members { states[stateName(of: member), default: 0] += 1 }
        var counts = JSONObject()
        for name in states.keys.ordered() { counts.set(name, .count(states[name] ?? 0)) }
        return .members([
            "switchCount": .count(members.count), "states": .object(counts),
            "criticalIncidents": .count(severities.count { $0 == .critical }),
            "warningIncidents": .count(severities.count { $0 == .warning }),
            "silentSwitches": .count(members.count { $0.state.isSilent }),
            "failedLinks": .count(Set(members.flatMap(\.state.failedLinks)).count),
            "utilization": .known(members.compactMap(\.state.utilization).max()) ?? .null,
        ])
    }

    private func stateName(of one: Switch) -> String {
        if let index = one.incidents.first { return incidents[index].severity.rawValue }
        guard let utilization = one.state.utilization else { return "unknown" }
        return "load\(Self.loadLimits.count { $0 <= utilization })"
    }

    private func json(of one: Switch) -> JSONValue {
        let incident = one.incidents.first.map { incidents[$0] }
        return .members([
            "agent": .string(one.state.agent.description), "node": .string(one.state.name),
            "tier": label(Self.tierLabel, of: one).map(JSONValue.string),
            "state": .string(stateName(of: one)), "utilization": .known(one.state.utilization) ?? .null,
            "incident": incident.map {
                .members([
                    "id": .string($0.id), "summary": .string($0.summary), "state": .string($0.state.rawValue),
                    "endedSummary": $0.endedSummary.map(JSONValue.string),
                ])
            },
        ])
    }
}

extension Incident {
    /// Where its cause is. Its other symptoms would mark all neighbors of a failed switch.
    fileprivate func agents(in scope: LabelScope) -> Set<IPAddress> {
        let symptoms = allSymptoms
        let causes = symptoms.filter { $0.rule == rule }
        let unresolved = causes.filter { $0.state != .resolved && $0.end == nil }
        let relevant = end == nil && !unresolved.isEmpty ? unresolved : causes
        let locations = (relevant.isEmpty ? symptoms : relevant).flatMap { [$0.condition.location, $0.condition.peer] }
        let agents = locations.compactMap { location -> IPAddress? in
            guard let location, let agent = location.agent else { return nil }
            return scope.contains(agent, port: location.ifIndex) ? agent : nil
        }
        return Set(agents)
    }
}
