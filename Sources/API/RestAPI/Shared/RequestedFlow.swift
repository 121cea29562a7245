// The flow definition in the query parameters of a request.

internal import Definitions
package import FlowLanguage
package import HTTPRouter
internal import JSON
internal import Labels
internal import Monitors

package enum RequestedFlow {
    /// Checked like a definition that is stored.
    /// - Parameter value: replaces that of the request.
    package static func definition(_ request: RouteRequest, _ context: APIContext, value: String? = nil) async throws
        -> FlowDefinition
    {
        let isDropped = try request.isSet("dropped")
        var members = JSONObject()
        var warnings: [DefinitionWarning] = []
        members.set("dropped", .bool(isDropped))
        members.set("value", .string(isDropped ? "frames" : "bytes"))
        for name in ["keys", "value", "filter", "fs"] {
            if let text = request.text(name) { members.set(name, .string(text)) }
        }
        if let value { members.set("value", .string(value)) }
        let definition: FlowDefinition
        do { definition = try FlowDefinition(json: .object(members), &warnings) } catch {
            throw HTTPProblem.badRequest(error.description)
        }
        warnings += context.definitions().warnings(about: .flow(definition), counters: []) { _ in false }
        let seen = warnings.contains { $0.missing != nil } ? await context.seenNames(forThresholds: false) : []
        if let refusal = warnings.refusal(knowing: seen) { throw HTTPProblem.badRequest(refusal.description) }
        for warning in warnings where !(warning.missing.map(seen.contains) ?? false) {
            request.warnings.add("\(warning.error)")
        }
        if definition.usesHostAddresses { await context.hostDirectory?.catchUp() }
        for warning in context.labels?.latest?.table.warnings(about: .flow(definition)) ?? [] {
            request.warnings.add(warning)
        }
        return await preferringCustomFields(definition, context)
    }

    /// A key such as `service` leaves the packets out if custom flows have a field of that name.
    private static func preferringCustomFields(_ definition: FlowDefinition, _ context: APIContext) async
        -> FlowDefinition
    {
        let names = definition.keys.filter { EndKey(name: $0) != nil }
        guard !names.isEmpty, await !context.seenNames(forThresholds: false).isDisjoint(with: names) else {
            return definition
        }
        var custom = definition
        custom.filter = (definition.filter.map { "(\($0))&" } ?? "") + "inputifindex=null"
        return custom
    }
}
