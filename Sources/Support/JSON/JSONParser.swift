/// A recursive-descent parser over bytes. Line and column are only computed for errors.
struct JSONParser {
    struct Failure: Error {
        /// Offset in bytes from the start of the document.
        let offset: Int
        let expected: String
    }

    let bytes: [UInt8]
    var offset = 0
    private var depth = 0
    private var valuesLeft: Int
    private let valuesMax: Int
    /// Whether to look for a `loss`.
    var isStrict = false
    /// The first part of the text that the parsed value lacks: a duplicate member, or digits of a number.
    private(set) var loss: Failure?
    /// The member whose value is being read. Only set if `isStrict`.
    private var enclosingName: String?

    /// The members of the objects at this depth are located in `memberRanges`, from their name to the end of their value.
    var locatedDepth = 0
    private(set) var memberRanges: [Range<Int>] = []

    /// The members of the objects that are still open. An object is built at its end, so that its storage never grows.
    private var openMembers: [(offset: Int, name: String, value: JSONValue)] = []

    init(_ bytes: [UInt8], valuesMax: Int) {
        self.bytes = bytes
        self.valuesMax = valuesMax
        valuesLeft = valuesMax
    }

    /// The next byte, or 0 at the end, which no rule accepts.
    var current: UInt8 { offset < bytes.count ? bytes[offset] : 0 }

    func failure(_ expected: String, at place: Int? = nil) -> Failure {
        Failure(offset: place ?? offset, expected: expected)
    }

    mutating func document() throws(Failure) -> JSONValue {
        try skipBlanks()
        let value = try value()
        try skipBlanks()
        guard offset == bytes.count else { throw failure("the end of the document") }
        return value
    }

    /// See `RelaxedJSON.opening`.
    mutating func opening() throws(Failure) -> JSONValue? {
        try skipBlanks()
        if current == UInt8(ascii: "[") { return .array([]) }
        guard take("{") else { return nil }
        try skipBlanks()
        let name = try memberName()
        try skipBlanks()
        guard take(":") else { return nil }
        try skipBlanks()
        var object = JSONObject()
        switch current {
        case UInt8(ascii: "{"): object.set(name, .object(JSONObject()))
        case UInt8(ascii: "["): object.set(name, .array([]))
        default: object.set(name, try value())
        }
        return .object(object)
    }

    private mutating func value() throws(Failure) -> JSONValue {
        guard valuesLeft > 0 else { throw failure("at most \(valuesMax) values") }
        valuesLeft -= 1
        switch current {
        case UInt8(ascii: "{"): return .object(try nested { parser throws(Failure) in try parser.object() })
        case UInt8(ascii: "["): return .array(try nested { parser throws(Failure) in try parser.array() })
        case UInt8(ascii: "\""), UInt8(ascii: "'"): return .string(try quotedText())
        case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"): return .number(try checkedNumber())
        default: return try word()
        }
    }

    private mutating func checkedNumber() throws(Failure) -> Double {
        let start = offset
        let value = try number()
        guard isStrict, !StrictJSON.isExact(value, for: bytes[start..<offset]) else { return value }
        let member: String = enclosingName.map { " in \(JSONValue.quotedPrefix(of: $0))" } ?? ""
        noteLoss("a number\(member) that can be stored exactly; round it, or put an identifier in quotes", at: start)
        return value
    }

    private mutating func noteLoss(_ expected: @autoclosure () -> String, at place: Int) {
        if place < loss?.offset ?? .max { loss = failure(expected(), at: place) }
    }

    private mutating func nested<Value>(
        _ parse: (inout JSONParser) throws(Failure) -> Value
    ) throws(Failure) -> Value {
        guard depth < RelaxedJSON.depthMax else {
            throw failure("at most \(RelaxedJSON.depthMax) levels of nested arrays and objects")
        }
        depth += 1
        offset += 1
        let value = try parse(&self)
        depth -= 1
        return value
    }

    private mutating func object() throws(Failure) -> JSONObject {
        let first = openMembers.count
        try readMembers()
        var object = JSONObject()
        object.reserveCapacity(openMembers.count - first)
        for index in first..<openMembers.count {
            let (start, name, value) = openMembers[index]
            if object.update(name, value) != nil, isStrict {
                noteLoss("each member once, found the duplicate name \(JSONValue.quotedPrefix(of: name))", at: start)
            }
        }
        openMembers.removeLast(openMembers.count - first)
        return object
    }

    private mutating func readMembers() throws(Failure) {
        let outerName: String? = enclosingName
        defer { enclosingName = outerName }
        while true {
            try skipBlanks()
            if take("}") { return }
            let start = offset, name = try memberName()
            try skipBlanks()
            guard take(":") else { throw failure("':' after the name \(JSONValue.quotedPrefix(of: name))") }
            try skipBlanks()
            if isStrict { enclosingName = name }
            let value = try value()
            if depth == locatedDepth { memberRanges.append(start..<offset) }
            openMembers.append((start, name, value))
            try skipBlanks()
            if take("}") { return }
            guard take(",") else { throw failure("',' or '}' after the value of \(JSONValue.quotedPrefix(of: name))") }
        }
    }

    private mutating func array() throws(Failure) -> [JSONValue] {
        var elements: [JSONValue] = []
        while true {
            try skipBlanks()
            if take("]") { return elements }
            elements.append(try value())
            try skipBlanks()
            if take("]") { return elements }
            guard take(",") else { throw failure("',' or ']'") }
        }
    }

    private mutating func memberName() throws(Failure) -> String {
        if current == UInt8(ascii: "\"") || current == UInt8(ascii: "'") { return try quotedText() }
        let start = offset
        skipName()
        guard offset > start else { throw failure("a member name or '}'") }
        return try text(bytes[start..<offset], at: start)
    }

    mutating func skipName() {
        while RelaxedJSON.isNameByte(current), unicodeSpaceLength == 0 { offset += 1 }
    }

    /// Length in bytes of the non-ASCII space at the current position, or 0. Text pasted from web pages has no-break spaces.
    private var unicodeSpaceLength: Int {
        guard current >= 0xC2 else { return 0 }
        let scalar = String(decoding: bytes[offset...].prefix(3), as: UTF8.self).unicodeScalars.first
        return scalar.flatMap { $0.properties.isWhitespace ? UTF8.width($0) : nil } ?? 0
    }

    /// Skips blanks and both kinds of comments.
    private mutating func skipBlanks() throws(Failure) {
        while offset < bytes.count {
            switch bytes[offset] {
            case 0x20, 0x09, 0x0A, 0x0D: offset += 1
            case UInt8(ascii: "/"): try skipComment()
            case 0xC2... where unicodeSpaceLength > 0: offset += unicodeSpaceLength
            default: return
            }
        }
    }

    private mutating func skipComment() throws(Failure) {
        let start = offset
        offset += 1
        if take("/") {
            while offset < bytes.count, bytes[offset] != 0x0A, bytes[offset] != 0x0D { offset += 1 }
            return
        }
        guard take("*") else { throw failure("a comment (// or /* */)", at: start) }
        while offset < bytes.count {
            if take("*") {
                if take("/") { return }
            } else {
                offset += 1
            }
        }
        throw failure("a closing */ for the comment that starts here", at: start)
    }

    private mutating func take(_ byte: Unicode.Scalar) -> Bool {
        guard offset < bytes.count, bytes[offset] == UInt8(ascii: byte) else { return false }
        offset += 1
        return true
    }
}
