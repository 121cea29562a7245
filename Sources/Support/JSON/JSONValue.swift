// A parsed JSON document, such as a request body or a definition file.
//
// Definitions are small and rare, so a tree is fine for them; answers to queries are written directly.

package enum JSONValue: Equatable, Sendable {
    case null
    case bool(Bool)
    /// A number; always finite after parsing. Whole numbers are exact up to 2^53.
    case number(Double)
    case string(String)
    case array([JSONValue])
    case object(JSONObject)

    /// The kind of value, for messages such as "expected a number, found a list".
    package var kind: String {
        switch self {
        case .null: "null"
        case .bool: "true or false"
        case .number: "a number"
        case .string: "a string"
        case .array: "an array"
        case .object: "an object"
        }
    }

    package var object: JSONObject? {
        if case .object(let object) = self { object } else { nil }
    }
}

/// An object. Members keep their order, and are found by name in constant time.
package struct JSONObject: Sendable {
    package struct Member: Sendable {
        package let name: String
        package fileprivate(set) var value: JSONValue
    }

    package private(set) var members: [Member] = []

    /// Index in `members` by name. Empty for small objects, where a linear search is faster and a table for each of a hundred
    /// thousand ports would be a waste.
    private var positions: [String: Int] = [:]
    private static let unindexedCountMax = 8

    package init() {}

    package var isEmpty: Bool { members.isEmpty }
    package var count: Int { members.count }

    package subscript(name: String) -> JSONValue? { position(of: name).map { members[$0].value } }

    mutating func reserveCapacity(_ count: Int) {
        members.reserveCapacity(count)
        if count > JSONObject.unindexedCountMax { positions.reserveCapacity(count) }
    }

    /// Sets a member. An existing one keeps its position.
    package mutating func set(_ name: String, _ value: JSONValue) { _ = update(name, value) }

    /// Sets a member and returns its previous value.
    mutating func update(_ name: String, _ value: JSONValue) -> JSONValue? {
        if let position = position(of: name) {
            defer { members[position].value = value }
            return members[position].value
        }
        members.append(Member(name: name, value: value))
        if members.count > JSONObject.unindexedCountMax {
            if positions.isEmpty {
                for (position, member) in members.enumerated() { positions[member.name] = position }
            } else {
                positions[name] = members.count - 1
            }
        }
        return nil
    }

    package func without(_ name: String) -> JSONObject {
        guard position(of: name) != nil else { return self }
        var rest = JSONObject()
        for member in members where member.name != name { rest.set(member.name, member.value) }
        return rest
    }

    private func position(of name: String) -> Int? {
        if positions.isEmpty { return members.firstIndex { $0.name == name } }
        return positions[name]
    }
}

extension JSONObject: Equatable {
    /// The order of members is irrelevant in JSON (RFC 8259, section 4).
    package static func == (a: JSONObject, b: JSONObject) -> Bool {
        a.count == b.count && a.members.allSatisfy { b[$0.name] == $0.value }
    }
}
