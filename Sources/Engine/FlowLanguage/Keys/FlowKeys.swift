// Flow keys and their look-up by name. The `FlowKeys+…` tables define the keys.

internal import Packets
internal import SFlow

/// A named attribute of samples.
package struct FlowKey: Sendable {
    /// The form of its values.
    package enum Form: String, Sendable {
        /// Decimal.
        case number
        case text
        /// 12 upper-case hexadecimal digits.
        case mac
        /// IPv4 dotted, IPv6 in upper case and compressed.
        case address
        /// `true` or `false`.
        case boolean
        /// Digits 0 and 1.
        case bits
    }

    package let name: String
    /// Other spellings of the name.
    package let aliases: [String]
    package let form: Form
    /// Whether the suffixes `.1`, `.2` … of the name select further headers or records of the same kind.
    package let isNumbered: Bool
    /// The source of the value on the wire: record or header, and field. Several sources are separated by "; ". Parentheses
    /// after each give the formats of the flow records, or the specification, and the section.
    package let reference: String
    /// Sources in the order of reading; the first value counts.
    let origins: [KeyOrigin]

    init(
        _ name: String, aliases: [String] = [], _ form: Form, _ origins: KeyOrigin..., numbered: Bool = false,
        from reference: String
    ) {
        self.init(name, aliases: aliases, form, origins: origins, numbered: numbered, from: reference)
    }

    init(
        _ name: String, aliases: [String] = [], _ form: Form, origins: [KeyOrigin], numbered: Bool = false,
        from reference: String
    ) {
        self.name = name
        self.aliases = aliases
        self.form = form
        self.origins = origins
        isNumbered = numbered
        self.reference = reference
    }

    /// Further headers and records have only the first source: the others describe the outermost packet.
    func origins(occurrence: Int) -> [KeyOrigin] {
        occurrence == 0 || occurrence == TunnelOccurrence.inner ? origins : Array(origins.prefix(1))
    }

    /// Whether it takes the suffixes `.inner` and `.tunnel`.
    fileprivate var hasTunnelSuffixes: Bool {
        switch origins.first {
        case .ipv4, .ipv6, .transport: isNumbered
        default: false
        }
    }
}

/// All keys, in one table.
package enum FlowKeys {
    /// The value of Weir's own keys for a packet that lacks the field.
    package static let absent = "-"

    /// The parts are made once, here, and are not optimised: that would only make the build longer.
    package static let all: [FlowKey] = sections.flatMap(\.keys)

    /// The keys under the headings of the reference manual.
    package static let sections: [(title: String, keys: [FlowKey])] = [
        ("Sample", sample), ("Link layer", link), ("Network layer", network), ("Transport layer", transport),
        ("Overlays, RDMA and DNS", overlay), ("Ultra Ethernet, SRv6, NAKs and trimming", fabric),
        ("Switching, users, MPLS and wireless", forwarding), ("Tunnel records", tunnels),
        ("Routing, BGP and NAT", routing), ("Sockets and applications", applications),
    ]

    private static let tunnelSuffixes: [Substring: Int] = [".inner": TunnelOccurrence.inner, ".tunnel": TunnelOccurrence.tunnel]

    private static let places: [String: Int] = {
        var places: [String: Int] = [:]
        for (place, key) in all.enumerated() {
            for name in [key.name] + key.aliases where places[name] == nil { places[name] = place }
        }
        return places
    }()

    /// The key with this name, which must not have a suffix.
    package static func key(named name: String) -> FlowKey? { places[name].map { all[$0] } }

    /// The key with this name, and the number in its suffix; nil for an unknown name, and for a suffix on a key that is not
    /// numbered.
    static func find(_ name: String) -> (key: FlowKey, occurrence: Int)? {
        if let key = key(named: name) { return (key, 0) }
        guard let dot = name.utf8.lastIndex(of: UInt8(ascii: ".")) else { return nil }
        if let occurrence = tunnelSuffixes[name[dot...]], let key = key(named: String(name[..<dot])) {
            return key.hasTunnelSuffixes ? (key, occurrence) : nil
        }
        let digits = name.utf8[name.utf8.index(after: dot)...]
        guard (1...2).contains(digits.count), digits.allSatisfy(\.isDigit), digits.first != UInt8(ascii: "0"),
            let occurrence = Int(String(digits) ?? ""), let key = key(named: String(name[..<dot])), key.isNumbered
        else { return nil }
        return (key, occurrence)
    }
}

extension RecordField {
    /// A field of flow record 0:`format`.
    static func at(
        _ format: UInt32, texts: UInt8 = 0, lead: UInt8 = 0, tail: UInt8 = 0, _ shape: FieldShape, limit: UInt8 = 255,
        form: DeprecatedForm = .any
    ) -> RecordField {
        at(Tag(0, format), texts: texts, lead: lead, tail: tail, shape, limit: limit, form: form)
    }

    /// - Parameters:
    ///   - lead: number of bytes before the first text.
    ///   - texts: number of texts to skip after them.
    ///   - tail: number of bytes after these.
    static func at(
        _ tag: Tag, texts: UInt8 = 0, lead: UInt8 = 0, tail: UInt8 = 0, _ shape: FieldShape, limit: UInt8 = 255,
        form: DeprecatedForm = .any
    ) -> RecordField {
        // A format without a layout gets a number that no record has, so the key is never present. A test checks that this does
        // not happen.
        RecordField(
            layout: FlowLayoutID(tag)?.index ?? RecordField.noLayout, lead: lead, textCount: texts, tail: tail,
            shape: shape, limit: limit, form: form)
    }

    static let noLayout: UInt8 = 127
}

extension KeyOrigin {
    static func field(
        _ format: UInt32, texts: UInt8 = 0, lead: UInt8 = 0, tail: UInt8 = 0, _ shape: FieldShape, limit: UInt8 = 255,
        form: DeprecatedForm = .any
    ) -> KeyOrigin {
        .record(.at(format, texts: texts, lead: lead, tail: tail, shape, limit: limit, form: form))
    }
}
