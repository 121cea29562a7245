// JSON, written straight into the bytes that are sent. Answers run to megabytes, and their shapes are few and known, so
// no model of the document is built in between.

package struct JSONWriter: Sendable {
    /// Text written since the last ``take()``.
    private var bytes: [UInt8] = []
    /// Full pieces of a long document, which come before `bytes`.
    private var pieces: [[UInt8]] = []
    private let pieceBytes: Int
    /// Spaces per nesting level; 0 writes everything on one line.
    private let indent: Int
    private var depth = 0
    /// Whether the innermost object or array has a member already.
    private var hasMembers = false

    /// - Parameter pieceBytes: size from which a document is continued in a new piece: see ``takePieces()``.
    package init(indent: Int, pieceBytes: Int = .max) {
        self.indent = indent
        self.pieceBytes = pieceBytes
    }

    /// Continues an array that somebody else has begun, and will close: each element has a comma before it.
    package init(continuingArrayWithIndent indent: Int) {
        self.init(indent: indent)
        (depth, hasMembers) = (1, true)
    }

    package var byteCount: Int { bytes.count }

    /// Saves copying while the text grows.
    package mutating func reserve(_ byteCount: Int) { bytes.reserveCapacity(byteCount) }

    /// Hands over what has been written so far.
    package mutating func take() -> [UInt8] {
        defer { bytes = [] }
        return bytes
    }

    /// Returns a whole document and clears it.
    package mutating func takePieces() -> [[UInt8]] {
        defer { pieces = [] }
        return pieces + [take()]
    }

    // MARK: Structure

    package mutating func object(_ members: (inout JSONWriter) throws -> Void) rethrows {
        open("{")
        try members(&self)
        close("}")
    }

    package mutating func array(_ elements: (inout JSONWriter) throws -> Void) rethrows {
        open("[")
        try elements(&self)
        close("]")
    }

    /// Opens an object or array that is closed later: for documents sent in pieces.
    package mutating func open(_ bracket: StaticString) {
        write(bracket)
        depth += 1
        hasMembers = false
    }

    package mutating func close(_ bracket: StaticString) {
        depth -= 1
        if hasMembers { newLine() }
        write(bracket)
        hasMembers = true
    }

    /// The end of a document.
    package mutating func finish() { write("\n") }

    /// Writes one element of an array, with the comma before it.
    package mutating func element(_ value: (inout JSONWriter) throws -> Void) rethrows {
        separate()
        try value(&self)
        hasMembers = true
    }

    /// Writes elements of an array that another writer has written as a continuation of it.
    package mutating func elements(_ text: [UInt8]) {
        bytes += hasMembers ? text[...] : text.dropFirst()
        hasMembers = true
    }

    /// Writes one member of an object, with the comma before it.
    package mutating func member(_ name: String, _ value: (inout JSONWriter) throws -> Void) rethrows {
        separate()
        string(name)
        indent > 0 ? write(": ") : write(":")
        try value(&self)
        hasMembers = true
    }

    // MARK: Members

    package mutating func member(_ name: String, _ value: String) { member(name) { $0.string(value) } }
    package mutating func member(_ name: String, _ value: Bool) { member(name) { $0.bool(value) } }
    package mutating func member(_ name: String, _ value: some FixedWidthInteger) { member(name) { $0.integer(value) } }
    package mutating func member(_ name: String, _ value: Double) { member(name) { $0.number(value) } }

    // MARK: Values

    package mutating func null() { write("null") }
    package mutating func bool(_ value: Bool) { write(value ? "true" : "false") }
    package mutating func integer(_ value: some FixedWidthInteger) { raw(String(value)) }

    /// Writes whole values without a fraction, others in the shortest form that reads back as the same number. JSON has
    /// no infinity and no NaN: both become null.
    package mutating func number(_ value: Double) {
        guard value.isFinite else { return null() }
        if value == value.rounded(), abs(value) < 1e15 { return integer(Int64(value)) }
        raw(value.description)
    }

    package mutating func string(_ value: String) {
        bytes.append(UInt8(ascii: "\""))
        let begin = bytes.count
        raw(value)
        // Most texts are plain, and bytes are faster to search than a String.
        if bytes[begin...].contains(where: { $0 < 0x20 || $0 == UInt8(ascii: "\"") || $0 == UInt8(ascii: "\\") }) {
            bytes.removeSubrange(begin...)
            for byte in value.utf8 { escape(byte) }
        }
        bytes.append(UInt8(ascii: "\""))
    }

    /// Writes text that is JSON already.
    package mutating func raw(_ json: String) { bytes.append(contentsOf: json.utf8) }

    private mutating func write(_ text: StaticString) {
        unsafe bytes.append(contentsOf: UnsafeBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount))
    }

    private mutating func escape(_ byte: UInt8) {
        switch byte {
        case UInt8(ascii: "\""): write("\\\"")
        case UInt8(ascii: "\\"): write("\\\\")
        case 0x0A: write("\\n")
        case 0x09: write("\\t")
        case 0x0D: write("\\r")
        case 0..<0x20:
            let digits = String(byte, radix: 16)
            raw("\\u00" + (digits.count < 2 ? "0" : "") + digits)
        default: bytes.append(byte)
        }
    }

    private mutating func separate() {
        if bytes.count >= pieceBytes { pieces.append(take()) }
        if hasMembers { write(",") }
        newLine()
    }

    /// A line break, and spaces for all usual depths.
    private static let emptyLine = Array("\n                                ".utf8)

    private mutating func newLine() {
        guard indent > 0 else { return }
        let width = indent * depth
        if width < JSONWriter.emptyLine.count {
            bytes += JSONWriter.emptyLine[...width]
        } else {
            bytes +=
                JSONWriter.emptyLine + repeatElement(UInt8(ascii: " "), count: width + 1 - JSONWriter.emptyLine.count)
        }
    }
}
