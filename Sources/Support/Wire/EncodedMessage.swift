// A message within another one, whose module does not know its type or queues it before the receiver is known.

package struct EncodedMessage: Equatable, Sendable {
    private let bytes: [UInt8]
    private let format: WireFormat

    package init(bytes: [UInt8], _ format: WireFormat) {
        self.bytes = bytes
        self.format = format
    }

    /// - Parameter format: must be the receiver's if the value's encoder depends on `WireWriter.format`. Other values
    ///   can be `tagged` for every receiver, and lose their tagged fields in a positional message.
    package init(_ value: some WireCodable, _ format: WireFormat) { self.init(bytes: value.encoded(format), format) }

    package func decode<Value: WireCodable>(_ type: Value.Type) throws(WireError) -> Value {
        try Value(wireBytes: bytes, format)
    }

    /// The message without its tagged fields; empty if they are malformed.
    package var positionalBytes: [UInt8] {
        guard let reader = try? WireReader(bytes, format) else { return [] }
        return Array(bytes[reader.offset...])
    }
}

extension EncodedMessage: WireCodable {
    package func encode(into writer: inout WireWriter) {
        switch writer.format {
        case .positional: writer.write(bytes: positionalBytes)
        case .tagged where format == .tagged: writer.write(bytes: bytes)
        case .tagged: writer.write(bytes: TaggedFieldWriter().message(positionalBytes: bytes))
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(bytes: try reader.byteArray(), reader.format)
    }
}
