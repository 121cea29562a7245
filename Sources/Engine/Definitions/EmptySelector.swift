// Members that restrict a definition, and restrict nothing if they are empty. An unset variable leaves them so:
// `switches: ""`. Parsing drops them, so they are found in the body as it was written.

package import JSON

package struct EmptySelector: Sendable {
    package let error: DefinitionError
    package let isNull: Bool
    /// Whether a file must not have it. Other empty selectors are a common way to write "all", and only get a warning.
    package let isRejectedInFiles: Bool
}

extension DefinitionKind {
    /// The empty members that widen a definition.
    package func emptySelectors(in body: JSONValue) -> [EmptySelector] {
        switch self {
        case .label:
            // Such a rule has no conditions on switches or ports.
            if body.hasValue(forAnyOf: ["prefixes", "vlans", "vnis"]) { return [] }
            // As a regular expression, white space is not empty.
            let patterns: [String] = ["name", "description"].filter {
                body.object?[$0] == JSONValue.null || body.object?[$0] == .string("")
            }
            return Self.rejectedInFiles(
                body.empty(["switches"], selecting: "any switch") + body.empty(["ports"], selecting: "any port")
                    + body.empty(patterns, selecting: "any text"))
        case .mute:
            // These two are alternatives, so either restricts the mute.
            let locations: [String] = body.hasValue(forAnyOf: ["switches", "ports"]) ? [] : ["switches", "ports"]
            return Self.rejectedInFiles(
                body.empty(locations, selecting: "any switch") + body.empty(["kinds"], selecting: "any kind"))
                + Self.emptyPatterns(in: body)
        case .threshold, .notification:
            return Self.emptyPatterns(in: body)
        case .flow:
            return body.empty(["filter", "match"], selecting: "any packet")
        case .forwarding, .source:
            return body.empty(["agents"], selecting: "any agent")
        case .route:
            return body.empty(["neighbors"], selecting: "any neighbor")
        case .rule:
            let match: JSONValue = body.object?["match"] ?? .null
            let conditions: [String] = match.object?.members.map(\.name).filter { $0 != "version" } ?? []
            return body.empty(["neighbors"], selecting: "any neighbor")
                + match.empty(conditions, at: "match", selecting: "any packet")
        case .protection:
            return body.empty(["neighbors"], selecting: "any neighbor")
                + Self.rejectedInFiles(Self.emptyTunnelKeys(in: body))
        default:
            return []
        }
    }

    private static func rejectedInFiles(_ selectors: [EmptySelector]) -> [EmptySelector] {
        selectors.map { EmptySelector(error: $0.error, isNull: $0.isNull, isRejectedInFiles: true) }
    }

    /// An empty pattern has a meaning of its own, so files may have it.
    private static func emptyPatterns(in body: JSONValue) -> [EmptySelector] {
        let terms = body.object?["filter"]?.object?.members ?? []
        return terms.compactMap { term in
            let patterns: [JSONValue] = if case .array(let elements) = term.value { elements } else { [term.value] }
            guard patterns.contains(.string("")) else { return nil }
            let message = "has an empty pattern, which matches everything that has no value for it"
            let error = DefinitionError(.ambiguous, at: memberPlace("filter", term.name), message)
            return EmptySelector(error: error, isNull: false, isRejectedInFiles: false)
        }
    }

    private static func emptyTunnelKeys(in settings: JSONValue) -> [EmptySelector] {
        guard case .array(let tunnels)? = settings.object?["tunnels"] else { return [] }
        return tunnels.enumerated().flatMap { index, tunnel in
            tunnel.empty(["key"], at: "tunnels[\(index)]", selecting: "any key")
        }
    }
}

extension JSONValue {
    private var isBlank: Bool {
        switch self {
        case .null: true
        case .string(let text): text.trimmed.isEmpty
        case .array(let elements): elements.isEmpty
        default: false
        }
    }

    fileprivate func hasValue(forAnyOf names: [String]) -> Bool { names.contains { object?[$0]?.isBlank == false } }

    fileprivate func empty(_ names: [String], at place: String = "", selecting scope: String) -> [EmptySelector] {
        names.compactMap { name in
            guard let value = object?[name], value.isBlank else { return nil }
            let message = "is empty, so it matches \(scope); give it a value or omit it"
            let error = DefinitionError(.ambiguous, at: memberPlace(place, name), message)
            return EmptySelector(error: error, isNull: value == .null, isRejectedInFiles: false)
        }
    }
}
