// Optional tagged fields. They precede the positional values of a message and refer to a position among them, so any
// type at any depth can gain a field without having reserved room, and a reader skips a field by not requesting it.
//
//     message   unsigned n, n bytes of fields, positional values
//     field     unsigned distance, unsigned tag, unsigned n, the value as a message of n bytes
//
// The distance is the number of positional bytes since the previous field. Fields ascend by position, then by tag.

package enum WireFormat: CaseIterable, Sendable {
    /// Without tagged fields, as most stored data is.
    case positional
    /// The format of all messages between nodes.
    case tagged
}

/// The tagged fields of a message that is being written.
struct TaggedFieldWriter: Sendable {
    private var fields: [(position: Int, tag: UInt32, value: [UInt8])] = []

    mutating func add(_ value: [UInt8], tag: UInt32, at position: Int) {
        let index = (fields.lastIndex { $0.position < position || $0.tag < tag } ?? -1) + 1
        precondition(index == fields.count || fields[index].tag != tag, "BUG: a tag is written twice at one position")
        fields.insert((position, tag, value), at: index)
    }

    func message(positionalBytes: [UInt8]) -> [UInt8] {
        var section = WireWriter()
        var previousPosition = 0
        for field in fields {
            section.write(unsigned: UInt64(field.position - previousPosition))
            section.write(field.tag)
            section.write(bytes: field.value)
            previousPosition = field.position
        }
        var prefix = WireWriter()
        prefix.write(bytes: section.bytes)
        return prefix.bytes + positionalBytes
    }
}

/// A cursor in the tagged fields of a received message. It builds no index, so many small fields cost no memory.
struct TaggedFieldReader: Sendable {
    /// Positions and ranges are offsets in the message.
    private struct Field {
        let position: Int
        let tag: UInt32
        let value: Range<Int>
    }

    private let message: [UInt8]
    let positionalStart: Int
    /// The first field that the reader has not passed.
    private var current: Field?

    /// - Throws: unless all fields, including unknown ones, are in order and within the message.
    init(_ message: [UInt8]) throws(WireError) {
        var reader = WireReader(message)
        let length = try reader.count()
        self.message = message
        positionalStart = reader.offset + length
        current = try field(at: reader.offset, previousPosition: positionalStart)
        var unchecked = current
        while let field = unchecked { unchecked = try successor(of: field) }
    }

    /// - Parameter position: never less than in the previous call.
    mutating func value(tag: UInt32, at position: Int) throws(WireError) -> Range<Int>? {
        while let field = current, field.position < position { current = try successor(of: field) }
        var candidate = current
        while let field = candidate, field.position == position, field.tag <= tag {
            if field.tag == tag { return field.value }
            candidate = try successor(of: field)
        }
        return nil
    }

    private func successor(of previous: Field) throws(WireError) -> Field? {
        let offset = previous.value.upperBound
        guard let next = try field(at: offset, previousPosition: previous.position) else { return nil }
        guard (previous.position, previous.tag) < (next.position, next.tag) else {
            throw WireError(.badValue, at: offset)
        }
        return next
    }

    private func field(at offset: Int, previousPosition: Int) throws(WireError) -> Field? {
        guard offset < positionalStart else { return nil }
        var reader = WireReader(message, at: offset)
        let distance = try reader.unsigned()
        guard distance <= message.count - previousPosition else { throw reader.fault(.truncated) }
        let tag: UInt32 = try reader.integer()
        let length = try reader.count()
        let value = reader.offset..<reader.offset + length
        guard value.upperBound <= positionalStart else { throw reader.fault(.countExceedsBytes) }
        return Field(position: previousPosition + Int(distance), tag: tag, value: value)
    }
}
