// Why an agent's sampled headers do not show whose packets they are.

package import Wire

package enum HeaderDefect: Hashable, Sendable {
    /// The headers end before the addresses of the innermost packet.
    case short(bytes: UInt16)
    case unreadable
}

extension HeaderDefect: WireCodable {
    package func encode(into writer: inout WireWriter) {
        switch self {
        case .short(let bytes): writer.write(UInt32(bytes))
        case .unreadable: writer.write(UInt32(0))
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        guard let bytes = UInt16(exactly: try reader.value(UInt32.self)) else { throw reader.fault(.badValue) }
        self = bytes == 0 ? .unreadable : .short(bytes: bytes)
    }
}
