// Selects flows by the texts of their keys. Splitting a pattern requires the definition, which has the separator between the
// components.

internal import Bytes
internal import ShardEngine

/// A key's text in which empty fields match everything: `,10.0.0.9,` selects flows whose second key of three is that address.
/// Missing fields match everything, too. Addresses may have any notation.
package struct KeyPattern: Sendable {
    private let fields: [(written: ArraySlice<UInt8>, shown: ArraySlice<UInt8>)]
    private let separator: [UInt8]
    private let flow: ActiveFlow

    init(_ text: String, of flow: ActiveFlow) {
        self.flow = flow
        separator = Array(flow.keySeparator.utf8)
        fields = KeyPattern.fields(of: text, separator).map { ($0, KeyPattern.shown($0)) }
    }

    /// Both are split as texts, so that the text of a key always matches itself, even if a component contains the separator.
    func matches(_ key: [UInt8]) -> Bool {
        let found = KeyPattern.fields(of: flow.keyText(key), separator)
        return fields.count <= found.count && zip(fields, found).allSatisfy { $0.written.isEmpty || $0.written == $1 || $0.shown == $1 }
    }

    /// The pattern, with addresses in the notation of flow keys.
    package static func shown(_ text: String, separatedBy keySeparator: String) -> String {
        let separator = Array(keySeparator.utf8)
        return String(decoding: Array(fields(of: text, separator).map(shown).joined(separator: separator)), as: UTF8.self)
    }

    private static func shown(_ field: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        switch try? HostAddress(String(decoding: field, as: UTF8.self)) {
        case .ip(let address)?: Array(address.description.utf8)[...]
        case .mac(let mac)?: Array(mac.description.utf8)[...]
        case nil: field
        }
    }

    private static func fields(of text: String, _ separator: [UInt8]) -> [ArraySlice<UInt8>] {
        let bytes = Array(text.utf8)
        return separator.isEmpty ? [bytes[...]] : bytes.split(separator: separator, omittingEmptySubsequences: false)
    }
}
