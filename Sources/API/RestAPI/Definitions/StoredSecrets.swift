// No response has a destination's secrets, so a client that edits one cannot send them again.

internal import Definitions
internal import JSON

extension NotificationDefinition {
    /// A body with a URL of its own gets no secrets: otherwise any writer could have the key sent to that URL.
    func addingSecrets(to body: JSONValue) -> JSONValue {
        guard var object = body.object, object["url"] == nil, let url = json.object?["url"] else { return body }
        object.set("url", url)
        let hasOwnKey = ["key", "routing_key", "routingKey", "password"].contains { object[$0] != nil }
        let isAnonymousMail = format == .email && object["user"] == nil
        if let key, !hasOwnKey, !isAnonymousMail { object.set("key", .string(key)) }
        return .object(object)
    }
}
