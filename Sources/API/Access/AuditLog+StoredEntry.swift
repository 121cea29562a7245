// The stored form of an audit entry.

internal import HTTPRouter
internal import JSON

extension AuditLog.Entry {
    /// Values remain JSON text, so that their depth does not matter, and are limited like those in the server's log.
    var stored: JSONValue {
        func limited(_ text: String) -> String { AuditLog.limited(text, bytesMax: AuditLog.loggedBytesMax) }
        let texts = [
            ("user", caller.name), ("role", caller.role?.rawValue), ("authentication", caller.authentication.rawValue),
            ("address", caller.address), ("method", method), ("path", path), ("category", category.rawValue),
            ("previous", previous.map(limited)), ("value", current.map(limited)),
        ]
        var object = JSONObject()
        object.set("timestamp", .number(Double(timestamp)))
        object.set("status", .number(Double(status)))
        object.set("changed", .bool(changesConfiguration))
        for case (let name, let text?) in texts { object.set(name, .string(text)) }
        return .object(object)
    }

    init?(id: String, stored: JSONValue) {
        func text(_ name: String) -> String? { if case .string(let text)? = stored.object?[name] { text } else { nil } }
        func integer(_ name: String) -> Int? {
            if case .number(let number)? = stored.object?[name] { Int(exactly: number) } else { nil }
        }
        // Responses contain these verbatim.
        func json(_ name: String) -> String? {
            text(name).flatMap { try? RelaxedJSON.parse(Array($0.utf8), sizeMax: AuditLog.valueBytesMax) }?.text(
                indent: 0)
        }
        guard let id = Int(id), (0..<1 << 53).contains(id), let timestamp = integer("timestamp"),
            let status = integer("status"),
            (0...Int.max / 1_000_000).contains(timestamp), let user = text("user"), let method = text("method"),
            let path = text("path"),
            let authentication = text("authentication").flatMap(Caller.Authentication.init),
            let category = text("category").flatMap(AuditLog.Category.init)
        else { return nil }
        self.init(
            id: id, timestamp: Int64(timestamp),
            caller: Caller(
                name: user, role: text("role").flatMap(Role.init), authentication: authentication,
                address: text("address")),
            method: method, path: path, status: status, category: category,
            changesConfiguration: stored.object?["changed"] == .bool(true),
            previous: json("previous"), current: json("value"))
    }
}
