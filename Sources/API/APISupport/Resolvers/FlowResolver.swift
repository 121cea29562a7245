// Resolves the query parameters of a request to a flow definition.

internal import Definitions
package import FlowLanguage
internal import History
package import HTTPRouter
package import JSON
package import Monitors
package import QueryDistribution
internal import ResponseCodes
package import TrafficQueries

package struct FlowResolver: Sendable {
    private let traffic: TrafficService
    private let labels: LabelResolver
    private let hosts: HostMonitor
    /// The address databases of this process.
    private let loadedDatabases: @Sendable () async -> DefinitionInputs

    private static let databases: [(input: DefinitionInputs, id: String, name: String, option: String)] = [
        (.countries, "country", "country", "--geo-country"), (.autonomousSystems, "asn", "AS", "--geo-asn"),
    ]

    package init(
        traffic: TrafficService, labels: LabelResolver, hosts: HostMonitor,
        loadedDatabases: @escaping @Sendable () async -> DefinitionInputs
    ) {
        self.traffic = traffic
        self.labels = labels
        self.hosts = hosts
        self.loadedDatabases = loadedDatabases
    }

    /// Checked like a definition that is stored.
    /// - Parameter value: replaces that of the request.
    package func definition(of request: RouteRequest, value: String? = nil) async throws -> FlowDefinition {
        let isDropped = try request.isSet("dropped")
        var members = JSONObject()
        var warnings: [DefinitionWarning] = []
        members.set("dropped", .bool(isDropped))
        members.set("value", .string(isDropped ? "frames" : "bytes"))
        for name in ["keys", "value", "filter", "fs"] {
            if let text = request.text(name) { members.set(name, .string(text)) }
        }
        if let value { members.set("value", .string(value)) }
        _ = await noteCustomFields(in: &members, traffic.queries(for: request))
        let definition: FlowDefinition
        do { definition = try FlowDefinition(json: .object(members), &warnings) } catch {
            throw HTTPProblem(refusing: error)
        }
        warnings += traffic.definitions().warnings(about: .flow(definition), counters: []) { _ in false }
        let seen =
            warnings.contains { $0.missing != nil }
            ? await traffic.queries(for: request).seenNames(forThresholds: false) : []
        if let refusal = warnings.refusal(knowing: seen) { throw HTTPProblem(refusing: refusal) }
        for warning in warnings where !(warning.missing.map(seen.contains) ?? false) {
            request.warnings.add(ResponseWarning(suspecting: warning.error))
        }
        if definition.usesHostAddresses { await hosts.catchUp() }
        for warning in labels.latestTable?.warnings(about: .flow(definition)) ?? [] {
            request.warnings.add(warning)
        }
        await warnAboutMissingDatabases(of: definition, in: request)
        return definition
    }

    package func warnAboutMissingDatabases(of definition: FlowDefinition, in request: RouteRequest) async {
        for warning in await databaseWarnings(for: definition.inputs, in: request) { request.warnings.add(warning) }
    }

    private func databaseWarnings(for inputs: DefinitionInputs, in request: RouteRequest) async -> [ResponseWarning] {
        guard !inputs.isDisjoint(with: .databases) else { return [] }
        let loaded: DefinitionInputs = await loadedDatabases()
        let missingAtWorkers: [String: DefinitionInputs] =
            inputs.isDisjoint(with: loaded) ? [:] : await traffic.reader(for: request).history.missingDatabases()
        return Self.databases.filter { inputs.contains($0.input) }.compactMap { input, id, name, option in
            guard loaded.contains(input) else {
                return ResponseWarning(
                    .missingDatabase, "no \(name) database is loaded; set \(option)", ["database": id])
            }
            let workers: [String] = missingAtWorkers.filter { $0.value.contains(input) }.map(\.key)
            guard let first = workers.min() else { return nil }
            let others: String = workers.count > 1 ? " and \(workers.count - 1) more" : ""
            let text = "values may be too low: no \(name) database is loaded on worker \(first)\(others); set \(option)"
            return ResponseWarning(.missingWorkerDatabase, text, ["database": id, "worker": first])
        }
    }

    /// A name such as `service` means a field of custom flows if those have had one.
    package func customFields(of definition: FlowDefinition, _ queries: QueryCoordinator) async -> Set<String> {
        let names = definition.endKeyNames
        return names.isEmpty ? [] : await names.intersection(queries.seenNames(forThresholds: false))
    }

    /// Adds `customFields` to the JSON form of a flow definition, unless it has them or needs none.
    /// - Returns: whether it has changed.
    package func noteCustomFields(in members: inout JSONObject, _ queries: QueryCoordinator) async -> Bool {
        var warnings: [DefinitionWarning] = []
        guard members["customFields"] == nil, let definition = try? FlowDefinition(json: .object(members), &warnings)
        else { return false }
        let fields = await customFields(of: definition, queries)
        guard fields != definition.customFields else { return false }
        members.set("customFields", .array(fields.sorted().map(JSONValue.string)))
        return true
    }
}
