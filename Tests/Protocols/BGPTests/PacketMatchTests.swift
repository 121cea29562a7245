import Testing

@testable import BGP

@Suite struct PacketMatchTests {
    private func match(_ components: [PacketMatch.Component: String], isIPv6: Bool = false) throws -> PacketMatch {
        var match = PacketMatch(isIPv6: isIPv6)
        for (component, text) in components { try match.set(component, to: text) }
        return match
    }

    /// RFC 8955 section 4.3
    @Test func examplesOfTheStandard() throws {
        let first = try match([.destination: "192.0.2.0/24", .protocol: "=6", .port: "=25"])
        #expect(first.encoded() == [0x0B, 0x01, 0x18, 0xC0, 0x00, 0x02, 0x03, 0x81, 0x06, 0x04, 0x81, 0x19])
        let second = try match([.destination: "192.0.2.0/24", .source: "203.0.113.0/24", .port: ">=137&<=139|=8080"])
        let expected: [UInt8] = [
            0x12, 0x01, 0x18, 0xC0, 0x00, 0x02, 0x02, 0x18, 0xCB, 0x00, 0x71, 0x04, 0x03, 0x89, 0x45, 0x8B, 0x91, 0x1F,
            0x90,
        ]
        #expect(second.encoded() == expected)
    }

    /// RFC 8956 section 3.1: an offset between length and prefix.
    @Test func prefixesOfIPv6() throws {
        let rule = try match([.source: "2001:db8::/33", .protocol: "17"], isIPv6: true)
        #expect(rule.encoded() == [0x0B, 0x02, 0x21, 0x00, 0x20, 0x01, 0x0D, 0xB8, 0x00, 0x03, 0x81, 0x11])
    }

    @Test func bitsByLetters() throws {
        let rule = try match([.tcpFlags: "=SA|!F|!=n", .fragment: "I"])
        #expect(rule.encoded() == [0x0B, 0x09, 0x01, 0x12, 0x02, 0x01, 0x93, 0x01, 0x00, 0x0C, 0x80, 0x02])
    }

    /// FRR 8.4 ends the session at the operator for "not equal".
    @Test(
        arguments: [
            ("!=53", [0x05, 52, 0x83, 54]), (">=10&!=12", [0x03, 10, 0x45, 11, 0x83, 13]), ("!=0", [0x83, 1]),
            ("=7&!=7", [0x84, 0]),
            ("!=1,=1", [0x83, 0]), ("<3&!=1", [0x01, 0, 0x81, 2]),
        ] as [(String, [UInt8])])
    func notEqualInOtherWords(_ text: String, _ expected: [UInt8]) throws {
        #expect(try match([.port: text]).encoded() == [UInt8(expected.count + 1), 4] + expected)
    }

    @Test func longRulesHaveTwoBytesOfLength() throws {
        let ports = (1000..<1064).map { "=\($0)" }.joined(separator: ",")
        let bytes = try match([.port: ports, .sourcePort: ports]).encoded()
        #expect(bytes.count == 2 + 2 * (1 + 64 * 3))
        #expect(bytes[0] == 0xF1 && bytes[1] == 0x82)
    }

    @Test(
        arguments: [
            [:], [.destination: "0.0.0.0/0"], [.protocol: ">=0"], [.port: "<100|>=100"],
            [.length: "!=1,=1", .source: "0.0.0.0/0"],
            [.fragment: "I|!I"],
        ] as [[PacketMatch.Component: String]])
    func everything(_ components: [PacketMatch.Component: String]) throws {
        #expect(try match(components).isEverything)
    }

    @Test(
        arguments: [
            [.destination: "0.0.0.0/1"], [.protocol: ">0"], [.port: "<100|>100"], [.port: ">=0&<65535"],
            [.dscp: "<=62"], [.fragment: "I"],
        ] as [[PacketMatch.Component: String]])
    func notEverything(_ components: [PacketMatch.Component: String]) throws {
        #expect(try !match(components).isEverything)
    }

    @Test(
        arguments: [
            (.protocol, ""), (.protocol, "=256"), (.protocol, "=x"), (.protocol, "=+6"), (.protocol, "==6"),
            (.port, "65536"), (.port, "&"),
            (.dscp, "64"), (.tcpFlags, "=X"), (.tcpFlags, "<S"), (.fragment, "=16"), (.destination, "2001:db8::/32"),
            (.destination, "x"),
        ] as [(PacketMatch.Component, String)])
    func refused(_ component: PacketMatch.Component, _ text: String) {
        var rule = PacketMatch(isIPv6: false)
        #expect(throws: RuleError.self) { try rule.set(component, to: text) }
    }

    /// RFC 8955 section 7, and the drafts for what it has no action for.
    @Test(
        arguments: [
            (.rate, "0", 0x8006_0000_0000_0000), (.rate, "9600", 0x8006_0000_4616_0000),
            (.marking, "10", 0x8009_0000_0000_000A),
            (.marking, "af11", 0x8009_0000_0000_000A), (.sampling, "sampleandcontinue", 0x8007_0000_0000_0003),
            (.redirectAS, "65000:100000", 0x8008_FDE8_0001_86A0), (.redirectAS4, "4200000000:7", 0x8208_FA56_EA00_0007),
            (.redirectIP, "198.51.100.1:9", 0x8108_C633_6401_0009),
            (.redirectNextHop, "198.51.100.1", 0x0800_0000_0000_0000),
            (.redirectActionIP, "198.51.100.1", 0x010C_C633_6401_0000),
        ] as [(PacketAction, String, UInt64)])
    func actions(_ action: PacketAction, _ text: String, _ community: UInt64) throws {
        var attributes = RouteAttributes()
        try action.add(text, to: &attributes) { $0 == "af11" ? 10 : nil }
        #expect(attributes.extendedCommunities == [community])
    }

    @Test(
        arguments: [
            (.rate, "-1"), (.rate, "nan"), (.rate, "inf"), (.marking, "64"), (.marking, "x"), (.sampling, "x"),
            (.redirectAS, "70000:1"),
            (.redirectAS, "1"), (.redirectAS4, "1:70000"), (.redirectIP, "2001:db8::1:5"), (.redirectNextHop, "x"),
        ] as [(PacketAction, String)])
    func refusedActions(_ action: PacketAction, _ text: String) {
        var attributes = RouteAttributes()
        #expect(throws: RuleError.self) { try action.add(text, to: &attributes) { _ in nil } }
    }
}
