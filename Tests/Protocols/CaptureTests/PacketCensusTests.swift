// The description of a capture's contents.

import Bytes
import Capture
import Testing

@Suite struct PacketCensusTests {
    private func census(_ frames: [[UInt8]], linkType: Int = 1, cut: Int? = nil) throws -> String {
        var capture = CaptureBuilder(isLittle: true)
        capture.pcapHeader(linkType: linkType)
        for frame in frames {
            capture.pcapRecord(seconds: 1, fraction: 0, Array(frame.prefix(cut ?? frame.count)), original: frame.count)
        }
        var reader = DatagramReader(try CaptureFile(name: "test", content: capture.bytes))
        while try reader.next() != nil {}
        let census = reader.census
        return try #require(census).description
    }

    private func toPort(_ port: Int, _ payload: [UInt8]) -> [UInt8] {
        Packet.ethernet(Packet.ipv4(Packet.udp(payload, to: port)))
    }

    private static let zeros = [UInt8](repeating: 0, count: 60)

    /// Headers according to RFC 3954, section 5.1, RFC 7011, section 3.1, and the sFlow specifications; and data that
    /// only resembles them.
    @Test func protocolsOfFlows() throws {
        let rest = PacketCensusTests.zeros
        #expect(try census([toPort(2055, [0, 9, 0, 3] + rest)]) == "1 NetFlow version 9 to UDP port 2055")
        #expect(try census([toPort(2055, [0, 5, 0, 30] + rest)]) == "1 NetFlow version 5 to UDP port 2055")
        #expect(try census([toPort(4739, [0, 10, 0, 64] + rest)]) == "1 IPFIX to UDP port 4739")
        #expect(try census([toPort(6343, [0, 0, 0, 2, 0, 0, 0, 1] + rest)]) == "1 sFlow version 2 to UDP port 6343")
        #expect(try census([toPort(53, [0, 9, 1, 0] + rest)]) == "1 UDP port 53")
        #expect(try census([toPort(53, [0, 10, 1, 0] + rest)]) == "1 UDP port 53")
        let sFlow = toPort(6343, [0, 0, 0, 5, 0, 0, 0, 1] + rest)
        #expect(try census([sFlow], cut: 64) == "1 sFlow to UDP port 6343, truncated by the capture's snap length")
    }

    @Test func otherPackets() throws {
        let tcp = Packet.ethernet(Packet.ipv4([1, 187, 0xC0, 0] + PacketCensusTests.zeros, transport: 6))
        #expect(try census([tcp]) == "1 TCP port 443")
        #expect(try census([Packet.ethernet(Packet.ipv6([128, 0], next: 58))]) == "1 ICMPv6")
        #expect(try census([Packet.ethernet([0, 1], tags: [0x8100], type: 0x0806)]) == "1 ARP")
        #expect(try census([Packet.ethernet([0x42, 0x42], type: 38)]) == "1 IEEE 802.3 frames without IP")
        #expect(try census([[1, 2, 3]]) == "1 frames without a readable IP header")
        #expect(try census([[1, 2, 3]], linkType: 147) == "1 frames of unsupported link type 147")
    }

    /// The list has the most frequent kinds, and the number of the other packets.
    @Test func theListIsBounded() throws {
        let frames = (0..<3000).map { toPort(1000 + min($0, 2000), PacketCensusTests.zeros) }
        let text = try census(frames)
        #expect(text.hasPrefix("1 UDP port 1000, 1 UDP port 1001, ") && text.hasSuffix(" and 2995 others"))
        #expect(try census(frames + frames[..<1]).hasPrefix("2 UDP port 1000, 1 UDP port 1001"))
    }
}
