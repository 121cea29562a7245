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
        for name in ["value", "filter", "fs"] {
            if let text = request.text(name) { members.set(name, .string(text)) }
        }
        if let keys = request.text("keys") { members.set("keys", .string(await expandingShortKeys(keys, context))) }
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
        return definition
    }

    /// A field of custom flows with the same name takes precedence.
    private static func expandingShortKeys(_ list: String, _ context: APIContext) async -> String {
        var keys = list.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        let names = keys.map(LabelSyntax.trimmed)
        guard names.contains(where: ShortKey.expressions.keys.contains) else { return list }
        let customFields = await context.seenNames(forThresholds: false)
        for (index, name) in names.enumerated() where !customFields.contains(name) {
            let followsEscapedComma = index > 0 && keys[index - 1].hasSuffix("\\")
            if !followsEscapedComma, let expression = ShortKey.expressions[name] { keys[index] = expression }
        }
        return keys.joined(separator: ",")
    }
}
