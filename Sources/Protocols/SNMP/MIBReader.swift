// Reads columns and decodes their values. A column that fails is recorded, and does not affect the others.

internal import Bytes

struct MIBColumn: Equatable {
    let name: String
    let identifier: [UInt32]

    init(_ name: String, _ identifier: [UInt32]) {
        self.name = name
        self.identifier = identifier
    }
}

struct MIBReader {
    let session: SNMPSession
    private(set) var failures: [(column: MIBColumn, cause: String)] = []

    init(_ session: SNMPSession) { self.session = session }

    func hasFailed(_ column: MIBColumn) -> Bool { failures.contains { $0.column == column } }

    mutating func fail(_ column: MIBColumn, _ cause: String) {
        if !hasFailed(column) { failures.append((column, cause)) }
    }

    mutating func scalar(_ column: MIBColumn) -> SNMPSession.Row? {
        do { return try session.first(column.identifier) } catch { fail(column, error.description) }
        return nil
    }

    /// - Parameter key: nil for an index that it does not understand.
    mutating func rows<Key: Hashable>(_ column: MIBColumn, by key: ([UInt32]) -> Key?) -> [Key: SNMPSession.Row] {
        let (rows, error) = session.walk(column.identifier)
        if let error { fail(column, error.description) }
        var found: [Key: SNMPSession.Row] = [:]
        for row in rows {
            if let key = key(row.index) { found[key] = row } else { fail(column, "unexpected index") }
        }
        return found
    }

    /// A column with a single index. Some devices append a 0, as for a scalar.
    mutating func rows(_ column: MIBColumn) -> [UInt32: SNMPSession.Row] {
        rows(column) { $0.count == 1 || $0.count == 2 && $0[1] == 0 ? $0[0] : nil }
    }

    /// Without empty values.
    mutating func texts(_ column: MIBColumn) -> [UInt32: String] { rows(column).compactMapValues(\.text) }
}

extension SNMPSession.Row {
    /// Six bytes, or their text in hexadecimal with any separators.
    var mac: MACAddress? {
        if bytes.count == 6 { return MACAddress(bytes.reduce(0) { $0 << 8 | UInt64($1) }) }
        guard let digits = text?.filter({ !":-. ".contains($0) }), digits.count == 12 else { return nil }
        return UInt64(digits, radix: 16).map { MACAddress($0) }
    }

    /// Up to the first NUL, with spaces for control characters and none at the ends; nil if empty. What is not UTF-8 is
    /// Latin-1.
    var text: String? {
        var visible = bytes.prefix { $0 != 0 }.map { $0 < 0x20 || $0 == 0x7F ? 0x20 : $0 }.drop { $0 == 0x20 }
        while visible.last == 0x20 { visible.removeLast() }
        guard !visible.isEmpty else { return nil }
        let utf8 = String(decoding: visible, as: UTF8.self)
        // Devices truncate a text in the middle of a character.
        let isUTF8 =
            !utf8.dropLast().contains("\u{FFFD}") && (utf8.last != "\u{FFFD}" || visible.count { $0 >= 0x80 } > 1)
        return isUTF8
            ? utf8
            : String(String.UnicodeScalarView(visible.map { Unicode.Scalar((0x80..<0xA0).contains($0) ? 0x20 : $0) }))
    }

    /// The text of an ID that may also be a binary address.
    var name: String? {
        bytes.count == 6 && bytes.contains { !(0x20..<0x7F).contains($0) } && !isPaddedText ? nil : text
    }

    private var isPaddedText: Bool { bytes.prefix(4).allSatisfy { (0x20..<0x7F).contains($0) } && bytes[5] == 0 }
}
