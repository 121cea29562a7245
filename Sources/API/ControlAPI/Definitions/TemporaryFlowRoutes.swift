// Temporary flow definitions for the console, which users with the role `read` and read-only servers can use too.

package import ActiveDefinitions
internal import APISupport
internal import Definitions
internal import FlowLanguage
package import HTTPRouter
internal import JSON
internal import Transport

package enum TemporaryFlowRoutes {
    /// No logging and no export: a reader must not make the server send anything.
    private static let members = ["keys", "value", "filter", "match", "n", "t", "fs", "dropped", "customFields"]
    private static let bodyBytesMax = 16 << 10

    package static func routes(_ flows: TemporaryFlows, indent: Int) -> [Route] {
        [
            Route(
                .post, "/temporaryflow/json", needs: .read, group: "Flows", summary: "Define a temporary flow",
                details: """
                    Returns the `name` to query; equal definitions share one. Repeat the request to renew it: it is \
                    removed five minutes \
                    after the last one, and never stored. Valid members: \(members.joined(separator: ", ")).
                    """,
                requestSchema: DefinitionKind.flow.schema,
                answer: .json(schema: #"{"type":"object","properties":{"name":{"type":"string"}}}"#),
                problems: [
                    400: "invalid definition",
                    503: "there are already \(DefinitionLimits.consoleFlows) temporary flows",
                ]
            ) { request in
                let name = try await flows.nameOrProblem(of: try definition(in: request))
                return .json(indent: indent) { $0.object { $0.member("name", name) } }
            },
            Route(
                .delete, "/temporaryflow/{name}/json", needs: .read, group: "Flows",
                summary: "Delete a temporary flow before it expires",
                details: "Has no effect on other definitions.",
                pathParameters: [Route.Parameter("name", "Name of the temporary flow.", example: "web-0")],
                answer: .nothing
            ) { request in
                await flows.release(request.parameter("name"))
                return HTTPResponse(status: 204)
            },
        ]
    }

    private static func definition(in request: RouteRequest) throws -> FlowDefinition {
        let json = try request.json(bytesMax: bodyBytesMax)
        if let other = json.object?.members.first(where: { !members.contains($0.name) }) {
            throw HTTPProblem.badRequest(
                "a temporary flow cannot have '\(other.name)'; valid members: \(members.joined(separator: ", "))")
        }
        do throws(DefinitionError) {
            var warnings: [DefinitionWarning] = []
            return try FlowDefinition(json: json, &warnings)
        } catch {
            throw HTTPProblem(refusing: error)
        }
    }
}
