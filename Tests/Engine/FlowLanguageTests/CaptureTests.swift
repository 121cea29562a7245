// Compares the texts of keys with the output of sflowtool 6.11, for every flow sample of the shared captures.
import Bytes
import Capture
import DatagramBuilding
import FlowLanguage
import PacketBuilding
import SFlow
import Testing

private let captures = ["ecmp", "fabric", "hsflowd", "akvorado-a", "gopacket", "overflowd"]

private let areThere = captures.allSatisfy { Shared.exists(Shared.capture("\($0).pcap")) }

/// Keys, and the fields of sflowtool's JSON with the same meaning for a header record.
private let compared: [(key: String, field: String)] = [
    ("ipsource", "srcIP"), ("ipdestination", "dstIP"), ("ip6source", "srcIP6"), ("ip6destination", "dstIP6"),
    ("or:ipprotocol:ip6nexthdr", "IPProtocol"), ("or:ipttl:ip6ttl", "IPTTL"), ("tcpsourceport", "TCPSrcPort"),
    ("tcpdestinationport", "TCPDstPort"), ("udpsourceport", "UDPSrcPort"), ("udpdestinationport", "UDPDstPort"),
    ("icmptype", "ICMPType"), ("icmpcode", "ICMPCode"), ("ipbytes", "ip.tot_len"), ("ip6bytes", "IPV6_payloadLen"),
    ("vlan", "decodedVLAN"), ("bytes", "sampledPacketSize"), ("stripped", "strippedBytes"),
    ("vlansource", "in_vlan"), ("vlandestination", "out_vlan"), ("ipnexthoprouter", "nextHop"),
    ("tcprtt", "tcpinfo_rtt_uS"), ("tcprttsdev", "tcpinfo_rtt_uS_var"), ("tcprttmin", "tcpinfo_rtt_uS_min"),
    ("tcpcwndsnd", "tcpinfo_send_congestion_win"), ("tcpdirection", "tcpinfo_direction"), ("timestamp", "timestamp_nS"),
]

private struct Evaluator: DatagramVisitor, ~Copyable {
    let flows: [CompiledFlow]
    let drops: [CompiledFlow]
    let facts = SampleFacts()
    let match = FlowMatch()
    var agent = IPAddress(v4: 0)
    /// The records' bodies of the current sample, one after the other.
    var bytes: Octets = []
    var isOpen = false
    /// The texts of all keys, for each flow sample or notification of a datagram.
    var texts: [[String?]] = []

    init(flows: [CompiledFlow], drops: [CompiledFlow]) {
        self.flows = flows
        self.drops = drops
    }

    static func compile(dropped: Bool) throws -> [CompiledFlow] {
        try compared.map {
            try CompiledFlow(
                FlowDefinition(keys: [$0.key], value: "count:agent", dropped: dropped), environment: testEnvironment)
        }
    }

    mutating func beginDatagram(_ header: DatagramHeader) -> Bool {
        agent = header.agent
        texts = []
        return true
    }
    mutating func beginFlowSample(_ sample: FlowSample) -> Bool {
        facts.beginDatagram(of: agent)
        facts.beginPacketSample(sample)
        bytes = []
        isOpen = true
        return true
    }
    mutating func flowRecord(_ layout: FlowLayoutID, at body: Range<Int>, in datagram: RawSpan) {
        guard isOpen else { return }
        facts.record(layout, at: bytes.count..<bytes.count + body.count)
        datagram.extracting(body).withUnsafeBytes { bytes += $0 }
    }
    mutating func endFlowSample(in datagram: RawSpan) { evaluate(flows) }
    mutating func beginDiscardedPacket(_ sample: DiscardedPacket) -> Bool {
        facts.beginDatagram(of: agent)
        facts.beginNotification(sample)
        bytes = []
        isOpen = true
        return true
    }
    mutating func endDiscardedPacket(in datagram: RawSpan) { evaluate(drops) }
    mutating func beginCounterSample(_ sample: CounterSample) -> Bool { false }
    mutating func counterRecord(_ layout: CounterLayoutID, _ body: RawSpan) {}
    mutating func endCounterSample() {}
    mutating func namedMetrics(_ body: RawSpan) {}
    mutating func namedFlow(_ body: RawSpan) {}
    mutating func unknownSample(_ tag: SFlow.Tag) {}
    mutating func unknownRecord(_ kind: RecordKind, _ tag: SFlow.Tag) {}
    mutating func fault(_ error: DecodeError) {}

    private mutating func evaluate(_ flows: [CompiledFlow]) {
        isOpen = false
        let bytes = bytes
        var found: [String?] = []
        for flow in flows {
            let counts = flow.evaluate(facts, in: bytes.span.bytes, into: match)
            found.append(counts ? flow.keyText(match) : nil)
        }
        texts.append(found)
    }
}

@Suite(.enabled(if: areThere, "shared captures not found: skipped"))
struct CaptureTests {
    @Test("keys of every flow sample", arguments: captures)
    func keys(_ name: String) throws {
        var reader = try DatagramReader(path: Shared.capture("\(name).pcap"))
        var evaluator = Evaluator(
            flows: try Evaluator.compile(dropped: false), drops: try Evaluator.compile(dropped: true))
        var objects = try Shared.decoded(name).makeIterator()
        var (sampleCount, valueCount) = (0, 0)
        while let datagram = try reader.next() {
            let isDecoded = reader.withPayload(of: datagram) { bytes in
                (try? decode(bytes, udpSource: IPAddress(v4: 0), into: &evaluator)) != nil
            }
            guard isDecoded, let object = objects.next() else { continue }
            let samples = (object["samples"] as? [[String: Any]] ?? []).filter {
                ["FLOWSAMPLE", "DISCARD"].contains($0["sampleType"] as? String ?? "")
            }
            try #require(samples.count == evaluator.texts.count)
            for (sample, texts) in zip(samples, evaluator.texts) {
                sampleCount += 1
                var fields: [String: String] = [:]
                for record in sample["elements"] as? [[String: String]] ?? [] {
                    fields.merge(record) { first, _ in first }
                }
                for ((key, field), text) in zip(compared, texts) {
                    guard let expected = fields[field] else { continue }
                    // sflowtool does not abbreviate addresses, and prints the marker for an unknown VLAN as a number.
                    let address = IPAddress(expected)?.description
                    let isUnknown = key.hasPrefix("vlan") && expected == "4294967295"
                    #expect(text == (isUnknown ? nil : address ?? expected), "\(name): \(key) of sample \(sampleCount)")
                    valueCount += 1
                }
            }
        }
        #expect(sampleCount > 0)
        print("\(name): \(sampleCount) samples, \(valueCount) values compared")
    }
}
