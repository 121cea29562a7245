// Converts the first document of a YAML file to JSON. libyaml parses it; this file resolves scalars, aliases and merge
// keys.

internal import CYAML
package import JSON

package struct YAMLReader {
    package struct SyntaxError: Error, CustomStringConvertible {
        package let description: String
    }

    /// What a node costs when an alias repeats it. A few nested aliases can expand to gigabytes.
    private struct Node {
        var value: JSONValue
        var bytes: Int
        var depth = 0
    }

    private let parser: UnsafeMutablePointer<yaml_parser_t>
    private var anchors: [String: Node] = [:]
    private var line = 1
    private var lineMember: String?

    private static let expandedBytesMax = 16 << 20

    /// - Parameter lineMember: name of a member that is added to each mapping, with the line on which the mapping
    ///   begins.
    package static func parse(_ text: [UInt8], lineMember: String? = nil) throws -> JSONValue {
        guard !text.isEmpty else { return .null }
        var parser = yaml_parser_t()
        return try withUnsafeMutablePointer(to: &parser) { parser in
            yaml_parser_initialize(parser)
            defer { yaml_parser_delete(parser) }
            return try text.withUnsafeBufferPointer { text in
                yaml_parser_set_input_string(parser, text.baseAddress, text.count)
                var reader = YAMLReader(parser)
                reader.lineMember = lineMember
                return try reader.next(depth: 0)?.value ?? .null
            }
        }
    }

    private init(_ parser: UnsafeMutablePointer<yaml_parser_t>) { self.parser = parser }

    private func failure(_ cause: String) -> SyntaxError { SyntaxError(description: "line \(line): \(cause)") }

    /// The next node; nil at the end of the enclosing collection or of the file.
    private mutating func next(depth: Int) throws -> Node? {
        var event = yaml_event_t()
        guard yaml_parser_parse(parser, &event) == 1 else {
            line = parser.pointee.problem_mark.line + 1
            throw failure(parser.pointee.problem.map { String(cString: $0) } ?? "invalid YAML")
        }
        defer { yaml_event_delete(&event) }
        line = event.start_mark.line + 1
        guard depth <= RelaxedJSON.depthMax else {
            throw failure("more than \(RelaxedJSON.depthMax) levels of nesting")
        }
        let node: Node
        let anchor: UnsafeMutablePointer<UInt8>?
        switch event.type {
        case YAML_STREAM_START_EVENT, YAML_DOCUMENT_START_EVENT: return try next(depth: depth)
        case YAML_ALIAS_EVENT:
            let name = String(cString: event.data.alias.anchor)
            guard let node = anchors[name] else { throw failure("unknown anchor \(JSONValue.excerpt(of: name))") }
            return node
        case YAML_SCALAR_EVENT:
            let scalar = event.data.scalar
            let text = String(decoding: UnsafeBufferPointer(start: scalar.value, count: scalar.length), as: UTF8.self)
            let value = scalar.plain_implicit == 1 ? YAMLReader.plainValue(text) : .string(text)
            (node, anchor) = (Node(value: value, bytes: scalar.length + 1), scalar.anchor)
        case YAML_SEQUENCE_START_EVENT:
            (node, anchor) = (try collection(depth: depth) { .array($0) }, event.data.sequence_start.anchor)
        case YAML_MAPPING_START_EVENT:
            let position: [JSONValue] = lineMember.map { [.string($0), .number(Double(line))] } ?? []
            (node, anchor) = (
                try collection(depth: depth) { YAMLReader.mapping($0 + position) }, event.data.mapping_start.anchor
            )
        default: return nil
        }
        if let anchor { anchors[String(cString: anchor)] = node }
        return node
    }

    private mutating func collection(depth: Int, _ make: ([JSONValue]) -> JSONValue) throws -> Node {
        var values: [JSONValue] = []
        var node = Node(value: .null, bytes: 1, depth: 1)
        while let child = try next(depth: depth + 1) {
            values.append(child.value)
            (node.bytes, node.depth) = (node.bytes + child.bytes, max(node.depth, child.depth + 1))
            guard node.bytes <= YAMLReader.expandedBytesMax, node.depth <= RelaxedJSON.depthMax else {
                throw failure("the document is too large when its aliases are expanded")
            }
        }
        node.value = make(values)
        return node
    }

    /// - Parameter items: keys and values, alternating.
    private static func mapping(_ items: [JSONValue]) -> JSONValue {
        var object = JSONObject()
        for index in stride(from: 0, to: items.count - 1, by: 2) {
            let value = items[index + 1]
            switch items[index] {
            case .string("<<"):
                let sources = if case .array(let list) = value { list } else { [value] }
                for member in sources.flatMap({ $0.object?.members ?? [] }) where object[member.name] == nil {
                    object.set(member.name, member.value)
                }
            case .string(let name): object.set(name, value)
            case let key: object.set(key.text(indent: 0), value)
            }
        }
        return .object(object)
    }

    /// A number that JSON would write differently, such as the version 1.0, remains a string.
    private static func plainValue(_ text: String) -> JSONValue {
        switch text {
        case "", "~", "null", "Null", "NULL": .null
        case "true", "True", "TRUE": .bool(true)
        case "false", "False", "FALSE": .bool(false)
        default:
            RelaxedJSON.number(in: text).map(JSONValue.number).flatMap { $0.text(indent: 0) == text ? $0 : nil }
                ?? .string(text)
        }
    }
}
