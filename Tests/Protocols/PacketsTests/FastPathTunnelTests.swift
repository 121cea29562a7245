// The fast path for tunnels must find the same headers as the general steps in every packet that it accepts.

import Bytes
import PacketBuilding
import Testing

@testable import Packets

struct FastPathTunnelTests {
    private static let frame = ethernet(0x0800, ipv4(6, tcp(1, 2)))
    private static let rdmaFrame = ethernet(0x8100, vlan(5, 0x86DD, ipv6(17, udp(1, 4791, zeros(12)))))
    private static let packets: [Octets] = [
        ethernet(0x0800, ipv4(17, udp(9, 4789, vxlan(7, frame)))),
        ethernet(0x8100, vlan(5, 0x86DD, ipv6(17, udp(53, 8472, vxlan(7, rdmaFrame))))),
        ethernet(0x0800, ipv4(17, udp(9, 6081, geneve(7, 0x6558, options: zeros(8), frame)))),
        ethernet(0x8847, label(7, bottom: true, ipv4(6, tcp(1, 2)))),
        ethernet(0x8100, vlan(5, 0x8847, label(6, bottom: false, label(7, bottom: true, ipv6(17, udp(1, 53, [0])))))),
    ]

    @Test(arguments: packets) func equalsTheGeneralSteps(_ packet: Octets) {
        #expect(compare(packet, frameLength: packet.count + 4))
        for length in 0..<packet.count { compare(Octets(packet.prefix(length)), frameLength: packet.count + 4) }
        for length in 0..<packet.count + 40 { compare(packet, frameLength: length) }
        for offset in packet.indices {
            for value in (0..<8).map({ packet[offset] ^ 1 << $0 }) + [0, packet[offset] &- 1] {
                var changed = packet
                changed[offset] = value
                compare(changed, frameLength: packet.count + 4)
            }
        }
    }

    @Test(arguments: catalogue) func otherProtocols(_ packet: CataloguedPacket) {
        for length in [0, packet.bytes.count] { compare(packet.bytes, frameLength: length) }
    }

    /// - Returns: whether the fast path accepts the packet.
    @discardableResult
    private func compare(_ packet: Octets, frameLength: Int) -> Bool {
        let reported = UInt32(frameLength)
        guard let tunnel = FastPathTunnel(packet.span.bytes, frameLength: reported) else { return false }
        let stack = LayerStack()
        stack.dissectInSteps(packet.span.bytes, headerProtocol: 1, frameLength: reported)
        #expect(tunnel.kinds == stack.kinds)

        let layers = (0..<stack.count).map { stack[$0] }.filter { [.ipv4, .ipv6, .tcp, .udp].contains($0.kind) }
        func offsets(_ shape: FastPathShape?, from start: Int) -> [Int] {
            shape.map { [start + $0.networkOffset, start + $0.transportOffset] } ?? []
        }
        let found =
            offsets(tunnel.outer.shape, from: tunnel.labelBytes) + offsets(tunnel.inner, from: tunnel.innerOffset)
        #expect(found == layers.map { Int($0.offset) })
        #expect(layers.allSatisfy { $0.length >= ($0.kind == .udp ? 8 : 20) })

        let expected = frameBytes(
            headerProtocol: 1, frameLength: reported, stripped: 4, capturedLength: packet.count,
            outermostIP: stack.outermostIP(in: packet.span.bytes))
        #expect(tunnel.outer.frameBytes(frameLength: reported, capturedLength: packet.count) == expected.bytes)
        return true
    }
}
