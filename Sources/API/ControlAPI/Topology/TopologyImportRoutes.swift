// The route that sets the topology from a file of another tool.

package import ActiveDefinitions
internal import APISupport
internal import DataFiles
internal import Definitions
package import HTTPRouter
internal import JSON
internal import MetricCatalogue
internal import NetworkTopology
internal import NIOCore
internal import QueryDistribution
internal import QueryScope
internal import ResponseCodes
internal import TopologyImport
package import TrafficQueries
internal import Transport

package enum TopologyImportRoutes {
    private static let formats = TopologyFile.Format.allCases.map(\.rawValue).joined(separator: ", ")

    package static func routes(_ service: DefinitionService, traffic: TrafficService, indent: Int) -> [Route] {
        [Route.Method.put, .post].map { method in
            Route(
                method, "/topology/import/json", needs: DefinitionKind.topology.permissionToChange(service),
                group: TopologyRoutes.group,
                summary: method == .put ? "Import the topology from a file" : "Equivalent to PUT",
                details:
                    "Weir extension. The body is Graphviz DOT, a containerlab topology, the output of `lldpctl -f "
                    + "json`, a NetBox cable export, CSV, or the JSON of `/topology/json`. "
                    + "The response is the new topology. Entries that were "
                    + "skipped, and ports that match no interface, are reported in `Warning` headers.",
                queryParameters: [
                    Route.Parameter("format", "One of \(formats); by default it is recognized.", example: "dot"),
                    Route.Parameter("node", "For `lldpctl`: the device that it ran on.", example: "leaf1"),
                    Route.Parameter(
                        "exclude", "Devices to leave out, separated by `,`; `*` matches any text.", example: "server*",
                        isRepeatable: true),
                    Route.Parameter(
                        "merge", "`true` adds to the current topology instead of replacing it.", example: "true"),
                    Route.Parameter("dryRun", "`true` only returns the result.", example: "true"),
                ],
                requestSchema: APISchemas.file, answer: .json(schema: DefinitionKind.topology.schema),
                problems: [
                    400: "invalid file; the message names the line",
                    413: "the file exceeds \(TopologyFile.bytesMax) bytes",
                ],
                state: { _ in service.active.audited(.topology, name: "") }
            ) { request in
                let isDryRun = try flag("dryRun", of: request)
                let topology = try await read(
                    request, traffic, addingTo: flag("merge", of: request) ? service.active.topology : .empty)
                if !isDryRun { _ = try await service.change(.put(name: "", .topology(topology))) }
                return .json(indent: indent) { $0.value(.object(topology.document)) }
            }
        }
    }

    /// An empty `dryRun` must not replace the topology.
    private static func flag(_ name: String, of request: RouteRequest) throws -> Bool {
        guard let text = request.values(name).last else { return false }
        guard ["true", "false"].contains(text) else {
            throw HTTPProblem.invalidParameter(name, "\(name): expected true or false")
        }
        return text == "true"
    }

    private static func read(_ request: RouteRequest, _ traffic: TrafficService, addingTo base: Topology) async throws
        -> Topology
    {
        let body = request.http.body
        guard body.readableBytes <= TopologyFile.bytesMax else {
            throw HTTPProblem(413, "the file exceeds \(TopologyFile.bytesMax) bytes")
        }
        let format = try request.text("format").map { text in
            guard let format = TopologyFile.Format(rawValue: text) else {
                throw HTTPProblem.invalidParameter("format", "format: expected one of \(formats)")
            }
            return format
        }
        let excluded = request.values("exclude").flatMap { $0.split(separator: ",") }.map {
            QueryScope.Pattern(String($0))
        }
        guard excluded.count <= 100 else {
            throw HTTPProblem.invalidParameter("exclude", "exclude: at most 100 patterns are allowed")
        }
        @Sendable func topology(of file: TopologyFile, _ known: NodeInterfaces, skipsConflicts: Bool = false) throws
            -> Topology
        {
            let document = try file.document(
                addingTo: base, interfaces: known.interfaces, skipsConflicts: skipsConflicts
            ) { name in
                excluded.contains { $0.matches(.text(name)) }
            }
            var warnings: [DefinitionWarning] = []
            let topology = try Topology(json: document, &warnings)
            // What the current topology contains is no reason to refuse an addition.
            if base.isEmpty, let refusal = warnings.refusal() { throw refusal }
            return topology
        }
        do {
            let file = try await onFileThread {
                try TopologyFile(Array(body.readableBytesView), format: format, node: request.text("node"))
            }
            var result = try await onFileThread {
                try topology(of: file, NodeInterfaces(), skipsConflicts: file.hasReportedNames)
            }
            // An import does not depend on the workers, and its response is not partial without them.
            let known = try? await NodeInterfaces(result, traffic.reader(for: request).ignoringGaps.queries)
            if file.hasReportedNames {
                result = try await onFileThread { try topology(of: file, known ?? NodeInterfaces()) }
            }
            if known == nil {
                request.warnings.add(
                    .portsUnchecked, "the port names were not checked, because the agents' interfaces are unavailable")
            }
            for text in file.warnings { request.warnings.add(.skippedEntries, text) }
            for warning in warnings(about: known?.unmatchedPorts(of: result) ?? []) {
                request.warnings.add(warning)
            }
            return result
        } catch let error where error is ImportError || error is DefinitionError {
            throw HTTPProblem.badRequest("\(error)")
        }
    }

    private static func warnings(about ports: [NodeInterfaces.UnmatchedPort]) -> [ResponseWarning] {
        let shown = ports.prefix(5).map { port in
            let text =
                "port \(JSONValue.quotedPrefix(of: port.place.port)) of \(JSONValue.quotedPrefix(of: port.place.node)) "
                + "matches no interface; the agent "
                + (port.examples.isEmpty
                    ? "reports no port names" : "has names such as \(port.examples.joined(separator: ", "))")
            return ResponseWarning(.unmatchedPorts, text, ["node": port.place.node, "port": port.place.port])
        }
        let more = ports.count - shown.count
        guard more > 0 else { return shown }
        let text = "\(more) more ports match no interface; see /topology/unmatched/json"
        return shown + [ResponseWarning(.unmatchedPorts, text)]
    }
}
