// What BGP neighbours, routes and rules have in answers beside their definition: the state of the sessions.

internal import BGP
internal import BGPSpeaker
internal import Bytes
internal import Definitions
internal import JSON

/// Adds a member `state` to definitions.
struct RoutingState: Sendable {
    /// nil when BGP is off.
    let speaker: Speaker?

    /// - Parameter definition: the definition as JSON.
    func add(to definition: JSONValue, _ kind: DefinitionKind, name: String, in set: DefinitionSet) async -> JSONValue {
        guard var shown = definition.object else { return definition }
        if let offer = set.offer(of: kind, name: name) {
            var states = JSONObject()
            for (neighbor, state) in await speaker?.states(of: offer).ordered(by: { $0.key < $1.key }) ?? [] {
                states.set(neighbor, .string(state.text))
            }
            shown.set("state", .object(states))
        } else if kind == .rule {
            var states = JSONObject()
            for neighbor in set.neighbors.keys.ordered() {
                states.set(neighbor, .string(AdjRIBOut.State.refused("discarding all TCP needs force").text))
            }
            shown.set("state", .object(states))
        } else if let source = set.sources[name], kind == .source {
            var state = JSONObject()
            for neighbor in Set([source.neighbor, source.neighbor6].map(set.neighborName)).ordered() {
                state.set(neighbor, .number(Double(await speaker?.status(of: neighbor)?.table?.count ?? 0)))
            }
            shown.set("state", .object(state))
        } else {
            shown.set("state", .object(RoutingState.json(await speaker?.status(of: name))))
        }
        return .object(shown)
    }

    private static func json(_ status: NeighborStatus?) -> JSONObject {
        var object = JSONObject()
        guard let status else {
            object.set("session", .string("off"))
            object.set("reason", .string("BGP is off: start the server with --bgp-start"))
            return object
        }
        func set(_ name: String, _ number: Int) { object.set(name, .number(Double(number))) }
        object.set("session", .string(status.state))
        set("seconds", Int(status.seconds))
        if let reason = status.reason { object.set("reason", .string(reason)) }
        if let system = status.system { set("as", Int(system)) }
        if let identifier = status.identifier { object.set("id", .string("\(IPAddress(v4: identifier))")) }
        object.set("families", .array(status.families.map { .string($0.rawValue) }))
        set("routesSent", status.advertisedRoutes)
        set("rulesSent", status.advertisedRules)
        set("prefixesReceived", status.announcedCount)
        set("prefixesWithdrawn", status.withdrawnCount)
        set("sessions", status.sessionCount)
        if let table = status.table { set("prefixes", table.count) }
        return object
    }
}
