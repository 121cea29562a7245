// Typed keys, filters and groupings: the text that workers receive, and the keys that are read from rows.

import Bytes
import FlowLanguage
import PacketBuilding
import SFlow
import Testing

struct BuildingTests {
    /// Each has a meaning in keys, filters or regular expressions.
    private static let hostileTexts: [String] = [
        "a&b", "a|agent!=null", "*", ".*", "a,b", #"say "hi""#, "it's", #"back\slash\"#, "(a)", "[a]:b", "a=b", "a~b",
        "!a", " padded ", #""|agent!=""#, "a&\u{301}", "ü",
    ]

    private static let vxlanPacket: Octets = ipv4(17, udp(50000, 4789, vxlan(7, ethernet(0x0800, tcpPacket))))
    private static let tcpPacket: Octets = ipv4(6, tcp(40000, 443))

    /// A custom flow, whose field can have any text.
    private func sample(reason: String) -> Sample {
        var sample = Sample()
        sample.named = NamedFlow(
            dataSource: "app", samplingRate: 1, samplePool: 0, fields: [.init(name: "reason", value: .text(reason))],
            fault: nil)
        return sample
    }

    private func key<Key>(_ grouping: Grouping<Key>, of sample: Sample) throws -> Key? {
        let definition = FlowDefinition(by: grouping, counting: .distinct(SampleKey.agent))
        guard let packed: [UInt8] = try sample.evaluate(definition)?.packed else { return nil }
        return grouping.key(from: PackedKey.components(packed.span.bytes))
    }

    @Test(arguments: hostileTexts + [""]) func aValueMatchesOnlyItself(_ value: String) throws {
        let filter: SampleFilter = SampleKey.dropReason.equals(value)
        for reason in Self.hostileTexts + ["a", "b", "padded", ""] {
            #expect(try sample(reason: reason).passes(filter.text) == (reason == value), "\(reason)")
            #expect(try sample(reason: reason).passes(filter.negated.text) == (reason != value), "\(reason)")
        }
    }

    @Test(arguments: hostileTexts.filter { !$0.contains("*") })
    func onlyTheStarOfAWildcardIsSpecial(_ value: String) throws {
        let filter: SampleFilter = SampleKey.dropReason.matches(wildcard: "x" + value + "*")
        #expect(try sample(reason: "x" + value + "tail").passes(filter.text))
        for reason in ["x", "xa", "xb", "b"] { #expect(try !sample(reason: reason).passes(filter.text), "\(reason)") }
    }

    @Test(arguments: hostileTexts) func anArgumentStaysText(_ value: String) throws {
        let packet = Sample(packet: ethernet(0x0800, Self.tcpPacket))
        let defaulted: SampleKey<String> = SampleKey.vni.reading(as: String.self).defaulting(to: value)
        let nested: SampleKey<String> = .first(of: [defaulted, .floodKind])
        #expect(try key(Grouping(list: [defaulted, nested]), of: packet) == [value, value])
        #expect(try packet.passes(defaulted.equals(value).and(nested.equals(value)).text))
    }

    @Test func aNetworkStaysText() throws {
        let filter: SampleFilter = .has(["192.0.2.1|agent!=null"], at: .source)
        #expect(try !Sample(packet: ethernet(0x0800, Self.tcpPacket)).passes(filter.text))
    }

    @Test func operandsRetainTheirMeaning() {
        let written = SampleFilter(written: "vlan=1|vlan=2")
        let isToPort: SampleFilter = SampleKey.outputPort.isIn([.port(7), .discard])
        #expect(written.and(isToPort).text == "(vlan=1|vlan=2)&outputifindex=7,discard")
        #expect(isToPort.or(.isIngress).and(written.negated).text.hasSuffix("=ingress)&!(vlan=1|vlan=2)"))
        #expect(isToPort.and(.isIngress).or(written).text.hasSuffix("&direction=ingress|(vlan=1|vlan=2)"))
    }

    @Test func aRangeRetainsItsText() {
        #expect(SampleKey.transportPort(of: .source, .udp).isWithin(2...9).text == "range:[udpsourceport]:2:9=true")
    }

    @Test func emptyListsAreValid() throws {
        let packet = Sample(packet: ethernet(0x0800, Self.tcpPacket))
        for filter in [SampleFilter.any([]), SampleKey.inputPort.isIn([])] { #expect(try !packet.passes(filter.text)) }
        for filter in [SampleFilter.all([]), SampleKey.inputPort.isNotIn([])] {
            #expect(try packet.passes(filter.text))
        }
    }

    @Test func rowsHaveTypedKeys() throws {
        let grouping = Grouping(.agent, .outputPort, .optional(.vni), .transportPort(of: .destination, in: .inner)) {
            (agent: $0, output: $1, vni: $2, service: $3)
        }
        var tunneled = Sample(packet: ethernet(0x0800, Self.vxlanPacket))
        tunneled.flow.output = Interface(kind: .multiple, value: 0)
        let inTunnel = try #require(try key(grouping, of: tunneled))
        #expect(inTunnel == (tunneled.agent, .multiple, 7, 443))
        let direct = try #require(try key(grouping, of: Sample(packet: ethernet(0x0800, Self.tcpPacket))))
        #expect(direct == (tunneled.agent, .port(7), nil, 443))
    }

    @Test func aRowWithOtherValuesHasNoKey() {
        let grouping = Grouping<Int>(.vlanTag)
        #expect(grouping.key(from: [.number(10)]) == 10)
        for components: [PackedKey.Component] in [[], [.text("ten")], [.number(10), .number(10)]] {
            #expect(grouping.key(from: components) == nil)
        }
    }

    @Test func theKeysOfAUserBecomeAValidFilter() throws {
        let definition = FlowDefinition(keys: [#"concat:"&:ipsource:tcpdestinationport"#], value: "frames").selection
        #expect(try Sample(packet: ethernet(0x0800, Self.tcpPacket)).evaluate(definition) != nil)
        #expect(try Sample(packet: ethernet(0x0800, ipv4(17, udp(1, 2, [])))).evaluate(definition) == nil)
    }

    @Test func hostsAreSelectedByKeysAndNotByValues() {
        for text in ["ipsource=10.0.0.1", "(ipsource=10.0.0.1) & (vlan=1)", "ipsource=10.0.0.1&dnsqname='a|b!'"] {
            #expect(SampleFilter(written: text).selectsHosts, "\(text)")
        }
        for text in ["ipsource!=10.0.0.1", "ipsource.inner=10.0.0.1", "dnsqname='(ipsource=10.0.0.1)'"] {
            #expect(!SampleFilter(written: text).selectsHosts, "\(text)")
        }
    }
}
