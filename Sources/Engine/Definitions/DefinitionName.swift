/// Checks names of definitions. They appear in URL paths, metric names and arguments of key functions, so only a few characters
/// are safe everywhere.
enum DefinitionName {
    static func check(_ name: String, of kind: DefinitionKind) throws(DefinitionError) {
        guard !name.isEmpty else { throw DefinitionError(.badName, at: "", "the \(kind.name) name is empty") }
        guard name.utf8.count <= DefinitionLimits.nameBytes else {
            throw DefinitionError(
                .badName, at: "", "the name \(shown(name)) is longer than \(DefinitionLimits.nameBytes) characters")
        }
        let others = kind.namePunctuation
        guard name.utf8.allSatisfy({ isAllowed($0) || others.utf8.contains($0) }) else {
            let allowed = ["letters", "digits", "_", "-"] + others.map(String.init)
            let characters = allowed.dropLast().joined(separator: ", ") + " and " + allowed[allowed.count - 1]
            throw DefinitionError(
                .badName, at: "", "invalid name \(shown(name)); use only ASCII \(characters)")
        }
    }

    private static func isAllowed(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"), UInt8(ascii: "-"):
            true
        default: false
        }
    }
}
