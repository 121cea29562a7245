// The text of one file in the data directory. The text of each definition is cached, so a change formats only what it
// has changed.

internal import Definitions
internal import JSON

struct DefinitionFile {
    private let kind: DefinitionKind
    /// The set that `members` were formatted from.
    private var formatted = DefinitionSet.empty
    /// Each begins with the comma that separates it from the previous one.
    private var members = SortedByName<[UInt8]>()

    init(_ kind: DefinitionKind) { self.kind = kind }

    /// A definition document with the users' definitions of this kind.
    mutating func text(of set: DefinitionSet) -> [UInt8] {
        guard !kind.isOnlyOne else { return set.document(kinds: [kind]).bytes(indent: 1) + [UInt8(ascii: "\n")] }
        for name in set.changedNames(of: kind, since: formatted).sorted() {
            members[name] =
                set.isUserDefined(kind, name: name)
                ? set.storedJSON(of: kind, name: name).map { member(name, $0) } : nil
        }
        formatted = set.only(kind)
        var text = Array("{\n \"version\": \(set.version),\n \"\(kind.member)\": {".utf8)
        let start = text.count
        for member in members.values { text.append(contentsOf: member) }
        guard text.count > start else { return text + Array("}\n}\n".utf8) }
        text.remove(at: start)
        return text + Array("\n }\n}\n".utf8)
    }

    /// Formatted inside a document of its own, which gives it the right indentation.
    private func member(_ name: String, _ json: JSONValue) -> [UInt8] {
        var named = JSONObject()
        var document = JSONObject()
        named.set(name, json)
        document.set("", .object(named))
        return [UInt8(ascii: ",")]
            + JSONValue.object(document).bytes(indent: 1).dropFirst("{\n \"\": {".count).dropLast("\n }\n}".count)
    }
}
