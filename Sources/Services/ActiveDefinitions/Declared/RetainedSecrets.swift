// No response has secrets, so a client that edits a definition cannot send them again. A secret stays only while its
// receiver does: otherwise any writer could have it sent elsewhere.

internal import BGP
internal import Bytes
package import Definitions
package import JSON

private let keyMembers = ["key", "routing_key", "routingKey", "password"]

extension DefinitionKind {
    func secretMembers(of body: JSONValue) -> [JSONObject.Member] {
        self.secrets.isEmpty ? [] : body.object?.members.filter { (keyMembers + ["url"]).contains($0.name) } ?? []
    }
}

extension DefinitionSet {
    func addingSecrets(to body: JSONValue, of id: DefinitionID) -> JSONValue {
        switch id.kind {
        case .notification: notifications[id.name]?.addingSecrets(to: body) ?? body
        case .neighbor: addingPassword(toNeighbor: body)
        default: body
        }
    }

    /// The address identifies a neighbor, so renaming one keeps its session.
    private func addingPassword(toNeighbor body: JSONValue) -> JSONValue {
        guard var object = body.object, object["password"] == nil else { return body }
        guard case .string(let text)? = object["address"], let address = IPAddress(text) else { return body }
        let stored = neighbors.first { $0.value.address == address }?.value
        if let password = stored?.json.object?["password"] { object.set("password", password) }
        return .object(object)
    }
}

extension NotificationDefinition {
    package func addingSecrets(to body: JSONValue) -> JSONValue {
        guard var object = body.object, object["url"] == nil, let url = json.object?["url"] else { return body }
        object.set("url", url)
        let hasOwnKey = keyMembers.contains { object[$0] != nil }
        let isAnonymousMail = format == .email && object["user"] == nil
        if let key, !hasOwnKey, !isAnonymousMail { object.set("key", .string(key)) }
        return .object(object)
    }
}
