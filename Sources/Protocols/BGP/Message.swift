// The frame of all messages (RFC 4271 section 4.1): 16 bytes of ones, the length, the type.

enum Message {
    enum Kind: UInt8 {
        case open = 1
        case update, notification, keepalive
        /// RFC 2918
        case routeRefresh
    }

    static let headerBytes = 19
    static let bytesMax = 4096
    static let keepalive = encoded(.keepalive, [])

    static func encoded(_ kind: Kind, _ body: [UInt8]) -> [UInt8] {
        var message = [UInt8](repeating: 0xFF, count: 16)
        message.reserveCapacity(headerBytes + body.count)
        message.append(bigEndian: UInt16(headerBytes + body.count))
        message.append(kind.rawValue)
        return message + body
    }

    static func encoded(_ notification: Notification) -> [UInt8] {
        encoded(.notification, [notification.code, notification.subcode] + notification.data)
    }
}

/// Cuts messages out of what comes over a connection, in whatever pieces.
struct MessageFramer {
    private var bytes: [UInt8] = []
    private var offset = 0

    /// A message without its header.
    struct Frame {
        let kind: Message.Kind
        let body: [UInt8]
    }

    mutating func append(_ more: some Sequence<UInt8>) {
        // At most one message is incomplete, so this moves little.
        if offset > 0 { bytes.removeSubrange(..<offset) }
        offset = 0
        bytes.append(contentsOf: more)
    }

    /// nil until a whole message is there.
    mutating func next() throws(Notification) -> Frame? {
        guard bytes.count - offset >= Message.headerBytes else { return nil }
        guard bytes[offset..<offset + 16].allSatisfy({ $0 == 0xFF }) else { throw .notSynchronized }
        let length = Int(bytes[offset + 16]) << 8 | Int(bytes[offset + 17])
        guard let kind = Message.Kind(rawValue: bytes[offset + 18]) else { throw .badType(bytes[offset + 18]) }
        guard (MessageFramer.bytesMin(of: kind)...Message.bytesMax).contains(length),
            kind != .keepalive || length == Message.headerBytes
        else { throw .badLength(length) }
        guard bytes.count - offset >= length else { return nil }
        defer { offset += length }
        return Frame(kind: kind, body: Array(bytes[offset + Message.headerBytes..<offset + length]))
    }

    private static func bytesMin(of kind: Message.Kind) -> Int {
        switch kind {
        case .open: 29
        case .update, .routeRefresh: 23
        case .notification: 21
        case .keepalive: Message.headerBytes
        }
    }
}
