// The route that sets the topology from a file of another tool.

package import ActiveDefinitions
internal import DataFiles
internal import Definitions
package import HTTPRouter
internal import JSON
internal import NIOCore
internal import NetworkTopology
internal import ShardEngine
internal import TopologyImport
internal import Transport

package enum TopologyImportRoutes {
    private static let formats = TopologyFile.Format.allCases.map(\.rawValue).joined(separator: ", ")

    package static func routes(_ service: DefinitionService, indent: Int) -> [Route] {
        [Route.Method.put, .post].map { method in
            Route(
                method, "/topology/import/json", needs: DefinitionKind.topology.permissionToChange(service), group: TopologyQuestions.group,
                summary: method == .put ? "Import the topology from a file" : "Equivalent to PUT",
                details: "Weir extension. The body is Graphviz DOT, a containerlab topology, the output of `lldpctl -f json`, a NetBox "
                    + "cable export or CSV. The response is the new topology. Entries that were skipped are reported in `Warning` headers.",
                queryParameters: [
                    Route.Parameter("format", "One of \(formats); by default it is recognized.", example: "dot"),
                    Route.Parameter("node", "For `lldpctl`: the device that it ran on.", example: "leaf1"),
                    Route.Parameter("exclude", "Devices to leave out, separated by `,`; `*` matches any text.", example: "server*"),
                    Route.Parameter("merge", "`true` adds to the current topology instead of replacing it.", example: "true"),
                    Route.Parameter("dryRun", "`true` only returns the result.", example: "true"),
                ],
                requestSchema: #"{"type":"string"}"#, answer: .json(schema: DefinitionKind.topology.schema),
                problems: [400: "invalid file; the message names the line", 413: "the file exceeds \(TopologyFile.bytesMax) bytes"],
                state: { _ in service.active.audited(.topology, name: "") }
            ) { request in
                let isDryRun = try flag("dryRun", of: request)
                let topology = try await read(request, addingTo: flag("merge", of: request) ? service.active.topology : .empty)
                if !isDryRun { _ = try await service.change(.put(name: "", .topology(topology))) }
                return .json(indent: indent) { $0.value(.object(topology.document)) }
            }
        }
    }

    /// A mistyped `dryRun` must not replace the topology.
    private static func flag(_ name: String, of request: RouteRequest) throws -> Bool {
        guard let text = request.query.last(where: { $0.name.lowercased().filter(\.isLetter) == name.lowercased() })?.value else {
            return false
        }
        guard ["true", "false"].contains(text) else { throw HTTPProblem.badRequest("\(name): expected true or false") }
        return text == "true"
    }

    private static func read(_ request: RouteRequest, addingTo base: Topology) async throws -> Topology {
        let body = request.http.body
        guard body.readableBytes <= TopologyFile.bytesMax else { throw HTTPProblem(413, "the file exceeds \(TopologyFile.bytesMax) bytes") }
        let format = try request.text("format").map { text in
            guard let format = TopologyFile.Format(rawValue: text) else {
                throw HTTPProblem.badRequest("format: expected one of \(formats)")
            }
            return format
        }
        let excluded = request.values("exclude").flatMap { $0.split(separator: ",") }.map { ShardEngine.Pattern(String($0)) }
        guard excluded.count <= 100 else { throw HTTPProblem.badRequest("exclude: at most 100 patterns are allowed") }
        do {
            return try await onFileThread {
                let file = try TopologyFile(Array(body.readableBytesView), format: format, node: request.text("node"))
                let document = try file.document(addingTo: base) { name in excluded.contains { $0.matches(.text(name)) } }
                for warning in file.warnings { request.warnings.add(warning) }
                var warnings: [DefinitionWarning] = []
                return try Topology(json: document, &warnings)
            }
        } catch let error where error is ImportError || error is DefinitionError {
            throw HTTPProblem.badRequest("\(error)")
        }
    }
}
