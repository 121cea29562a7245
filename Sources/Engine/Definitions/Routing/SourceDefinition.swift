// Which agents' samples are told what a neighbour knows of routes: `{"agents":"10.0.0.1","neighbor":"edge1"}`.

package import Bytes
package import FlowLanguage
package import JSON

package struct SourceDefinition: DefinitionValue, Hashable {
    /// Empty for all agents that no other source names.
    package let agents: Set<IPAddress>
    /// Whether of all agents only the traffic at edge ports of the topology counts.
    package let isEdge: Bool
    /// A name or an address.
    package let neighbor: String
    /// For IPv6 packets.
    package let neighbor6: String
    /// How traffic is counted by prefix: smoothed over so many seconds, in bytes or frames.
    private let seconds: Double
    private let value: String

    private static let members = ["agents", "neighbor", "neighbor6", "t", "value"]
    private static let edge = "EDGE", everybody = ["ALL", edge]

    package init(json: JSONValue, _ warnings: inout [DefinitionWarning]) throws(DefinitionError) {
        let members = try MemberReader(
            json, at: "", what: "an object such as {\"agents\":\"10.0.0.1\",\"neighbor\":\"edge1\"}")
        members.warnAboutOthers(than: SourceDefinition.members, knownElsewhere: ["state"], &warnings)
        neighbor = try members.requiredText("neighbor", meaning: "the name of a BGP neighbor")
        neighbor6 = try members.text("neighbor6") ?? neighbor
        var agents: Set<IPAddress> = []
        try members.rejectEmpty("agents", selecting: "all agents")
        let texts = try members.list("agents", countMax: DefinitionLimits.sourceAgents)
        for text in texts where !SourceDefinition.everybody.contains(text) {
            guard let agent = IPAddress(text) else {
                throw DefinitionError(
                    .badValue, at: "agents", "expected addresses of agents, ALL or EDGE; found \(shown(text))")
            }
            agents.insert(agent.unmapped)
        }
        guard agents.count == Set(texts).count || agents.isEmpty && Set(texts).count == 1 else {
            throw DefinitionError(.badValue, at: "agents", "expected either addresses of agents, or ALL, or EDGE")
        }
        self.agents = agents
        isEdge = texts.contains(SourceDefinition.edge)
        seconds = try members.number("t") ?? 2
        value = try members.text("value") ?? "bytes"
        guard ["bytes", "frames"].contains(value) else {
            throw DefinitionError(.badValue, at: "value", "expected bytes or frames, found \(shown(value))")
        }
    }

    /// Counts the agents' traffic by the prefix of its source or destination.
    package func traffic(bySource: Bool) -> FlowDefinition {
        FlowDefinition(
            by: Grouping(.routePrefix(of: bySource ? .source : .destination)), counting: FlowValue(written: value),
            n: FlowLimits.flowCount.upperBound, t: seconds)
    }

    /// Counts the same traffic under the keys `0.0.0.0/0` and `::/0`.
    package func totalTraffic(bySource: Bool) -> FlowDefinition {
        let end: PacketEnd = bySource ? .source : .destination
        return FlowDefinition(
            by: Grouping(.addressFamily(of: end)), counting: FlowValue(written: value),
            where: SampleKey.routePrefix(of: end).isPresent, t: seconds)
    }

    package func warnings(in scope: NameScope) -> [DefinitionWarning] {
        scope.set.absentNeighbors([neighbor, neighbor6])
    }

    package var json: JSONValue {
        var object = JSONObject()
        object.set(
            "agents",
            .array(
                agents.isEmpty
                    ? [.string(isEdge ? SourceDefinition.edge : "ALL")] : agents.ordered().map { .string("\($0)") })
        )
        object.set("neighbor", .string(neighbor))
        if neighbor6 != neighbor { object.set("neighbor6", .string(neighbor6)) }
        object.set("t", .number(seconds))
        object.set("value", .string(value))
        return .object(object)
    }
}
