// Plain packets are dissected on a separate fast path, which must find the same headers as the general one in every packet that
// it accepts.
import Bytes
import PacketBuilding
import SeededRandom
import Testing

@testable import Packets

@Suite struct FastPathPacketTests {
    private static let plain: [Octets] = [
        ethernet(0x0800, ipv4(6, tcp(1, 2) + payload)), ethernet(0x0800, ipv4(17, udp(1, 2, payload))),
        ethernet(0x86DD, ipv6(6, tcp(1, 2) + payload)), ethernet(0x86DD, ipv6(17, udp(1, 2, payload))),
        ethernet(0x8100, vlan(5, 0x0800, ipv4(6, tcp(1, 2) + payload))),
        ethernet(0x8100, vlan(5, 0x86DD, ipv6(17, udp(1, 2, payload)))),
    ]
    private static let payload = Octets(repeating: 0, count: 60)

    @Test("plain packets are taken", arguments: plain)
    func taken(_ packet: Octets) {
        let isTaken = FastPathPacket(packet.span.bytes) != nil
        #expect(isTaken)
        #expect(findsTheSame(packet))
    }

    @Test("packets of every protocol, with and without bytes behind them", arguments: catalogue)
    func everyProtocol(_ packet: CataloguedPacket) {
        guard packet.headerProtocol == 1 else { return }
        #expect(findsTheSame(packet.bytes))
        #expect(findsTheSame(packet.bytes + Self.payload))
    }

    @Test("each byte of the headers changed, cut at every length")
    func mutated() {
        var random = SeededGenerator(seed: 7)
        var takenCount = 0
        for packet in Self.plain {
            for length in 0..<packet.count { #expect(findsTheSame(Octets(packet.prefix(length)))) }
            for place in 0..<78 {
                for _ in 0..<40 {
                    var changed = packet
                    changed[place] = UInt8.random(in: 0...255, using: &random)
                    // Half of the changes stay near the original value, where lengths and types have the most effect.
                    if Bool.random(using: &random) { changed[place] = packet[place] &+ UInt8.random(in: 0...3, using: &random) &- 1 }
                    #expect(findsTheSame(changed))
                    if FastPathPacket(changed.span.bytes) != nil { takenCount += 1 }
                }
            }
        }
        #expect(takenCount > 1_000)
    }

    @Test("DNS and RoCEv2 are accepted on request, exactly if their layer exists", arguments: [53, 4791])
    func payloadLayers(_ port: Int) {
        let stack = LayerStack()
        for (inIP, inUDP, captured) in (0..<27).map({ ($0 % 3, $0 / 3 % 3, $0 / 9) }) {
            let complete = ethernet(0x0800, ipv4(17, udp(1, port, zeros(inIP), length: 8 + inUDP))) + Self.payload
            let packet = Octets(complete.prefix(42 + captured))
            stack.dissectInSteps(packet.span.bytes, headerProtocol: 1, frameLength: 0)
            let kinds = [false, true].map { FastPathPacket(packet.span.bytes, allowsPayloadLayer: $0)?.shape.kinds }
            #expect(kinds == [nil, stack.count == 4 ? stack.kinds : nil])
        }
    }

    @Test("the frame's length follows from the same rules", arguments: plain)
    func frameLength(_ packet: Octets) throws {
        let found = FastPathPacket(packet.span.bytes), plain = try #require(found), stack = LayerStack()
        stack.dissectInSteps(packet.span.bytes, headerProtocol: 1, frameLength: 0)
        for reported in (0..<400).map(UInt32.init) + [1_518, 9_000, .max] {
            let expected = frameBytes(
                headerProtocol: 1, frameLength: reported, stripped: 4, capturedLength: packet.count,
                outermostIP: stack.outermostIP(in: packet.span.bytes))
            #expect(plain.frameBytes(frameLength: reported, capturedLength: packet.count) == expected.bytes)
        }
    }

    /// Compares both paths, with a stack that has held another packet before.
    private func findsTheSame(_ packet: Octets) -> Bool {
        let found = LayerStack(), expected = LayerStack()
        let before = catalogue[catalogue.count / 2].bytes
        found.dissect(before.span.bytes, headerProtocol: 1)
        found.dissect(packet.span.bytes, headerProtocol: 1, frameLength: 1_500)
        expected.dissectInSteps(packet.span.bytes, headerProtocol: 1, frameLength: 1_500)
        return found.count == expected.count && (0..<found.count).allSatisfy { found[$0] == expected[$0] }
            && found.kinds == expected.kinds && found.ending == expected.ending && found.endKind == expected.endKind
            && LayerKind.allCases.allSatisfy { found.nth($0) == expected.nth($0) }
    }
}
