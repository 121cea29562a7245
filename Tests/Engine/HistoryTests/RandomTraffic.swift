// Random packets of many shapes, and random queries and counting rules for them.

import AgentRecords
import Bytes
import DatagramBuilding
import FlowLanguage
import PacketBuilding
import SeededRandom
import SFlow

@testable import History
@testable import PacketCounting

let localPacket = PacketIdentity(
    from: IPAddress(v4: 0x0A01_0001), to: IPAddress(v4: 1), ttl: 64, tunnelTTL: nil)

extension SeededGenerator {
    mutating func pick<Value>(_ values: [Value]) -> Value {
        values[.random(in: values.indices, using: &self)]
    }

    /// Of a few hosts in three subnets, some of them to a multicast group.
    private mutating func ipPacket(_ number: UInt8, _ body: Octets) -> (type: Int, bytes: Octets) {
        let isIPv6 = chance(3)
        var packet =
            isIPv6 ? ipv6(number, body, flowLabel: pick([5, 0xF0005])) : ipv4(number, body, tos: pick([0, 0xB9]))
        let source: Octets = [10, pick([1, 2]), pick([0, 0, 7]), pick([1, 2])]
        packet[isIPv6 ? 7 : 8] = pick([64, 64, 63, 120])
        packet.replaceSubrange(isIPv6 ? 20..<24 : 12..<16, with: source)
        if chance(6) { packet[isIPv6 ? 24 : 16] = isIPv6 ? 255 : 239 }
        return (isIPv6 ? 0x86DD : 0x0800, packet)
    }

    /// Tunnels may be nested.
    mutating func frame(depth: Int = 0) -> Octets {
        guard !chance(20) else { return ethernet(0x0806, arp(1)) }
        let ip =
            switch pick(depth < 2 ? [0, 0, 1, 2, 3] : [0]) {
            case 0: ipPacket(6, tcp(pick([80, 51_000]), pick([443, 0]), flags: pick([2, 0x10])))
            case 1: ipPacket(17, udp(pick([53, 50_000]), pick([123, 4791]), bth(4)))
            case 2: ipPacket(1, icmp(8, 0, zeros(4)))
            default: ipPacket(17, udp(49_152, 4789, vxlan(pick([7, 8]), frame(depth: depth + 1))))
            }
        if chance(12) { return ethernet(0x8847, label(16, bottom: true, ip.bytes)) }
        var frame = chance(4) ? ethernet(0x8100, vlan(pick([3, 259]), ip.type, ip.bytes)) : ethernet(ip.type, ip.bytes)
        frame[pick([0, 5, 6, 11])] ^= 1
        return frame
    }

    mutating func query(rules: CountingSchedule) -> HistoryFlowsQuery {
        let keys = [
            "ipsource", "ipsource.1", "ip6source", "ip6destination.1", "or:ipsource.1:ip6source.1:ipsource:ip6source",
            "or:ipdestination:ip6destination:macdestination", "hostaddress:[or:ipsource:ip6source:macsource]",
            "mask:ipsource:24", "null:macsource.1:-", "or:vlan.1:vlan:ipttl", "ip6flowlabel", "udpsourceport.1",
            serviceExpression(), serviceExpression(suffix: ".inner"),
            "ipsource.inner", "ip6source.inner", "ipsource.tunnel", "ip6ttl.tunnel", "udpsourceport.tunnel",
            "ipprotocol.inner", "null:[or:ipprotocol:ip6nexthdr]:-", "stack", "first:stack:.:ip:ip6", "vxlanvni",
            "ismulticast", "agent", "inputifindex", "null:direction:-", "datasource", "null:vlansource:-", "ipbytes",
            "concat:-:agent:ipttl:tcpflags", "eq:inputifindex:outputifindex", "if:[ipttl]:64:frames:tcpsourceport",
            "null:[ifname:outputifindex]:-", "null:nosuchkey:-",
        ]
        let comparisons = [
            "ipsource=10.1.0.1", "ipsource.1=10.2.0.2,10.1.7.1", "or:ipsource.1:ipsource=10.1.0.2",
            "ipsource!=10.2.0.1",
            "ipsource=10.1.0.0/16", "ip6source=null", "ipttl=64", "stack~.*tcp", "outputifindex=2", "direction=ingress",
            "range:bytes:0:400=true", "vlansource=1", "agent!=0.0.0.1",
        ]
        let values = [
            "bytes", "bytes", "bps", "frames", "ipbytes", "avg:ipttl", "count:ipsource", "last:bytes", "p90:bytes",
        ]
        var query = HistoryFlowsQuery(
            value: pick(values), mode: pick(HistoryFlowsQuery.Mode.allCases + [.dedup, .sum]))
        if [.edge, .core].contains(query.mode) { query.mode = .dedup }
        query.definition.keys = (0..<pick([0, 1, 1, 2, 3])).map { _ in pick(keys) }
        let (a, b, c) = (pick(comparisons), pick(comparisons), pick(comparisons))
        query.definition.filter = pick([nil, nil, a, "(\(a))|(\(b))", "(\(a))&(\(b))|(\(c))"])
        // Ranges allow for lost datagrams in another way if there is a filter, and the reference always has one.
        if query.mode == .dedup { query.definition.filter = query.definition.filter ?? "frames=1" }
        query.count = pick([0, 2, 50])
        query.schedule = rules
        if chance(2) { query.step = 100 * second }
        if chance(2) { query.interval = start + 31 * second..<start + 170 * second }
        if chance(8) { query.source = .numbered(DataSource(classNumber: 0, index: 2)) }
        return query
    }

