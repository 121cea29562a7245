// As much XML as S3's listings and errors need: elements without attributes, which do not contain their own kind.

struct XMLFragment {
    /// Each is a tag without its `<`, and the text after it.
    private let pieces: ArraySlice<ArraySlice<UInt8>>

    private static let entities = ["amp": "&", "lt": "<", "gt": ">", "quot": "\"", "apos": "'"]

    func elements(_ name: String) -> [XMLFragment] {
        let endTag = Array("/\(name)>".utf8)
        let parts = pieces.split(omittingEmptySubsequences: false) { $0.starts(with: endTag) }
        return parts.dropLast().map { XMLFragment(pieces: $0) }
    }

    /// The text of the first element with this name.
    subscript(name: String) -> String? {
        let tag = Array("\(name)>".utf8)
        guard let escaped = pieces.first(where: { $0.starts(with: tag) })?.dropFirst(tag.count) else { return nil }
        let parts = escaped.split(separator: UInt8(ascii: "&"), omittingEmptySubsequences: false)
        var text = String(decoding: parts[0], as: UTF8.self)
        for part in parts.dropFirst() {
            let reference = part.prefix { $0 != UInt8(ascii: ";") }
            text += XMLFragment.resolve(String(decoding: reference, as: UTF8.self)) ?? "\u{FFFD}"
            text += String(decoding: part.dropFirst(reference.count + 1), as: UTF8.self)
        }
        return text
    }

    private static func resolve(_ reference: String) -> String? {
        guard reference.hasPrefix("#") else { return entities[reference] }
        let code = reference.hasPrefix("#x") ? UInt32(reference.dropFirst(2), radix: 16) : UInt32(reference.dropFirst())
        return code.flatMap { Unicode.Scalar($0) }.map { String($0) }
    }
}

extension XMLFragment {
    init(_ bytes: [UInt8]) { pieces = bytes.split(separator: UInt8(ascii: "<"), maxSplits: 1 << 18)[...] }
}
