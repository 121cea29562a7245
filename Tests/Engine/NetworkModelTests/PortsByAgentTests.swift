// The limit on what a short encoding of ports may stand for.

import Bytes
import PacketCounting
import Testing
import Wire

struct PortsByAgentTests {
    /// Encodes groups of agents with 4,096 ports each, without building their lists.
    private struct Groups: WireCodable {
        var agentCounts: [Int] = []

        func encode(into writer: inout WireWriter) {
            writer.write(unsigned: UInt64(agentCounts.count))
            for count in agentCounts {
                writer.write([UInt32](1...4_096))
                writer.write([IPAddress]())
                writer.write([UInt32](repeating: 1, count: count))
            }
        }

        init(_ agentCounts: [Int]) { self.agentCounts = agentCounts }

        init(from reader: inout WireReader) {}
    }

    @Test func portsUpToTheLimitAreDecoded() throws {
        let ports = try PortsByAgent(wireBytes: Groups([4_096]).encoded(.tagged), .tagged)
        #expect(ports.ifIndexes.count == 4_096)
    }

    @Test(arguments: [[4_097], [4_096, 1]]) func morePortsAreRejected(agentCounts: [Int]) {
        let bytes = Groups(agentCounts).encoded(.tagged)
        #expect(throws: WireError.self) { try PortsByAgent(wireBytes: bytes, .tagged) }
    }
}
