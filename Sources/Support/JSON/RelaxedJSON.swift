// Parses JSON as people and old scripts write it.
//
// Accepts everything in RFC 8259, and also names without quotes, single quotes, a comma after the last member,
// comments, and Unicode spaces.
// Published clients send the first two; the others help when a file is edited by hand.

internal import Bytes

package enum RelaxedJSON {
    /// Largest nesting depth of lists and objects. The parser calls itself once per level.
    package static let depthMax = 64

    /// Largest number of values in a document, lists and objects included. Each takes some forty bytes, however short
    /// its text; the largest definitions need fewer.
    package static let valuesMax = 5_000_000

    /// Largest length of a number in bytes. A double cannot represent more digits anyway.
    static let numberBytesMax = 1024

    /// Parses a complete document of at most `sizeMax` bytes, in UTF-8. Time and memory are linear in its size.
    /// Of members with the same name the last is used, and numbers are rounded. `StrictJSON` rejects both.
    package static func parse(_ bytes: [UInt8], sizeMax: Int, valuesMax: Int = RelaxedJSON.valuesMax)
        throws(JSONSyntaxError) -> JSONValue
    {
        try parse(bytes, sizeMax: sizeMax, valuesMax: valuesMax, quotingMembersAtDepth: 0).value
    }

    /// Also returns the text of each member at a depth, with its name. Those of the outermost object have depth 1.
    package static func parse(
        _ text: [UInt8], sizeMax: Int, valuesMax: Int = RelaxedJSON.valuesMax, quotingMembersAtDepth depth: Int
    ) throws(JSONSyntaxError) -> (value: JSONValue, members: [[UInt8]]) {
        let (value, parser) = try run(on: text, sizeMax: sizeMax, valuesMax: valuesMax) { $0.locatedDepth = depth }
        return (value, parser.memberRanges.map { Array(parser.bytes[$0]) })
    }

    static func run(on text: [UInt8], sizeMax: Int, valuesMax: Int, configure: (inout JSONParser) -> Void)
        throws(JSONSyntaxError) -> (value: JSONValue, parser: JSONParser)
    {
        guard text.count <= sizeMax else {
            throw JSONSyntaxError(line: 1, column: 1, expected: "at most \(sizeMax) bytes, found \(text.count)")
        }
        let bytes = withoutByteOrderMark(text)
        var parser = JSONParser(bytes, valuesMax: valuesMax)
        configure(&parser)
        do {
            let value = try parser.document()
            return (value, parser)
        } catch {
            // The parser validates the strings, so a well-formed document needs no further pass.
            do { _ = try utf8Text(text) } catch {
                let expected = "UTF-8 text; save the file or request body as UTF-8"
                throw JSONSyntaxError(at: error.offset, in: bytes, expected: expected)
            }
            throw JSONSyntaxError(at: error.offset, in: bytes, expected: error.expected)
        }
    }

    /// The first bytes of a document, reduced to an empty array, or to an object with only its first member, in which
    /// an array or object is empty. That identifies most documents of a wrong kind without parsing them.
    /// - Returns: nil if the bytes begin with anything else.
    package static func opening(of prefix: [UInt8]) -> JSONValue? {
        var parser = JSONParser(withoutByteOrderMark(prefix), valuesMax: 1)
        return try? parser.opening()
    }

    /// Line and column of a byte, both from 1.
    fileprivate static func position(of offset: Int, in bytes: [UInt8]) -> (line: Int, column: Int) {
        // Append a character, so that the last line exists even if it is empty.
        let before = lines(of: bytes.prefix(offset) + [UInt8(ascii: ".")]).reduce(
            into: (count: 0, last: ArraySlice<UInt8>())
        ) {
            $0 = ($0.count + 1, $1)
        }
        // Bytes of the form 10xxxxxx continue a character (RFC 3629, section 3).
        return (before.count, before.last.count { $0 & 0xC0 != 0x80 })
    }

    /// The value of a text that consists only of a number: forms and old scripts send numbers as texts.
    package static func number(in text: String) -> Double? {
        var parser = JSONParser(Array(text.utf8), valuesMax: 1)
        guard let value = try? parser.number(), parser.offset == parser.bytes.count else { return nil }
        return value
    }

    /// Whether a name without quotes may contain the byte: letters, digits, `_`, `$`, `-`, `.` and everything beyond
    /// ASCII.
    package static func isNameByte(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"), UInt8(ascii: "$"), UInt8(ascii: "-"),
            UInt8(ascii: "."), 0x80...:
            true
        default: false
        }
    }
}

/// The position of a syntax error, and what was expected there.
package struct JSONSyntaxError: Error, Hashable, Sendable, CustomStringConvertible {
    /// From 1.
    package let line: Int
    /// From 1, in characters (Unicode scalars).
    package let column: Int
    package let expected: String
    /// Whether the text is JSON, and only `StrictJSON` rejects it.
    package internal(set) var isWellFormed: Bool = false

    init(line: Int, column: Int, expected: String) {
        self.line = line
        self.column = column
        self.expected = expected
    }

    init(at offset: Int, in bytes: [UInt8], expected: String) {
        (line, column) = RelaxedJSON.position(of: offset, in: bytes)
        self.expected = expected
    }

    package var description: String { "line \(line), column \(column): expected \(expected)" }
}
