// Values in the notation that people use: compared as plain texts, none of them would equal any key.
import Bytes
import FlowLanguage
import PacketBuilding
import SFlow
import Testing

private let environment: FlowEnvironment = {
    var environment = FlowEnvironment(seed: 3)
    environment.groups["shared"] = try? AddressGroups([
        ("site", ["192.0.2.0/24", "10.0.0.0/8"]), ("protected", ["192.0.2.0/24"]), ("third", ["192.0.2.0/24"]),
        ("other", ["198.51.100.0/24"]),
    ])
    environment.maps["shared"] = ValueMap(
        [("web", ["443", "80"]), ("tls", ["443"]), ("lan", ["192.0.2.0/24"]), ("me", ["192.0.2.10"])], seed: 3)
    return environment
}()

/// A TCP packet from 192.0.2.10 to 198.51.100.20.
private let packet = Sample(packet: ethernet(0x0800, ipv4(6, tcp(51000, 443, flags: 0x12))))
private let six = Sample(packet: ethernet(0x86DD, ipv6(6, tcp(51000, 443, flags: 0x12))))

struct MeaningTests {
    @Test(
        "compared as it is meant",
        arguments: [
            // Prefixes.
            ("ipsource=192.0.2.0/24", true), ("ipsource=192.0.3.0/24", false),
            ("ipsource=0.0.0.0/0", true),
            ("ipsource!=192.0.2.0/24", false), ("ipsource=10.0.0.0/8,192.0.2.0/24", true),
            ("ipsource=192.0.2.10/32", true),
            ("or:ip6source:ipsource=2001:db8::/32,192.0.0.0/16", true),
            ("if:[ipsource]:192.0.2.0/24:ipprotocol:vlan=6", true),
            ("mask:ipsource:24=192.0.2.0", true), ("mask:ipsource:24=192.0.2.0/24", true),
            ("map:ipdestination:shared=null", true),
            // Names, and hexadecimal numbers.
            ("ipprotocol=tcp", true), ("ipprotocol=TCP", true), ("ipprotocol=udp", false), ("ipprotocol=17,tcp", true),
            ("ipprotocol=0x06", true),
            ("ethernetprotocol=0x0800", true), ("ethernetprotocol=0x800", true), ("ethernetprotocol=ip", true),
            ("ethernetprotocol=arp", false),
            ("ethernetprotocol!=0x86dd,arp", true), ("null:ipprotocol:none=tcp", true),
            ("or:ipprotocol:ip6nexthdr=tcp", true),
            ("tcpdestinationport=0x1bb", true), ("ipdscp=be", true), ("ipdscpname=be", true), ("tcpflags=0x12", true),
            ("tcpflags=0x10", false),
            // Letters in the other case, and separators between digits.
            ("macsource~02:00:5e:.*", true), ("macsource~'(?i:02-00-5E).*'", true), ("macsource~0200[0-5]e.*", true),
            ("macsource=0200.5e00.5302", true),
            ("oui:macsource=02:00:5e", true), ("direction=Ingress", true), ("isunicast=1", true),
            ("isbroadcast=No", true),
            // Line ends are blanks, unless they are quoted.
            ("stack=eth.ip.tcp\n", true), ("stack~eth.*\r\n&\tipprotocol\n=6\n", true), ("stack!=eth.ip.tcp\n", false),
            ("stack=it's\n,eth.ip.tcp\n", true), ("stack='eth.ip.tcp'\n", true), ("stack='eth.ip.tcp\n'", false),
        ])
    func meanings(_ filter: String, _ isAccepted: Bool) throws {
        #expect(try packet.passes(filter, environment) == isAccepted)
        #expect(
            try CompiledFlow(FlowDefinition(value: "bytes", filter: filter), environment: environment).warnings.isEmpty)
    }

    /// The warning refuses a new definition, and a stored one retains its meaning.
    @Test("host bits", arguments: ["ipsource=192.0.2.99/24", "mask:ipsource:24=192.0.2.10/24", "source=192.0.2.1/24"])
    func hostBits(_ filter: String) throws {
        #expect(try packet.passes(filter, environment))
        let warnings = try CompiledFlow(FlowDefinition(value: "bytes", filter: filter), environment: environment)
            .warnings
        #expect(warnings.count == 1)
        #expect(warnings.first?.error.message.contains("without host bits, such as 192.0.2.0/24") == true)
    }

    @Test(
        "IPv6",
        arguments: [
            ("ip6source=2001:db8::/32", true), ("ip6source=2001:db9::/32", false), ("ip6source~2001:db8::.*", true),
            ("ip6nexthdr=tcp", true),
            ("ethernetprotocol=ipv6", true), ("ip6source!~2001:DB8.*", false),
        ])
    func meaningsOfSix(_ filter: String, _ isAccepted: Bool) throws {
        #expect(try six.passes(filter, environment) == isAccepted)
    }

    /// A prefix with several labels: the key shows the first, and a filter can match any of them.
    @Test(
        "several labels",
        arguments: [
            ("group:ipsource:shared=site", true), ("group:ipsource:shared=protected", true),
            ("group:ipsource:shared=third", true),
            ("group:ipsource:shared=other", false), ("group:ipsource:shared!=protected", false),
            ("group:ipsource:shared!=other", true),
            ("group:ipsource:shared~prot.*", true), ("null:[group:ipsource:shared]:none=third", true),
            ("group:ipsource:nosuch:shared=third", true),
            ("map:tcpdestinationport:shared=web", true), ("map:tcpdestinationport:shared=tls", true),
            ("map:tcpdestinationport:shared=lan", false),
            ("map:ipsource:shared=me", true), ("map:ipsource:shared=lan", false),
            (
                "group:ipsource:shared=protected&map:tcpdestinationport:shared=tls&group:ipdestination:shared=other",
                true
            ),
        ])
    func sharedLabels(_ filter: String, _ isAccepted: Bool) throws {
        let definition = FlowDefinition(
            keys: ["group:ipsource:shared", "map:tcpdestinationport:shared"], value: "count:agent", filter: filter)
        #expect(try packet.evaluate(definition, environment)?.key == (isAccepted ? "site,web" : nil))
    }

    @Test("one prefix under very many labels costs a sample little")
    func manyLabels() throws {
        var environment = FlowEnvironment(seed: 3)
        environment.groups["g"] = try AddressGroups((0..<100_000).map { ("l\($0)", ["192.0.2.0/24"]) })
        #expect(try packet.text("group:ipsource:g", environment) == "l0")
        #expect(try packet.passes("group:ipsource:g=l99999", environment))
        #expect(try !packet.passes("group:ipsource:g=nosuch", environment))
    }
}
