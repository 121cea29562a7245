// A field of custom flows may have the name of an `EndKey`. `FlowDefinition.customFields` states which one is meant.

internal import Bytes

extension FlowDefinition {
    /// The names that it reads and that are those of an ``EndKey``, in either meaning.
    package var endKeyNames: Set<String> {
        func isEndKey(_ name: String) -> Bool { EndKey(name: name) != nil }
        let texts = keys + values + [value, filter ?? ""]
        let words = texts.flatMap { $0.utf8.split { !$0.isLetterOrDigit && $0 != UInt8(ascii: ".") } }
        // Most definitions need not be compiled for this.
        guard words.contains(where: { isEndKey(String(decoding: $0, as: UTF8.self)) }) else { return [] }
        return Set(mentions.map(\.name).filter(isEndKey))
    }

    /// The `customFields` of a JSON form that has none: the names without the prefix of a level.
    package var impliedCustomFields: Set<String> {
        endKeyNames.filter { EndKey(name: $0)?.needsSwitchEndpoints == false }
    }
}
