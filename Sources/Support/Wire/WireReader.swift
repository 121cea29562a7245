// Reads what another node wrote. Its bytes are not trusted: every length and count is checked against the bytes that are there,
// and invalid input is reported as an error.

internal import Bytes

package struct WireError: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Reason: String, CaseIterable, Sendable {
        /// The message ends within a value.
        case truncated
        /// A list claims more values than the rest of the message can hold.
        case countExceedsBytes
        /// A value that its type does not have.
        case badValue
        /// The message continues after its last value.
        case trailingBytes
    }

    package let reason: Reason
    /// Unit: bytes from the start of the message.
    package let offset: Int

    package init(_ reason: Reason, at offset: Int) {
        self.reason = reason
        self.offset = offset
    }

    package var description: String { "\(reason.rawValue) at byte \(offset)" }
}

package struct WireReader: Sendable {
    private let bytes: [UInt8]
    package private(set) var offset = 0
    private var taggedFields: TaggedFieldReader?

    /// Reads the positional format.
    package init(_ bytes: [UInt8]) { self.bytes = bytes }

    package init(_ bytes: [UInt8], _ format: WireFormat) throws(WireError) {
        self.bytes = bytes
        guard format == .tagged else { return }
        let fields = try TaggedFieldReader(bytes)
        taggedFields = fields
        offset = fields.positionalStart
    }

    init(_ bytes: [UInt8], at offset: Int) {
        self.bytes = bytes
        self.offset = offset
    }

    package var format: WireFormat { taggedFields == nil ? .positional : .tagged }

    package var remainingCount: Int { bytes.count - offset }

    package func fault(_ reason: WireError.Reason) -> WireError { WireError(reason, at: offset) }

    package mutating func byte() throws(WireError) -> UInt8 {
        guard offset < bytes.count else { throw fault(.truncated) }
        defer { offset += 1 }
        return bytes[offset]
    }

    package mutating func unsigned() throws(WireError) -> UInt64 {
        var value: UInt64 = 0
        var shift: UInt64 = 0
        // A local offset stays in a register.
        var position = offset
        defer { offset = position }
        while position < bytes.count {
            let next = bytes[position]
            position += 1
            // The tenth byte has room for one bit only.
            guard shift < 63 || next <= 1 else { throw WireError(.badValue, at: position) }
            value |= UInt64(next & 0x7f) &<< shift
            if next < 0x80 { return value }
            shift &+= 7
        }
        throw WireError(.truncated, at: position)
    }

    package mutating func signed() throws(WireError) -> Int64 {
        let value = try unsigned()
        return Int64(bitPattern: value >> 1) ^ -Int64(bitPattern: value & 1)
    }

    /// An integer that fits `type`.
    package mutating func integer<Value: FixedWidthInteger>(_ type: Value.Type = Value.self) throws(WireError) -> Value {
        let value = try Value.isSigned ? Value(exactly: signed()) : Value(exactly: unsigned())
        guard let value else { throw fault(.badValue) }
        return value
    }

    package mutating func word() throws(WireError) -> UInt64 {
        guard remainingCount >= 8 else { throw fault(.truncated) }
        // The bounds are checked, and any bytes are a valid value.
        let word = unsafe bytes.withUnsafeBytes { [offset] in unsafe $0.loadUnaligned(fromByteOffset: offset, as: UInt64.self) }
        offset += 8
        return UInt64(littleEndian: word)
    }

    package mutating func number() throws(WireError) -> Double { Double(bitPattern: try word()) }

    /// A number that is neither infinite nor NaN.
    package mutating func finiteNumber() throws(WireError) -> Double {
        let value = try number()
        guard value.isFinite else { throw fault(.badValue) }
        return value
    }

    /// A list of finite numbers.
    package mutating func finiteNumbers() throws(WireError) -> [Double] {
        let count = try count(minimumBytes: 8)
        var numbers: [Double] = []
        numbers.reserveCapacity(count)
        for _ in 0..<count { numbers.append(try finiteNumber()) }
        return numbers
    }

    /// A count that its type keeps as an Int: not negative, and so small that sums of valid counts do not overflow.
    package mutating func quantity() throws(WireError) -> Int {
        let value = try unsigned()
        guard value <= 1 << 40 else { throw fault(.badValue) }
        return Int(value)
    }

    /// The number of values in a list, each of which takes at least `minimumBytes` (1 or more).
    package mutating func count(minimumBytes: Int = 1) throws(WireError) -> Int {
        let claim = try unsigned()
        guard claim <= UInt64(remainingCount / minimumBytes) else { throw fault(.countExceedsBytes) }
        return Int(claim)
    }

    package mutating func byteArray() throws(WireError) -> [UInt8] {
        let count = try count()
        defer { offset += count }
        return Array(bytes[offset..<(offset + count)])
    }

    package mutating func text() throws(WireError) -> String {
        let count = try count()
        guard let text = String(validatingUTF8Bytes: bytes[offset..<(offset + count)]) else { throw fault(.badValue) }
        offset += count
        return text
    }

    package mutating func value<Value: WireCodable>(_ type: Value.Type = Value.self) throws(WireError) -> Value {
        try Value(from: &self)
    }

    /// The optional field at the current position; nil if the sender has omitted it or does not know it.
    package mutating func value<Value: WireCodable>(_ type: Value.Type, tag: WireTag) throws(WireError) -> Value? {
        guard let range = try taggedFields?.value(tag: tag.rawValue, at: offset) else { return nil }
        do {
            return try Value(wireBytes: Array(bytes[range]), .tagged)
        } catch {
            throw WireError(error.reason, at: range.lowerBound + error.offset)
        }
    }

    package mutating func flag(tag: WireTag) throws(WireError) -> Bool { try value(Bool.self, tag: tag) ?? false }

    /// Checks that nothing follows the last value.
    package func finish() throws(WireError) {
        guard remainingCount == 0 else { throw fault(.trailingBytes) }
    }
}
