// Converts the first document of a YAML file to JSON. libyaml parses it; this file resolves scalars, aliases and merge
// keys.

internal import Bytes
internal import CYAML
package import JSON

package struct YAMLReader {
    package struct SyntaxError: Error, CustomStringConvertible {
        package let line: Int
        let cause: String

        package var description: String { "line \(line): \(cause)" }
    }

    /// What a node costs when an alias repeats it. A few nested aliases can expand to gigabytes.
    private struct Node {
        var value: JSONValue
        var bytes: Int
        var depth = 0
        /// A scalar as it was written, unless it is the merge key.
        var name: String?
    }

    private let parser: UnsafeMutablePointer<yaml_parser_t>
    private var anchors: [String: Node] = [:]
    private var line = 1, documentLine = 1
    private var valueCount = 0, repeatedBytes = 0
    private var lineMember: String?
    private var isStrict = false
    /// The keys and indexes that lead to the current node, those that are searched, and the line of the longest match.
    private var path: [String] = [], wantedPath: [String] = []
    private var match: (length: Int, line: Int)?

    private static let repeatedBytesMax = 16 << 20
    /// The memory of a value besides its text, and of a member that a merge key copies.
    private static let valueBytes = 32, mergedMemberBytes = 64
    private static let tooLarge = "the document is too large when its aliases are expanded"
    private static let standardTagPrefix = "tag:yaml.org,2002:"

    /// - Parameters:
    ///   - lineMember: name of a member that is added to each mapping, with the line on which the mapping begins.
    ///   - isStrict: rejects unknown tags, keys that are duplicates or collections, and further documents, instead of
    ///     ignoring a part of the file. It also drops the line end that `>` and `|` add to a value, which nobody means
    ///     in a password or a pattern.
    package static func parse(_ text: [UInt8], lineMember: String? = nil, isStrict: Bool = false) throws -> JSONValue {
        let text = try utf8Text(text)
        guard !text.isEmpty else { return .null }
        return try reading(text) { reader in
            (reader.lineMember, reader.isStrict) = (lineMember, isStrict)
            let value = try reader.next(depth: 0)?.value ?? .null
            while isStrict, let further = try reader.next(depth: 0) {
                reader.line = reader.documentLine
                guard further.value == .null else { throw reader.failure("expected only one document") }
            }
            return value
        }
    }

    /// The line of the last of these nested keys that exists. The elements of a sequence are named by their indexes.
    package static func line(of path: [String], in text: [UInt8]) -> Int? {
        guard !text.isEmpty, !path.isEmpty else { return nil }
        return reading(text) { reader in
            reader.wantedPath = path
            _ = try? reader.next(depth: 0)
            return reader.match?.line
        }
    }

    /// The counterpart of `RelaxedJSON.opening`.
    package static func opening(of prefix: [UInt8]) -> JSONValue? {
        guard !prefix.isEmpty else { return nil }
        return reading(prefix) { reader in
            let root = reader.nextWithoutContent()
            guard root?.object != nil else { return root }
            guard case .string(let name)? = reader.nextWithoutContent(), name != "<<" else { return nil }
            guard let value = reader.nextWithoutContent() else { return nil }
            var object = JSONObject()
            object.set(name, value)
            return .object(object)
        }
    }

    /// A collection is returned empty, and its content follows. nil for anything but the start of a node.
    private mutating func nextWithoutContent() -> JSONValue? {
        var event = yaml_event_t()
        guard yaml_parser_parse(parser, &event) == 1 else { return nil }
        defer { yaml_event_delete(&event) }
        switch event.type {
        case YAML_STREAM_START_EVENT, YAML_DOCUMENT_START_EVENT: return nextWithoutContent()
        case YAML_SCALAR_EVENT: return try? scalar(event).value
        case YAML_SEQUENCE_START_EVENT: return .array([])
        case YAML_MAPPING_START_EVENT: return .object(JSONObject())
        default: return nil
        }
    }

    private static func reading<Result>(_ text: [UInt8], _ body: (inout YAMLReader) throws -> Result) rethrows -> Result
    {
        var parser = yaml_parser_t()
        return try withUnsafeMutablePointer(to: &parser) { parser in
            yaml_parser_initialize(parser)
            defer { yaml_parser_delete(parser) }
            return try text.withUnsafeBufferPointer { text in
                yaml_parser_set_input_string(parser, text.baseAddress, text.count)
                var reader = YAMLReader(parser)
                return try body(&reader)
            }
        }
    }

    private init(_ parser: UnsafeMutablePointer<yaml_parser_t>) { self.parser = parser }

    /// A search for a line needs no values, which would take as much memory as the document's first parse.
    private var isSearching: Bool { !wantedPath.isEmpty }

    /// The cause must not quote a value, tag or alias: each of them can be a password that lacks its quotes.
    private func failure(_ cause: String) -> SyntaxError { SyntaxError(line: line, cause: cause) }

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
        case YAML_STREAM_START_EVENT, YAML_DOCUMENT_START_EVENT, YAML_DOCUMENT_END_EVENT:
            documentLine = line
            return try next(depth: depth)
        case YAML_ALIAS_EVENT:
            let name = String(cString: event.data.alias.anchor)
            guard let node = anchors[name] else {
                throw failure("unknown anchor; put a value that begins with * in quotes")
            }
            repeatedBytes += node.bytes
            return node
        case YAML_SCALAR_EVENT: (node, anchor) = (try scalar(event), event.data.scalar.anchor)
        case YAML_SEQUENCE_START_EVENT:
            _ = try standardTag(event.data.sequence_start.tag, among: ["seq"])
            (node, anchor) = (try sequence(depth: depth), event.data.sequence_start.anchor)
        case YAML_MAPPING_START_EVENT:
            _ = try standardTag(event.data.mapping_start.tag, among: ["map"])
            (node, anchor) = (try mapping(depth: depth), event.data.mapping_start.anchor)
        default: return nil
        }
        if let anchor { anchors[String(cString: anchor)] = node }
        return node
    }

    private func scalar(_ event: yaml_event_t) throws -> Node {
        let scalar = event.data.scalar
        var text = String(decoding: UnsafeBufferPointer(start: scalar.value, count: scalar.length), as: UTF8.self)
        let isBlock = scalar.style == YAML_LITERAL_SCALAR_STYLE || scalar.style == YAML_FOLDED_SCALAR_STYLE
        if isStrict, isBlock, text.unicodeScalars.last == "\n" { text.unicodeScalars.removeLast() }
        let tag = try standardTag(scalar.tag, among: ["str", "int", "float", "bool", "null", "merge"])
        let isPlain = tag.map { $0 != "str" } ?? (scalar.plain_implicit == 1)
        let isMergeKey = isPlain && text == "<<"
        return Node(
            value: isPlain ? Self.plainValue(text) : .string(text), bytes: Self.valueBytes + scalar.length,
            name: isMergeKey ? nil : text)
    }

    /// The name of a tag such as `!!str`; nil if there is none, or if it is ignored.
    private func standardTag(_ tag: UnsafeMutablePointer<UInt8>?, among known: [String]) throws -> String? {
        guard let tag else { return nil }
        let text = String(cString: tag)
        let name = known.first { Self.standardTagPrefix + $0 == text }
        if name == nil, isStrict { throw failure("unsupported YAML tag; put a value that begins with ! in quotes") }
        return name
    }

    private mutating func child(of node: inout Node, depth: Int) throws -> Node? {
        guard let child = try next(depth: depth + 1) else { return nil }
        (node.bytes, node.depth) = (node.bytes + child.bytes, max(node.depth, child.depth + 1))
        guard repeatedBytes <= Self.repeatedBytesMax, node.depth <= RelaxedJSON.depthMax else {
            throw failure(Self.tooLarge)
        }
        valueCount += 1
        guard valueCount <= 2 * RelaxedJSON.valuesMax else { throw failure("the document has too many values") }
        return child
    }

    private mutating func sequence(depth: Int) throws -> Node {
        var values: [JSONValue] = []
        var node = Node(value: .null, bytes: Self.valueBytes, depth: 1)
        for index in 0... {
            if isSearching { path.append(String(index)) }
            let element = try child(of: &node, depth: depth)
            if isSearching { path.removeLast() }
            guard let element else { break }
            if !isSearching { values.append(element.value) }
        }
        node.value = .array(values)
        return node
    }

    private mutating func mapping(depth: Int) throws -> Node {
        let firstLine = line
        var object = JSONObject()
        var names: Set<String> = []
        var node = Node(value: .null, bytes: Self.valueBytes, depth: 1)
        while let key = try child(of: &node, depth: depth) {
            if isStrict, key.depth > 0 {
                throw failure("expected a name as the key; put a value with { or [ in quotes")
            }
            let keyLine = line
            let name = key.name ?? key.value.text(indent: 0)
            if isStrict, !names.insert(name).inserted {
                throw failure("duplicate key \(JSONValue.quotedPrefix(of: name))")
            }
            path.append(name)
            if path.count > match?.length ?? 0, wantedPath.starts(with: path) { match = (path.count, line) }
            let value = try child(of: &node, depth: depth)?.value ?? .null
            path.removeLast()
            if isSearching { continue }
            if key.name == nil, key.value == .string("<<") {
                line = keyLine
                try merge(value, into: &object)
            } else {
                object.set(name, value)
            }
        }
        if let lineMember { object.set(lineMember, .number(Double(firstLine))) }
        node.value = .object(object)
        return node
    }

    private mutating func merge(_ value: JSONValue, into object: inout JSONObject) throws {
        let sources = if case .array(let list) = value { list } else { [value] }
        for source in sources {
            guard let members = source.object?.members else {
                throw failure("expected a mapping to merge, as in <<: *name")
            }
            repeatedBytes += members.count * Self.mergedMemberBytes
            guard repeatedBytes <= Self.repeatedBytesMax else { throw failure(Self.tooLarge) }
            for member in members where object[member.name] == nil { object.set(member.name, member.value) }
        }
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
