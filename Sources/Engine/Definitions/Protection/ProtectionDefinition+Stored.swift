// The stored form of the protection settings.
//
// Release 0.5 refuses settings with an unknown member, so a coordinator that is not upgraded yet would protect nothing.
// It skips and preserves members whose value is null. Newer members are therefore stored in the name of such a member.

internal import JSON

extension ProtectionDefinition {
    static let membersSince06 = ["tunnels", "learnTunnels"]
    private static let foldedPrefix = "weir:members="

    var storedJSON: JSONValue {
        guard var stored = json.object else { return json }
        var folded = JSONObject()
        for name in Self.membersSince06 {
            guard let value = stored[name] else { continue }
            folded.set(name, value)
            stored = stored.without(name)
        }
        guard !folded.members.isEmpty else { return json }
        stored.set(Self.foldedPrefix + JSONValue.object(folded).text(indent: 0), .null)
        return .object(stored)
    }

    /// The settings as they were written, from either form.
    static func unfolded(_ json: JSONValue) -> JSONValue {
        guard var object = json.object,
            let name = object.members.first(where: { $0.name.utf8.starts(with: foldedPrefix.utf8) })?.name,
            let folded = try? RelaxedJSON.parse(Array(name.utf8.dropFirst(foldedPrefix.utf8.count)), sizeMax: 1 << 20)
        else { return json }
        object = object.without(name)
        for member in folded.object?.members ?? [] where object[member.name] == nil {
            object.set(member.name, member.value)
        }
        return .object(object)
    }
}
