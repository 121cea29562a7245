// Ultra Ethernet and SRv6 headers.

/// A UET packet over UDP. `rest` follows the 16 bits of type, next header and flags.
package func uet(type: Int, next: Int = 0, flags: Int = 0, _ rest: Octets) -> Octets {
    udp(1, 4793, be16(type << 11 | next << 7 | flags) + rest)
}

/// An unordered request from context 3 to context 4, with a standard semantic header: job 77 writes 8,192 bytes.
package func uetWrite(flags: Int = 0, sequence: Int = 9, memoryKey: Octets = zeros(8), _ payload: Octets = []) -> Octets
{
    let delivery: [Octets] = [be16(1), be32(sequence), be16(3), be16(4)]
    let semantic: [Octets] = [[1, 3, 0, 5, 6], be24(77), zeros(16), memoryKey, zeros(8), be32(8192), payload]
    return uet(type: 2, next: 3, flags: flags, Octets((delivery + semantic).joined()))
}

/// A segment routing header with tag 7, for a path through the addresses FC00:0:N::.
package func segmentRouting(next: UInt8, left: UInt8, path: [Int], _ payload: Octets = []) -> Octets {
    let start: Octets = [next, UInt8(2 * path.count), 4, left, UInt8(path.count - 1), 0, 0, 7]
    let segments: Octets = path.reversed().flatMap { be32(0xFC00_0000) + be16($0) + zeros(10) }
    return start + segments + payload
}