    /// For the addresses, agents and ports of the samples.
    mutating func rules() -> CountingRules {
        var rules = CountingRules()
        let verdicts: [CountingVerdict] = [.first, .repeated, .probablyFirst, .probablyRepeated]
        let packet = localPacket
        rules.localNetworks = [packet.sourceNetwork]
        if chance(2) { rules.foreignSubnets = [packet.sourceSubnet] }
        rules.byClass = rules.byClass.map { _ in pick(verdicts) }
        rules.doubledHairpins[IPAddress(v4: 1)] = [2]
        for agent in 1...UInt32(3) { rules.transitPorts.ifIndexes[IPAddress(v4: agent)] = pick([nil, [1], [1, 2]]) }
        for _ in 0..<100 {
            let selector = CountingRules.Selector(
                classNumber: pick(Array(rules.byClass.indices)), port: pick([nil, 1, 2]),
                source: pick([nil, packet.source]))
            rules.byAgent[IPAddress(v4: pick([1, 2])), default: [:]][selector] = pick(verdicts)
        }
        return rules
    }
}

extension RecordedHistory {
    /// One datagram per second. The first 120 repeat their headers, and the later ones hardly do.
    func record(
        _ random: inout SeededGenerator, datagrams: UInt32, agents: UInt32 = 3, weights: [UInt8] = [1, 1, 4],
        afterEach: (UInt32) -> Void
    ) {
        let frequent = (0..<30).map { _ in random.frame() }
        for number in 1...datagrams {
            let samples = (0..<random.pick([0, 1, 3, 5] as [UInt32])).map { index in
                let frame = number <= 120 ? random.pick(frequent) : random.frame()
                let vlan = Framed(1001) { for word in [1 + number % 2, 0, 3, 0] { $0.u32(word) } }
                return Framed.packetSample(
                    5 * number + index, frame, length: UInt32(frame.count + random.pick([4, 4, 4, 500])),
                    rate: random.pick([10, 70_000]), port: random.pick([1, 2]), input: random.pick([1, 2, 0]),
                    records: random.chance(2) ? [vlan] : [], isDiscard: random.chance(20))
            }
            let datagram = Datagram(
                agent: IPAddress(v4: 1 + number % agents), sequence: number, uptime: 1000 * number, samples)
            ingest(datagram.bytes, at: start + Int64(number) * second, weight: random.pick(weights))
            afterEach(number)
        }
    }
}

/// The destination port, or the source port if that one is ephemeral. Summaries recognize this expression.
func serviceExpression(suffix: String = "") -> String {
    let source: String = "or:tcpsourceport\(suffix):udpsourceport\(suffix)"
    let destination: String = "or:tcpdestinationport\(suffix):udpdestinationport\(suffix)"
    return "if:[range:[\(destination)]:0:\(SummaryInputs.ephemeralPortMin - 1)]:true:[\(destination)]:[\(source)]"
}
