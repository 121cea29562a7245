// What the server and the process of a script send each other: requests in both directions, their answers, and notes.
// Both read the same bytes of a socket between them, so there are no versions.

package struct ScriptMessage: Hashable, Sendable {
    package enum Kind: UInt8, Sendable {
        /// `head` is METHOD TARGET; the answer has the same `id`.
        case request
        /// `head` is the content type.
        case response
        /// Nobody answers. `head` says what it is about.
        case note
    }

    package var kind: Kind
    package var id: UInt32
    /// As in HTTP; of a request, 0 or ``restricted``.
    package var status: UInt16
    package var head: String
    package var body: [UInt8]

    package init(_ kind: Kind, id: UInt32 = 0, status: Int = 0, head: String, body: [UInt8] = []) {
        self.kind = kind
        self.id = id
        self.status = UInt16(clamping: status)
        self.head = head
        self.body = body
    }

    /// The `status` of a request on behalf of a caller who may not change BGP or mitigation. While a script handles
    /// such a request, its own requests are marked likewise.
    package static let restricted = 1

    /// Largest message: answers with all flows of a large network are some megabytes. Unit: bytes.
    package static let bytesMax = 256 << 20
    private static let fixedBytes = 11

    /// Size of what follows, kind, id, status, size of the head, head, body; numbers with the high byte first.
    package var bytes: [UInt8] {
        let head = Array(head.utf8)
        var bytes: [UInt8] = []
        bytes.reserveCapacity(4 + Self.fixedBytes + head.count + body.count)
        Self.append(UInt32(Self.fixedBytes + head.count + body.count), to: &bytes)
        bytes.append(kind.rawValue)
        Self.append(id, to: &bytes)
        bytes += [UInt8(status >> 8), UInt8(truncatingIfNeeded: status)]
        Self.append(UInt32(head.count), to: &bytes)
        bytes += head
        bytes += body
        return bytes
    }

    private static func append(_ number: UInt32, to bytes: inout [UInt8]) {
        for shift in [24, 16, 8, 0] { bytes.append(UInt8(truncatingIfNeeded: number >> UInt32(shift))) }
    }

    private static func number(_ bytes: ArraySlice<UInt8>) -> Int { bytes.prefix(4).reduce(0) { $0 << 8 | Int($1) } }
}

/// Puts messages together from the pieces in which they arrive.
package struct ScriptMessageReader: Sendable {
    package struct Malformed: Error {}

    private var bytes: [UInt8] = []
    private var start = 0

    package init() {}

    package mutating func append(_ piece: some Sequence<UInt8>) { bytes += piece }

    /// The next message; nil when it has not arrived in full.
    package mutating func next() throws(Malformed) -> ScriptMessage? {
        let rest = bytes[start...]
        guard rest.count >= 4 else { return nil }
        let size = ScriptMessage.size(rest)
        guard (ScriptMessage.sizeMin...ScriptMessage.bytesMax).contains(size) else { throw Malformed() }
        guard rest.count >= 4 + size else { return nil }
        let message = ScriptMessage(content: rest.dropFirst(4).prefix(size))
        start += 4 + size
        if start == bytes.count {
            (bytes, start) = ([], 0)
        } else if start > 1 << 16 {
            bytes.removeFirst(start)
            start = 0
        }
        guard let message else { throw Malformed() }
        return message
    }
}

extension ScriptMessage {
    fileprivate static var sizeMin: Int { fixedBytes }
    fileprivate static func size(_ bytes: ArraySlice<UInt8>) -> Int { number(bytes) }

    fileprivate init?(content: ArraySlice<UInt8>) {
        let start = content.startIndex
        let headCount = Self.number(content[(start + 7)...])
        guard let kind = Kind(rawValue: content[start]), headCount <= content.count - Self.fixedBytes else {
            return nil
        }
        let head = content[(start + Self.fixedBytes)...].prefix(headCount)
        self.init(
            kind, id: UInt32(Self.number(content[(start + 1)...])),
            status: Int(content[start + 5]) << 8 | Int(content[start + 6]),
            head: String(decoding: head, as: UTF8.self), body: Array(content[head.endIndex...]))
    }
}
