// Resolves what selects agents and ports in a request: names, the label selector and the parameter `part`.

internal import Definitions
package import Facts
package import HTTPRouter
package import Labels
internal import Monitors
package import Queries
package import QueryDistribution
package import QueryScope

package struct AgentResolver: Sendable {
    private let queries: QueryCoordinator
    package let labels: LabelResolver

    package init(queries: QueryCoordinator, labels: LabelResolver) {
        self.queries = queries
        self.labels = labels
    }

    /// The agents that `{agents}` in the path and the label selector select.
    package func agents(of request: RouteRequest) async throws -> AgentSelector {
        try await restrict(resolve(request.agents), toLabelsOf: request)
    }

    /// Replaces names by the addresses that they refer to now.
    package func resolve(_ selector: AgentSelector) async throws -> AgentSelector {
        guard let names = AgentNames(selector.base) else { return selector }
        return names.selector(of: try await agents(with: names)).restricted(to: selector.restriction)
    }

    /// The agent with an address or name; of several, the one that reported last.
    package func agent(_ text: String) async throws -> AgentSummary? {
        let selector = AgentSelector(listing: [text])
        if let names = AgentNames(selector) { return try await agents(with: names).latest }
        return try await queries.gather(AgentQuery(agents: selector), at: queries.now).first
    }

    private func agents(with names: AgentNames) async throws -> [AgentSummary] {
        names.agents(
            among: try await queries.gather(AgentQuery(agents: names.candidates), at: queries.now),
            queries.definitions().topology, queries.definitions().assignedNames)
    }

    // MARK: Restrictions

    package func restrict(_ agents: AgentSelector, toLabelsOf request: RouteRequest) async throws -> AgentSelector {
        let scope = try await labels.scope(of: request)
        guard let ports = scope.ports else { return agents }
        return agents.restricted(to: PortRestriction(ports: ports))
    }

    /// Selects each port for the times at which its labels matched.
    /// - Parameter refine: removes ports from the selection.
    package func restrict(
        _ agents: AgentSelector, toLabelsOf request: RouteRequest, during interval: Range<Int64>,
        refine: (DatedSelection, PastNetwork) -> DatedSelection = { ports, _ in ports }
    ) async throws -> AgentSelector {
        guard !request.labelParameters.isEmpty else { return agents }
        guard let network = try await labels.past(of: request, during: interval).network else {
            return try await restrict(agents, toLabelsOf: request)
        }
        let ports = refine(try await labels.ports(of: request, in: network), network)
        return agents.restricted(to: PortRestriction(ports, moves: network.moves))
    }

    /// Divides a list with a row for each port among several requests. Unlike an offset, a part has the same agents in
    /// each request, however the rows change meanwhile.
    package func restrict(_ agents: AgentSelector, toPart text: String?) throws -> AgentSelector {
        guard let text else { return agents }
        guard let part = AgentPart(text) else {
            throw HTTPProblem.badRequest(
                "part=\(text): use 3/8 for the third of eight parts, with at most \(AgentPart.countMax) parts")
        }
        return agents.restricted(to: PortRestriction(part: part))
    }
}
