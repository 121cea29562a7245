import Bytes
import Packets
import Testing

@testable import Protection

struct FloodKindTests {
    @Test("names are read again")
    func names() throws {
        for name in FloodKind.names + ["protocol-47"] {
            #expect(FloodKind(name: name)?.name == name)
            #expect(name.utf8.count <= 15)
            for target in ["192.0.2.7", "192.0.2.0/24", "2001:db8::/48", "::", "2001:db8::7"] {
                let one = try key(target, name)
                #expect(AttackKey(name: one.name) == one)
                #expect(one.name.utf8.allSatisfy { $0 < 128 && $0 != 0x3A && $0 != 0x2F })
            }
        }
        #expect(FloodKind(name: "protocol-256") == nil)
        #expect(AttackKey(name: "ntp") == nil)
    }

    @Test("packets by ports and flags")
    func packets() {
        #expect(FloodKind.udp(sourcePort: 11211).name == "memcached")
        #expect(FloodKind.udp(sourcePort: 443) == .quic)
        #expect(FloodKind.udp(sourcePort: 40000) == .udp)
        #expect(FloodKind.tcp(flags: 0x102, hasData: false) == .syn)
        #expect(FloodKind.tcp(flags: 0x12, hasData: false) == .synAck)
        #expect(FloodKind.tcp(flags: 0x10, hasData: false) == .ack)
        #expect(FloodKind.tcp(flags: 0x18, hasData: true) == .tcp)
        #expect(FloodKind.protocol(58) == .icmp)
        #expect(FloodKind.protocol(47).name == "protocol-47")
    }
}
