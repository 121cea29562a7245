// Resolves the agent names in a request.

internal import Definitions
package import HTTPRouter
internal import Queries
internal import QueryDistribution
package import QueryScope

extension APIContext {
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
    func agent(_ text: String) async throws -> AgentSummary? {
        let selector = AgentSelector(listing: [text])
        if let names = AgentNames(selector) { return try await agents(with: names).latest }
        return try await queries.gather(AgentQuery(agents: selector), at: queries.now).first
    }

    private func agents(with names: AgentNames) async throws -> [AgentSummary] {
        names.agents(
            among: try await queries.gather(AgentQuery(agents: names.candidates), at: queries.now),
            definitions().topology)
    }
}
