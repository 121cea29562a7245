// The unit of storage in all layers, in memory and on disk: a header and a payload. All numbers are big-endian.
//
//     0   arrival
//     8   agent address, 16 bytes
//     24  unused (8 bits), IPv6 flag, level, rank, exempt levels (4 bits each), weight (8 bits), length of the
//         payload (32 bits)

package import Bytes

package struct Entry: Sendable, BitwiseCopyable {
    package var arrival: Int64
    package var agent: IPAddress
    /// For datagrams: see `AcceptedDatagram` and ``Layer``.
    var weight: UInt8 = 1
    /// The number of downsampling levels from which the datagram is exempt; see `AgentActivity`.
    package var exemptLevels = 0
    var rank = 0
    /// For pinned datagrams: the level of their time when they were copied.
    var level = 0
    var payloadBytes = 0

    static let headerBytes = 32

    package var byteCount: Int { Entry.headerBytes + payloadBytes }

    @inline(__always)
    func write(to output: inout BlockOutput) {
        output.put(UInt64(arrival))
        output.put(agent.high)
        output.put(agent.low)
        let nibbles = (agent.isIPv6 ? 1 << 12 : 0) | level << 8 | rank << 4 | exemptLevels
        output.put(UInt64(nibbles) << 40 | UInt64(weight) << 32 | UInt64(payloadBytes))
    }

    /// nil at the end, or if it is malformed.
    @inline(__always)
    static func read(_ bytes: RawSpan, at offset: Int) -> Entry? {
        guard let entry = try? Entry(bytes, at: offset), entry.byteCount <= bytes.byteCount - offset else { return nil }
        return (0..<historyTimeMax).contains(entry.arrival) ? entry : nil
    }

    /// Calls `body` with each entry and its offset, up to the first malformed one.
    @inline(__always)
    package static func forEach(in bytes: RawSpan, _ body: (Entry, _ offset: Int) -> Void) {
        var offset = 0
        while let entry = read(bytes, at: offset) {
            body(entry, offset)
            offset += entry.byteCount
        }
    }
}

extension Entry {
    @inline(__always)
    private init(_ bytes: RawSpan, at offset: Int) throws(OutOfBounds) {
        let word = Int(truncatingIfNeeded: try bytes.uint64(at: offset + 24))
        arrival = Int64(truncatingIfNeeded: try bytes.uint64(at: offset))
        agent = word >> 52 & 1 == 1 ? try bytes.ipv6(at: offset + 8) : try bytes.ipv4(at: offset + 20)
        level = word >> 48 & 15
        rank = word >> 44 & 15
        exemptLevels = word >> 40 & 15
        weight = max(1, UInt8(truncatingIfNeeded: word >> 32))
        payloadBytes = word & 0xFFFF_FFFF
    }
}
