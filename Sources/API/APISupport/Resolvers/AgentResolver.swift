// Resolves what selects agents and ports in a request: names, the label selector and the parameter `part`.

internal import Definitions
package import Facts
package import HTTPRouter
package import Labels
internal import Monitors
package import Queries
internal import QueryDistribution
package import QueryScope
package import TrafficQueries

package struct AgentResolver: Sendable {
    private let traffic: TrafficService
    package let labels: LabelResolver

    package init(traffic: TrafficService, labels: LabelResolver) {
        self.traffic = traffic
        self.labels = labels
    }

    /// The agents that `{agents}` in the path and the label selector select.
    package func agents(of request: RouteRequest) async throws -> AgentSelector {
        try await restrict(resolve(request.agents, for: request), toLabelsOf: request)
    }

    /// Replaces names by the addresses that they refer to now.
    package func resolve(_ selector: AgentSelector, for request: RouteRequest) async throws -> AgentSelector {
        guard let names = AgentNames(selector.base) else { return selector }
        return names.selector(of: try await agents(with: names, for: request)).restricted(to: selector.restriction)
    }

    /// The agent with an address or name; of several, the one that reported last.
    package func agent(_ text: String, for request: RouteRequest) async throws -> AgentSummary? {
        let selector = AgentSelector(listing: [text])
        if let names = AgentNames(selector) { return try await agents(with: names, for: request).latest }
        return try await traffic.queries(for: request).gather(AgentQuery(agents: selector), at: traffic.now).first
    }

    private func agents(with names: AgentNames, for request: RouteRequest) async throws -> [AgentSummary] {
        names.agents(
            among: try await traffic.queries(for: request).gather(
                AgentQuery(agents: names.candidates), at: traffic.now),
            traffic.definitions().topology, traffic.definitions().assignedNames)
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
            throw HTTPProblem.invalidParameter(
                "part",
                "part=\(text): use 3/8 for the third of eight parts, with at most \(AgentPart.countMax) parts")
        }
        return agents.restricted(to: PortRestriction(part: part))
    }
}
