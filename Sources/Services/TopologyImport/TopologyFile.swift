// Reads the cables from a file that another tool has written, whatever its format.

internal import Bytes
internal import JSON
internal import NetworkTopology

package struct ImportError: Error, CustomStringConvertible {
    package let description: String

    /// - Parameter origin: such as `line 7`.
    init(_ origin: String?, _ message: String) { description = origin.map { "\($0): \(message)" } ?? message }
    init(line: Int, _ message: String) { self.init("line \(line)", message) }
}

struct Cable {
    var ends: (Topology.LinkEnd, Topology.LinkEnd)
    /// Where the file has it, such as `line 7`.
    let origin: String
    /// Of the second end, if the file identifies it by a number.
    var ifIndex: UInt32?
}

package struct TopologyFile: Sendable {
    package enum Format: String, CaseIterable, Sendable { case dot, containerlab, lldp, netbox, csv, weir }

    private(set) var cables: [Cable] = []
    /// A file in Weir's own format has this instead of cables.
    private(set) var ownDocument: JSONObject?
    /// Whether names are as devices report them, so that one device may appear with and without its domain.
    package internal(set) var hasReportedNames = false
    /// By cause: the first entry that was skipped, and their number.
    private var skipped: [(cause: String, origin: String, count: Int)] = []

    package static let bytesMax = 32 << 20
    private static let cablesMax = 600_000, nameBytesMax = 255

    /// One for each cause of skipped entries.
    package var warnings: [String] {
        skipped.map { "\($0.origin)\($0.count > 1 ? " and \($0.count - 1) more" : ""): skipped, \($0.cause)" }
    }

    /// - Parameters:
    ///   - format: nil to recognize it.
    ///   - node: the device that `lldpctl` ran on.
    package init(_ bytes: [UInt8], format: Format?, node: String?) throws {
        let unicode: String
        do { unicode = String(decoding: try utf8Text(bytes), as: UTF8.self) } catch {
            throw ImportError(nil, "\(error), and a spreadsheet as CSV UTF-8")
        }
        var text: [UInt8] = []
        // Text that is copied from a web page has no-break spaces.
        for line in lines(of: unicode.unicodeScalars.flatMap { ($0 == "\u{A0}" ? " " : $0).utf8 }) {
            text += line + [.newline]
        }
        let firstBytes = lines(of: text).lazy.compactMap { line in line.first { $0 > 0x20 } }
        let isJSON = firstBytes.first { !"#/".utf8.contains($0) }.map { $0 == "{" || $0 == "[" } ?? false
        switch format ?? (isJSON ? nil : TopologyFile.recognize(text)) {
        case .dot: try readDOT(text)
        case .containerlab: try readContainerlab(text)
        case .csv: try readTable(text)
        case .netbox where !isJSON: try readTable(text)
        case .netbox, .lldp, .weir, nil: try readJSON(text, format: format, node: node)
        }
    }

    private static func recognize(_ text: [UInt8]) -> Format {
        if lines(of: text).contains(where: { $0.starts(with: "topology:".utf8) }) { return .containerlab }
        return DOTLexer.beginsGraph(text) ? .dot : .csv
    }

    private mutating func readJSON(_ text: [UInt8], format: Format?, node: String?) throws {
        let json: JSONValue
        do { json = try StrictJSON.parse(text, sizeMax: text.count) } catch {
            throw ImportError(nil, error.description)
        }
        if format == .lldp || format == nil && (json["lldp"] != nil || json.object?.members.first?.value["lldp"] != nil)
        {
            try readLLDP(json, node: node)
        } else if format != .netbox, json["links"] != nil || json["nodes"] != nil {
            ownDocument = json.object
        } else if json["results"] != nil || json.object == nil {
            try readNetBox(json)
        } else {
            throw ImportError(nil, "expected the JSON of /topology/json, of lldpctl or of NetBox's /api/dcim/cables/")
        }
    }

    mutating func add(
        _ first: (node: String, port: String), _ second: (node: String, port: String), ifIndex: UInt32? = nil,
        from origin: String
    ) throws {
        guard cables.count < TopologyFile.cablesMax else {
            throw ImportError(origin, "more than \(TopologyFile.cablesMax) cables")
        }
        let names = [first.node, first.port, second.node, second.port].map(\.trimmed)
        guard !names.contains("") else { throw ImportError(origin, "each end of a link needs a device and a port") }
        if let name = names.first(where: { $0.utf8.count > TopologyFile.nameBytesMax || $0.utf8.contains { $0 < 0x20 } }
        ) {
            throw ImportError(
                origin, "the name \(JSONValue.quotedPrefix(of: name)) is too long or contains a control character")
        }
        cables.append(
            Cable(
                ends: (.init(node: names[0], port: names[1]), .init(node: names[2], port: names[3])), origin: origin,
                ifIndex: ifIndex))
    }

    /// - Parameter cause: one of a few constant texts.
    mutating func skip(_ origin: String, because cause: String) {
        if let index = skipped.firstIndex(where: { $0.cause == cause }) {
            skipped[index].count += 1
        } else {
            skipped.append((cause, origin, 1))
        }
    }
}

extension JSONValue {
    subscript(name: String) -> JSONValue? { object?[name].flatMap { $0 == .null ? nil : $0 } }

    /// An array's elements, or the value itself: some tools write a list with one element as that element.
    var elements: [JSONValue] { if case .array(let elements) = self { elements } else { [self] } }

    var scalar: String? {
        switch self {
        case .string(let text): text
        case .number: text(indent: 0)
        default: nil
        }
    }
}

extension String {
    /// Without white space at both ends, including no-break and zero-width spaces.
    var trimmed: String {
        let isKept = { (scalar: Unicode.Scalar) in
            !scalar.properties.isWhitespace && scalar != "\u{200B}" && scalar != "\u{FEFF}"
        }
        guard let first = unicodeScalars.firstIndex(where: isKept), let last = unicodeScalars.lastIndex(where: isKept)
        else { return "" }
        return String(unicodeScalars[first...last])
    }
}

extension UInt8 {
    static let newline: UInt8 = 0x0A

    static func == (byte: UInt8, character: Unicode.Scalar) -> Bool { UInt32(byte) == character.value }
}
