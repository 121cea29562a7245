// Routes that list the versions of label rules that apply to the past, and remove one of them.

package import ActiveDefinitions
internal import APISupport
internal import Definitions
package import HTTPRouter
internal import JSON
package import Monitors
internal import NetworkModel
internal import ResponseCodes
internal import Transport

package struct RuleVersionRoutes: Sendable {
    private let service: DefinitionService
    private let monitor: LabelMonitor
    private let indent: Int

    package init(service: DefinitionService, monitor: LabelMonitor, indent: Int) {
        self.service = service
        self.monitor = monitor
        self.indent = indent
    }

    private static let unavailable = HTTPProblem(503, "no history is available to correct; try again")

    package var routes: [Route] { [list, removal] }

    private var list: Route {
        Route(
            .get, "/history/labels/json", needs: .read, group: DefinitionKind.label.group,
            summary: "List the versions of label rules that apply to any time",
            details: "Weir extension. Includes changed and deleted rules. Each of the `versions` has its `periods`, "
                + "and in `remove` the request that removes it from the past.",
            queryParameters: [
                Route.Parameter("current", "false lists only the versions that /label/json lacks.", example: "false")
            ],
            answer: .object, problems: [400: "invalid parameter"]
        ) { request in
            let isCurrent: Bool? = try request.text("current") == nil ? nil : request.isSet("current")
            let versions = await load()?.list(isCurrent: isCurrent) ?? []
            let incompleteness = monitor.ruleIncompleteness
            if let incompleteness {
                request.warnings.add(.missingFacts, "versions of label rules may be missing: \(incompleteness)")
            }
            let response: JSONValue = .members(["complete": .bool(incompleteness == nil), "versions": .array(versions)])
            return .json(indent: indent) { $0.value(response) }
        }
    }

    private var removal: Route {
        Route(
            .delete, "/history/labels/{name}/{version}/json", needs: DefinitionKind.label.permissionToChange(service),
            group: DefinitionKind.label.group, summary: "Remove a version of a label rule from the past",
            details: "Weir extension. Its times get the labels that they would have had without it, which changes "
                + "closed bills. Removing the current version also deletes the rule.",
            pathParameters: [
                Route.Parameter("name", "Name of the label rule.", example: DefinitionKind.label.example),
                Route.Parameter("version", "The `version` in /history/labels/json.", example: "9f3c51d27be04a68"),
            ],
            answer: .nothing,
            problems: [403: "changes are not allowed", 404: "version not found", 503: "the history is incomplete"],
            state: { audited($0) },
            handler: { try await remove($0) })
    }

    private func load() async -> RuleVersions? {
        await monitor.loadFacts()
        return RuleVersions(monitor)
    }

    private func remove(_ request: RouteRequest) async throws -> HTTPResponse {
        let (name, id) = (request.parameter("name"), request.parameter("version"))
        // A removal restates all later times of the rule, and would hide a version that is loaded afterwards. The audit
        // log has read the version before this point, so it is too late to wait for the facts.
        if let incompleteness = monitor.ruleIncompleteness {
            throw HTTPProblem(503, "versions of label rules may be missing: \(incompleteness); try again")
        }
        guard let versions = await load() else { throw Self.unavailable }
        guard let version = versions.find(id, ofRule: name) else {
            throw HTTPProblem.notFound("this version of the label rule applies to no time; see /history/labels/json")
        }
        if version.isCurrent { _ = try await service.change(.delete(.label, name: name)) }
        guard await monitor.remove(version: id, ofRule: name) else { throw Self.unavailable }
        await monitor.applyRules()
        return HTTPResponse(status: 204)
    }

    private func audited(_ request: RouteRequest) -> JSONValue {
        let versions = RuleVersions(monitor)
        return versions?.find(request.parameter("version"), ofRule: request.parameter("name"))?.json ?? .null
    }
}
