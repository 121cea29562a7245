// A message within another one, whose module does not know its type or queues it before the receiver is known.

package struct EncodedMessage: Equatable, Sendable {
    private let bytes: [UInt8]

    /// - Parameter bytes: in the tagged format.
    package init(bytes: [UInt8]) { self.bytes = bytes }

    package init(_ value: some WireCodable) { self.init(bytes: value.encoded(.tagged)) }

    package func decode<Value: WireCodable>(_ type: Value.Type) throws(WireError) -> Value {
        try Value(wireBytes: bytes, .tagged)
    }
}

extension EncodedMessage: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(bytes: bytes) }
    package init(from reader: inout WireReader) throws(WireError) { self.init(bytes: try reader.byteArray()) }
}
