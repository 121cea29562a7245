// What all routes with `aggMode=dedup` share: they get the port roles, and report the share of the traffic that has
// none.

internal import Bytes
internal import Definitions
internal import FlowLanguage
package import HTTPRouter
internal import History
package import Queries
internal import QueryDistribution
internal import ShardEngine
package import Transport

extension APIContext {
    /// The query with the roles that its mode needs.
    package func withRoles(_ query: ActiveFlowsQuery) async throws -> ActiveFlowsQuery {
        guard query.mode == .dedup, let definition = definitions().flows[query.flow] else { return query }
        if try CompiledFlow(definition, environment: FlowEnvironment(seed: 0)).valueFunction != .rate {
            throw HTTPProblem.badRequest(
                "aggMode: dedup adds up rates, so a live flow's value must not have a function; query the history")
        }
        var result = query
        result.roles = try await roles(for: definition, agents: query.agents)
        return result
    }

    /// - Parameter interval: nil for the present.
    func roles(
        for definition: FlowDefinition, agents: AgentSelector, source: SourceName? = nil,
        in interval: Range<Int64>? = nil
    )
        async throws -> PortRoles
    {
        // Also for drops, since this fails if a worker does not support the mode.
        let roles = try await readingHistory { try await queries.roles(of: agents, source: source, in: interval).roles }
        // A packet is dropped only once.
        return definition.dropped ? PortRoles(unlisted: .edge) : roles
    }
}

extension RouteRequest {
    /// A smaller share is less than the usual sampling error.
    private static let unknownShareMin = 0.05

    /// - Parameter unknownShare: nil for other aggregation modes.
    package func reporting(unknownShare: Double?, in response: HTTPResponse) -> HTTPResponse {
        guard let unknownShare else { return response }
        var response = response
        response.headers.add("weir-unknown-share", "\(unknownShare)")
        if unknownShare >= RouteRequest.unknownShareMin {
            warnings.add(
                "some traffic is at ports of unknown role, so the values are lower bounds; see /fabric/roles/json")
        }
        return response
    }
}
