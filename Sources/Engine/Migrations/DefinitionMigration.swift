// Converts definitions from the forms in which earlier releases stored and exported them. Any other body is returned as
// it is, so that its parser reports what is wrong with it.

package import JSON

package enum DefinitionMigration {
    private static let foldedPrefix: String = "weir:members="
    private static let routesMaxMember: String = "weir:maxRoutes"
    private static let routesMaxStandIn: JSONValue = .number(5_000)

    /// Releases 0.6 and 0.7 stored `tunnels` and `learnTunnels` as JSON in the name of a member without a value:
    /// `{"weir:members={\"learnTunnels\":false}":null}`. A member that a user has added beside it takes precedence.
    package static func protection(_ settings: JSONValue) -> JSONValue {
        guard var object = settings.object,
            let name = object.members.first(where: { $0.name.utf8.starts(with: foldedPrefix.utf8) })?.name,
            let folded = try? RelaxedJSON.parse(Array(name.utf8.dropFirst(foldedPrefix.utf8.count)), sizeMax: 1 << 20)
        else { return settings }
        object = object.without(name)
        for member in folded.object?.members ?? [] where object[member.name] == nil {
            object.set(member.name, member.value)
        }
        return .object(object)
    }

    /// Releases up to 0.7 accepted the modes of groups without a global one, and then mitigated nothing. This is only
    /// for stored settings: new ones are refused.
    package static func explicitMode(stored settings: JSONValue) -> JSONValue {
        guard var object = settings.object, object["mode"] ?? .null == .null else { return settings }
        let modes: [JSONValue] = (object["groups"]?.object?.members ?? []).compactMap { $0.value.object?["mode"] }
        guard modes.contains(where: { $0 != .null && $0 != .string("watch") }) else { return settings }
        object = object.without("mode")
        object.set("mode", .string("watch"))
        return .object(object)
    }

    /// Releases up to 0.7 stored a `maxRoutes` above 5,000 in `weir:maxRoutes`, with 5,000 as a stand-in.
    package static func neighbor(_ neighbor: JSONValue) -> JSONValue {
        guard var object = neighbor.object, let limit = object[routesMaxMember] else { return neighbor }
        // Any other value than the stand-in was set by a user.
        if object["maxRoutes"] == routesMaxStandIn { object.set("maxRoutes", limit) }
        return .object(object.without(routesMaxMember))
    }
}
