// Reads the members that restrict a definition. An omitted one restricts nothing. An empty one is an error, because it
// is what an unset variable or a failed lookup leaves: `"switches": []`, `"destination": null`.

internal import Bytes
internal import JSON

extension MemberReader {
    /// - Parameter scope: what the definition applies to without the member, such as `all agents`.
    func rejectEmpty(_ names: String..., selecting scope: String) throws(DefinitionError) {
        for name in names where writtenValue(name)?.isEmpty == true { throw emptyError(name, selecting: scope) }
    }

    /// For a regular expression, in which white space is a condition.
    func expression(_ name: String, selecting scope: String) throws(DefinitionError) -> String? {
        guard writtenValue(name) != nil else { return nil }
        guard let text = try text(name), !text.isEmpty else { throw emptyError(name, selecting: scope) }
        return text
    }

    func prefixes(_ name: String, countMax: Int) throws(DefinitionError) -> [AddressPrefix] {
        try list(name, countMax: countMax).map { text throws(DefinitionError) in
            if let prefix = AddressPrefix(exactly: text) { return prefix }
            try rejectHostBits(in: text, at: place(of: name))
            throw DefinitionError(
                .badValue, at: place(of: name), "expected an address or a prefix, found \(shown(text))")
        }
    }

    private func emptyError(_ name: String, selecting scope: String) -> DefinitionError {
        DefinitionError(.ambiguous, at: place(of: name), "is empty; give it a value, or omit it for \(scope)")
    }
}

func rejectHostBits(in text: String, at place: String) throws(DefinitionError) {
    if let problem = AddressPrefix.hostBitsProblem(in: text) { throw DefinitionError(.ambiguous, at: place, problem) }
}

extension JSONValue {
    /// Among the patterns of a filter, it matches where the value is missing or empty.
    static let emptyPattern: JSONValue = {
        var object = JSONObject()
        object.set("empty", .bool(true))
        return .object(object)
    }()

    init(patterns: [String]) { self = .array(patterns.map { $0.isEmpty ? .emptyPattern : .string($0) }) }

    fileprivate var isEmpty: Bool {
        switch self {
        case .null: true
        case .string(let text): text.trimmed.isEmpty
        case .array(let elements): elements.isEmpty
        case .object(let object): object.isEmpty
        case .bool, .number: false
        }
    }
}
