// Routes for the links that Weir has discovered.

package import ActiveDefinitions
internal import APISupport
internal import Definitions
internal import FabricHealth
package import HTTPRouter
internal import JSON
package import Monitors
internal import NetworkTopology
internal import ResponseCodes
package import TrafficQueries
internal import Transport

package struct DiscoveryRoutes: Sendable {
    let monitor: FabricMonitor
    let traffic: TrafficService
    let definitions: DefinitionService
    let indent: Int

    package init(monitor: FabricMonitor, traffic: TrafficService, definitions: DefinitionService, indent: Int) {
        self.monitor = monitor
        self.traffic = traffic
        self.definitions = definitions
        self.indent = indent
    }

    package var routes: [Route] { [discovered, adopt, roles] }

    func response(_ value: JSONValue) -> HTTPResponse { .json(indent: indent) { $0.value(value) } }

    private var discovered: Route {
        Route(
            .get, "/topology/discovered/json", needs: .read, group: Route.topologyGroup,
            summary: "Get the discovered topology",
            details:
                "Weir extension. The links between switches that samples and counters show, in the format of "
                + "`/topology/json`, with the `evidence` for each link. `coverage` shows how many of the ports with "
                + "transit traffic have a link.",
            queryParameters: Route.Parameter.paging(searching: FabricRoutes.linkTexts),
            answer: .object, problems: [400: "invalid parameter"]
        ) { request in
            let survey = await monitor.current(reportingTo: request.completeness).survey
            if !survey.isComplete {
                request.warnings.add(.missingShards, "not all shards have been read, so links may be missing")
            }
            var (document, count) = survey.discoveredTopology(try request.page())
            document.set(
                "coverage",
                await currentRoles(for: request).map { TopologyCoverage(discovered: $0, survey).json } ?? .null)
            return response(.object(document)).counting(count)
        }
    }

    private var adopt: Route {
        Route(
            .post, "/topology/discovered/json", needs: DefinitionKind.topology.permissionToChange(definitions),
            group: Route.topologyGroup, summary: "Adopt the discovered topology",
            details:
                """
                Weir extension. Adds the discovered links to the topology, and removes the configured links that they \
                contradict.
                """,
            answer: .nothing, problems: [503: "some shards are not available"],
            state: { _ in definitions.active.audited(.topology, name: "") },
            handler: { request in
                let survey = await monitor.current(reportingTo: request.completeness, needsSurvey: true).survey
                guard survey.isComplete else {
                    throw HTTPProblem(503, "discovery is partial while shards are missing; try again")
                }
                guard !survey.hasPartlyReadDevices else {
                    throw HTTPProblem(503, "the ports of new switches are still being read; try again in a minute")
                }
                let response = try await answering {
                    guard let document = survey.adoptedTopology else { return }
                    let adopted = try Definition(.topology, json: document)
                    try await definitions.update { set in
                        guard set.topology.version == survey.topology.version else {
                            throw HTTPProblem(503, "the topology was changed meanwhile; try again")
                        }
                        return .put(name: "", adopted)
                    }
                }
                if let roles = await currentRoles(for: request),
                    let warning = TopologyCoverage(configured: roles, survey).warning
                {
                    request.warnings.add(.partialTopology, warning)
                }
                return response
            })
    }
}
