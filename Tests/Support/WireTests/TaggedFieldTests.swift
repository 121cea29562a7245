// Nodes that know different tagged fields understand each other, and malformed fields are rejected.

import SeededRandom
import Testing
import Wire

/// A type that has gained two fields since it was a single `UInt32`.
private struct Extended: WireCodable, Equatable {
    var number: UInt32
    var name: String?
    var isSet = false
}

extension Extended {
    func encode(into writer: inout WireWriter) {
        writer.write(number)
        writer.write(name, tag: .hasAddressTranslation)
        writer.write(flag: isSet, tag: .transitPorts)
    }

    init(from reader: inout WireReader) throws(WireError) {
        number = try reader.value()
        name = try reader.value(String.self, tag: .hasAddressTranslation)
        isSet = try reader.flag(tag: .transitPorts)
    }
}

@Suite struct TaggedFields {
    private let values = [
        Extended(number: 10, name: "a", isSet: true), Extended(number: 11), Extended(number: 12, isSet: true),
    ]
    private let numbers: [UInt32] = [10, 11, 12]

    @Test func encoding() throws {
        let parts: [[UInt8]] = [
            [19], [2, 167, 1, 2, 0, 1], [0, 168, 1, 3, 0, 1, 97], [2, 167, 1, 2, 0, 1], [3, 10, 11, 12],
        ]
        let bytes = Array(parts.joined())
        #expect(values.encoded(.tagged) == bytes)
        #expect(try [Extended](wireBytes: bytes, .tagged) == values)
    }

    @Test(arguments: WireFormat.allCases) func unknownAndAbsentFields(format: WireFormat) throws {
        #expect(try [UInt32](wireBytes: values.encoded(format), format) == numbers)
        #expect(try [Extended](wireBytes: numbers.encoded(format), format) == numbers.map { Extended(number: $0) })
    }

    @Test func aFieldCanHaveFields() throws {
        var writer = WireWriter(.tagged)
        writer.write(values, tag: .transitPorts)
        var reader = try WireReader(writer.bytes, .tagged)
        #expect(try reader.value([Extended].self, tag: .transitPorts) == values)
        #expect(try reader.value([UInt32].self, tag: .transitPorts) == numbers)
    }

    @Test func encodedMessagesRetainTheirFields() throws {
        let received = try EncodedMessage(wireBytes: EncodedMessage(values).encoded(.tagged), .tagged)
        #expect(try received.decode([Extended].self) == values)
    }

    @Test func manyUnknownFieldsAreSkipped() throws {
        var fields = WireWriter()
        for tag: UInt32 in 1_000..<101_000 {
            for number in [0, tag, 0] { fields.write(number) }
        }
        for byte: UInt8 in [1, 167, 1, 2, 0, 1] { fields.write(byte: byte) }
        var message = WireWriter()
        message.write(bytes: fields.bytes)
        #expect(try Extended(wireBytes: message.bytes + [10], .tagged) == Extended(number: 10, isSet: true))
    }

    private static let malformed: [(String, [UInt8])] = [
        ("empty message", []),
        ("fields longer than the message", [9, 10]),
        ("incomplete field", [2, 1, 99, 0]),
        ("value beyond the fields", [3, 1, 99, 1, 10]),
        ("position beyond the message", [3, 2, 99, 0, 10]),
        ("largest distance", [12] + UInt64.max.wireBytes + [99, 0, 10]),
        ("repeated tag", [6, 1, 99, 0, 0, 99, 0, 10]),
        ("descending tags", [6, 1, 99, 0, 0, 98, 0, 10]),
        ("invalid value", [6, 1, 167, 1, 2, 0, 7, 10]),
        ("bytes after a value", [7, 1, 167, 1, 3, 0, 1, 1, 10]),
    ]

    @Test(arguments: malformed) func malformedFieldsAreRejected(name: String, bytes: [UInt8]) {
        #expect(throws: WireError.self) { try Extended(wireBytes: bytes, .tagged) }
    }

    @Test func damagedMessagesDoNotTrap() throws {
        var random = SeededGenerator(seed: 1)
        for _ in 0..<5_000 {
            var bytes = values.encoded(.tagged)
            for _ in 0..<2 {
                bytes[.random(in: bytes.indices, using: &random)] ^= 1 << UInt8.random(in: 0..<8, using: &random)
            }
            guard let decoded = try? [Extended](wireBytes: bytes, .tagged) else { continue }
            #expect(try [Extended](wireBytes: decoded.encoded(.tagged), .tagged) == decoded)
        }
    }
}
