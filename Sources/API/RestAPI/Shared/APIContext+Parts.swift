// Divides a list with a row for each port among several requests. Unlike an offset, a part has the same agents in each
// request, however the rows change meanwhile.

package import HTTPRouter
package import QueryScope

extension Route.Parameter {
    package static let part = Route.Parameter(
        "part", "Only this partition of the agents: `3/8` is the third of eight.", example: "1/1")
}

extension APIContext {
    package func restrict(_ agents: AgentSelector, toPart text: String?) async throws -> AgentSelector {
        guard let text else { return agents }
        guard let part = AgentPart(text) else {
            throw HTTPProblem.badRequest(
                "part=\(text): use 3/8 for the third of eight parts, with at most \(AgentPart.countMax) parts")
        }
        let restricted = agents.restricted(to: PortRestriction(part: part))
        guard await allNodesSupport(restricted.protocolVersion) else {
            throw HTTPProblem(503, "a node runs an earlier release, which does not support part; upgrade it")
        }
        return restricted
    }
}
