// Resolves the names in `match`, and replaces it with `filter` before a handler sees the request.

package import APISupport
internal import Bytes
internal import Definitions
internal import FlowLanguage
internal import History
internal import HostLocation
package import HTTPRouter
internal import JSON
internal import Monitors
internal import NetworkTopology
internal import NIOCore
internal import QueryDistribution
package import TrafficQueries
internal import Transport
package import Workloads
internal import WorkloadService

package struct MatchTranslation: Sendable {
    private let traffic: TrafficService
    private let flowResolver: FlowResolver
    private let hosts: HostNames
    private let workloads: CurrentWorkloads
    private let indent: Int

    package init(
        traffic: TrafficService, flowResolver: FlowResolver, hosts: HostNames, workloads: CurrentWorkloads,
        indent: Int
    ) {
        self.traffic = traffic
        self.flowResolver = flowResolver
        self.hosts = hosts
        self.workloads = workloads
        self.indent = indent
    }

    /// A missing shard does not make a translation partial.
    private var queries: QueryCoordinator { traffic.reader(as: .request, completeness: nil).queries }

    private static let definitionBytesMax = 4 * DefinitionLimits.textBytes

    package var route: Route {
        Route(
            .get, "/match/json", needs: .read, group: "Flows", summary: "Translate a match expression to a filter",
            details: "Weir extension. The names of hosts are replaced with their current addresses.",
            queryParameters: [.match],
            answer: .json(schema: #"{"type":"object","properties":{"filter":{"type":"string"}}}"#),
            problems: [400: "invalid expression, or an unknown name"]
        ) { request in
            .json(indent: indent) { $0.object { $0.member("filter", request.text("filter") ?? "") } }
        }
    }

    package func applied(to route: Route) -> Route {
        var translating = route
        if route.queryParameters.contains(where: { $0.name == Route.Parameter.match.name }) {
            translating.handler = { try await route.handler(translatingQuery(of: $0)) }
        } else if route.requestSchema == DefinitionKind.flow.schema {
            translating.handler = { try await route.handler(translatingBody(of: $0)) }
        }
        return translating
    }

    private func translatingQuery(of request: RouteRequest) async throws -> RouteRequest {
        guard let match = request.text("match") else { return request }
        var translated = request
        translated.query.removeAll { $0.name == "match" || $0.name == "filter" }
        translated.query.append(("filter", try await filter(match, and: request.text("filter") ?? "")))
        return translated
    }

    /// The handler reports what else is wrong with the body, and combines the result with its `filter`.
    private func translatingBody(of request: RouteRequest) async throws -> RouteRequest {
        guard var definition = try? request.json(bytesMax: Self.definitionBytesMax).object else { return request }
        var isChanged = false
        if case .string(let match)? = definition["match"] {
            definition.set("match", .string(try await filter(match)))
            isChanged = true
        }
        if await flowResolver.noteCustomFields(in: &definition, queries) { isChanged = true }
        guard isChanged else { return request }
        var translated = request
        translated.http.body = ByteBuffer(bytes: JSONValue.object(definition).bytes(indent: 0))
        return translated
    }

    private func filter(_ match: String, and other: String = "") async throws -> String {
        do {
            let expression = try MatchExpression(match)
            var warnings: [DefinitionWarning] = []
            let filter = try await expression.filter(referents: referents(of: expression.names), &warnings)
            let seen = warnings.contains { $0.missing != nil } ? await queries.seenNames(forThresholds: false) : []
            if let refusal = warnings.refusal(knowing: seen) { throw refusal }
            return MatchExpression.conjunction(other, await unambiguous(filter))
        } catch let error as DefinitionError {
            throw HTTPProblem(refusing: error)
        }
    }

    /// The translation of a match expression in terms that mean the same beside custom fields.
    private func unambiguous(_ filter: String) async -> String {
        let definition = FlowDefinition(where: SampleFilter(written: filter))
        let hasCustomFields: Bool = await !flowResolver.customFields(of: definition, queries).isEmpty
        return hasCustomFields ? FlowDefinition.expandingShortKeys(of: filter) : definition.filter ?? filter
    }

    private func referents(of names: Set<String>) async throws -> [String: MatchExpression.Referent] {
        guard !names.isEmpty else { return [:] }
        await hosts.directory.catchUp()
        var referents: [String: MatchExpression.Referent] = [:]
        for name in names.ordered() { referents[name] = try await referent(of: name) }
        return referents
    }

    private func referent(of name: String) async throws -> MatchExpression.Referent? {
        let addresses = await hosts.hosts(named: name).flatMap(\.addresses)
        if !addresses.isEmpty { return .host(addresses) }
        if !workloads.table.listed(isSorted: false, where: { $0.name == name }).isEmpty { return .workload }
        let candidates = await hosts.search(name).compactMap(\.name).filter { HostName($0).label == name.lowercased() }
        guard candidates.count > 1 else { return nil }
        let list = candidates.prefix(5).joined(separator: ", ")
        throw HTTPProblem.invalidParameter("match", "match: '\(name)' is ambiguous; write one of \(list)")
    }
}
