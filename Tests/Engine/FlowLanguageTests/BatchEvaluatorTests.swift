// Compares the batch evaluator with the interpreter, which evaluates one sample at a time.

import Bytes
import FlowLanguage
import PacketBuilding
import Packets
import SeededRandom
import SFlow
import Testing

struct BatchEvaluatorTests {
    private static let functions = [
        "if:[first:stack:.:ip:ip6]:ip:ipsource:ip6source", "or:ip6source:ipsource",
        "or:[or:tcpsourceport:udpsourceport]:icmptype",
        "null:tcpdestinationport:none", "null:vlan:0", "if:stack:eth.ip.udp:udpsourceport:macsource",
        "if:inputifindex:3:ipsource:ipdestination", "first:stack:.:vlan:udp", "first:stack:p:.tc:eth.i",
        "prefix:stack:.:2",
        "suffix:ipsource:.:1", "range:tcpsourceport:0:1023", "range:[suffix:ipsource:.:1]:100", "bits:ipttl:3",
        "mask:ipsource:3",
        "mask:ip6destination:5", "group:ipsource:missing:sites", "group:ip6source:sites", "group:vlan:sites",
        "group:[or:ipdestination:ip6destination]:sites:others", "or:[group:ipsource:sites]:ipsource",
        "map:ipprotocol:protocols",
        "null:[group:ipdestination:sites]:elsewhere", "map:[group:ipsource:sites]:protocols",
        "eq:inputifindex:outputifindex",
        "concat:-:direction:ipsource", "oui:macsource", "null:[link:inputifindex]", "uri:httpuri:path", "ipsource.1",
        "vlan.1", "source", "service", "transport", "guestdestination", "sourceport.inner", "sourceworkload",
        "usid:ip6source:0", "usid:srv6finalsegment",
        "null:icmptype:" + String(repeating: "x", count: 250), "null:icmpcode:" + String(repeating: "y", count: 600),
    ]
    private static let keys = [
        "ipsource", "ip6source", "macsource", "stack", "direction", "vlan", "tcpflags", "bytes", "vlansource",
        "inputifindex", "nosuch",
    ]
    private static let comparisons = [
        "direction=ingress", "direction!=null", "group:ipsource:sites=lab", "group:ipsource:sites!=also",
        "group:ipsource:sites=null",
        "first:stack:.:ip:ip6=ip", "tcpflags~....0..1.", "stack!~.*udp", "ipprotocol=6", "ipprotocol=6,null",
        "vlan=null",
        "map:ipprotocol:protocols=transport", "if:[group:ipsource:sites]:also:ipttl:bytes~.*1",
        "suffix:ipsource:.:1=10",
        "range:bytes:0:70=true", "vlansource=2", "inputifindex=0,3",
    ]
    private static let values = [
        "bytes", "bps", "frames", "avg:ipttl", "p99:ipttl", "count:stack", "count:ipsource", "max:[suffix:stack:.:1]",
        "nosuch",
    ]

    private let environment: FlowEnvironment

    init() throws {
        var environment = testEnvironment
        environment.groups["sites"] = try AddressGroups([
            ("lab", ["0.0.0.0/2", "192.0.2.0/25"]), ("also", ["0.0.0.0/2"]),
            ("a site with a long name", ["128.0.0.0/2"]), ("80", ["::/1"]),
        ])
        environment.groups["others"] = try AddressGroups([("other", ["0.0.0.0/0"])])
        environment.maps["protocols"] = ValueMap(
            [("tcp", ["6"]), ("transport", ["6", "17", "lab"])], seed: environment.seed)
        self.environment = environment
    }

    @Test("every key", arguments: [1, 2] as [UInt64])
    func everyKey(_ seed: UInt64) throws {
        let definitions = FlowKeys.all.flatMap { key in
            [
                FlowDefinition(keys: [key.name], value: "count:agent"),
                FlowDefinition(keys: [key.name], value: "frames", dropped: true),
            ]
        }
        #expect(try compare(definitions, batches: 6, seed: seed) > 5000)
    }

    @Test("every key of an inner header", arguments: [1, 2])
    func everyInnerKey(_ occurrence: Int) throws {
        let definitions = FlowKeys.all.map { FlowDefinition(keys: ["\($0.name).\(occurrence)"], value: "bytes") }
            .filter { (try? CompiledFlow($0, environment: environment)) != nil }
        #expect(try compare(definitions, batches: 12, seed: 8) >= (occurrence == 1 ? 1000 : 0))
    }

    @Test("functions, filters and values", arguments: [1, 2, 3, 4] as [UInt64])
    func expressions(_ seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let definitions = (0..<150).map { number in
            FlowDefinition(
                keys: (0..<number % 4).map { _ in (Self.functions + Self.keys).randomElement(using: &random) ?? "" },
                value: Self.values[number % 5 == 0 ? number / 5 % Self.values.count : number % 3],
                values: number % 7 == 0 ? Array(Self.values.shuffled(using: &random).prefix(3)) : [],
                filter: number % 3 == 0 ? nil : filter(depth: 2, &random), dropped: number % 20 == 0)
        }
        #expect(try compare(definitions, batches: 12, seed: seed) > 5000)
    }

    @Test func keysThatAreTruncated() throws {
        let long = "null:icmptype:" + String(repeating: "é", count: 125)
        let definitions = (3...32).map {
            FlowDefinition(keys: Array(repeating: long, count: $0 - 1) + ["ipsource"], value: "bytes")
        }
        #expect(try compare(definitions, batches: 2, seed: 5) > 100)
    }

    /// Random texts fill the pool within a batch and between batches; cached results must not refer to removed ones.
    @Test func moreTextsThanThePoolHolds() throws {
        let padding = String(repeating: "-", count: 200)
        let definitions = (0..<40).map { number in
            let text = "concat:\(padding)\(number):tcpseqno:ipid"
            return FlowDefinition(keys: ["stack", "suffix:[\(text)]:-:1"], value: "bytes", filter: "\(text)~.*[0-4]")
        }
        #expect(try compare(definitions, batches: 12, seed: 6) > 500)
    }

    @Test func moreColumnsThanAPlanHolds() throws {
        let definitions = (0..<3000).map {
            FlowDefinition(keys: ["range:bytes:\($0)"], value: "frames", filter: "ipttl!=\($0)")
        }
        #expect(try compare(definitions, batches: 1, seed: 7) > 3000)
    }

    /// - Returns: the number of hits.
    private func compare(_ definitions: [FlowDefinition], batches: Int, seed: UInt64) throws -> Int {
        var random = SeededGenerator(seed: seed)
        var hitCount = 0
        var commonCount = 0
        let flows = try definitions.map { try CompiledFlow($0, environment: environment) }
        let rows = SampleRows()
        let hits = FlowHits()
        let evaluator = BatchEvaluator(flows, samples: rows)
        let match = FlowMatch()
        for batch in 0..<batches {
            let samples = (0..<(batch % 2 == 0 ? SampleRows.capacity : .random(in: 1...40, using: &random))).map { _ in
                sample(&random)
            }
            let references = samples.map { sample in
                let facts = SampleFacts()
                return (facts: facts, bytes: sample.fill(facts))
            }
            rows.removeAll()
            for sample in samples where append(sample, to: rows) { commonCount += 1 }
            evaluator.begin()
            for (index, flow) in flows.enumerated() {
                if !hits.hasRoom { hits.removeAll() }
                let first = hits.count
                evaluator.match(index, into: hits)
                let found = (first..<hits.count).map { hit in
                    hits.fill(match, from: hit, of: flow)
                    return Found(
                        row: Int(hits.items[hit].row), match,
                        scaledValue: hits.items[hit].value * Double(hits.items[hit].scale))
                }
                let expected = references.enumerated().compactMap { row, sample in
                    flow.evaluate(sample.facts, in: sample.bytes.span.bytes, into: match)
                        ? Found(row: row, match, scaledValue: match.value.number * Double(match.scale)) : nil
                }
                try #require(found == expected, "seed \(seed): \(flow.definition)")
                hitCount += found.count
            }
        }
        #expect(commonCount > 10 * batches)
        return hitCount
    }

    private struct Found: Equatable {
        let row: Int, key: Octets, head: [UInt64], values: [FlowOperand], scaledValue: Double

        init(row: Int, _ match: FlowMatch, scaledValue: Double) {
            (self.row, key, self.scaledValue) = (row, match.keyBytes, scaledValue)
            head = [match.hash, match.head.start, match.head.next, UInt64(match.head.byteCount), UInt64(match.scale)]
            values = [match.value] + match.values.prefix(match.valueCount)
        }
    }

    /// - Returns: whether the sample was added as a common one, without its facts.
    private func append(_ sample: Sample, to rows: SampleRows) -> Bool {
        let flow = sample.flow
        let isCompact = sample.discarded == nil && sample.named == nil && !flow.isACLTriggered
        let head = [
            1, flow.dataSource.classNumber << 24 | flow.dataSource.index, flow.samplingRate, 0, 0, flow.input.value,
            flow.output.value,
        ]
        let body = sample.records.reduce(head.flatMap { be32(Int($0)) } + be32(sample.records.count)) {
            $0 + be32(Int($1.tag.rawValue)) + be32($1.body.count) + $1.body
        }
        let bytes = [5, 1, 0x0A00_0001, 0, 1, 1000, 1, 1, body.count].flatMap(be32) + body
        rows.beginDatagram(of: sample.agent, weight: 1, byteCount: bytes.count)
        if isCompact, let plain = FastPathSample(bytes.span.bytes, at: 28),
            (plain.flowSample.input, plain.flowSample.output) == (flow.input, flow.output),
            !rows.prepare(plain, at: 28, in: bytes.span.bytes).isEmpty
        {
            let fast = rows.preparedFloodPacket(bytes.span.bytes.extracting(plain.packetRange))
            let facts = SampleFacts()
            let datagram = sample.fill(facts)
            let general = facts.floodPacket(in: datagram.span.bytes)
            #expect(fast != nil && fast == general, "the fast path of DDoS detection")
            rows.appendPrepared(in: bytes.span.bytes)
            return true
        }
        let datagram = sample.fill(rows.nextFacts.object)
        rows.appendFacts(in: datagram.span.bytes)
        return false
    }

    private func filter(depth: Int, _ random: inout SeededGenerator) -> String {
        switch Int.random(in: 0..<(depth == 0 ? 1 : 5), using: &random) {
        case 0, 1: Self.comparisons.randomElement(using: &random) ?? ""
        case 2: "(\(filter(depth: depth - 1, &random))&\(filter(depth: depth - 1, &random)))"
        case 3: "(\(filter(depth: depth - 1, &random))|\(filter(depth: depth - 1, &random)))"
        default: "!(\(filter(depth: depth - 1, &random)))"
        }
    }

    /// Mostly common packets with random fields, some with records that contradict them; and samples of all other
    /// kinds.
    private func sample(_ random: inout SeededGenerator) -> Sample {
        let other = KeyCatalogue.all.randomElement(using: &random)?.sample ?? Sample()
        guard !random.chance(4) else { return other }
        let common = random.chance(3) ? tunnelledPacket(&random) : commonPacket(&random)
        var sample = Sample(packet: random.chance(6) ? randomPacket(&random) : common)
        if random.chance(2) { sample.records += other.records.filter { $0.tag != Tag(0, 1) } }
        let ports: [UInt32] = [0, 3, 7]
        sample.agent = IPAddress(v4: .random(in: 1...3, using: &random))
        sample.flow.dataSource = DataSource(
            classNumber: random.chance(5) ? 2 : 0, index: ports[.random(in: 0..<3, using: &random)])
        sample.flow.input = Interface(plain: ports[.random(in: 0..<3, using: &random)])
        sample.flow.output = Interface(plain: ports[.random(in: 0..<3, using: &random)])
        sample.flow.samplingRate = .random(in: 0...1000, using: &random)
        return sample
    }

    private func tunnelledPacket(_ random: inout SeededGenerator) -> Octets {
        let inner = commonPacket(&random)
        let network = Int.random(in: 0..<1 << 20, using: &random)
        var type = 0x8847
        var packet = label(network, bottom: true, Octets(inner.dropFirst(inner[12] == 0x81 ? 18 : 14)))
        if random.chance(2) { packet = label(7, bottom: false, packet) }
        if !random.chance(3) {
            let options = zeros(4 * .random(in: 0...2, using: &random))
            let datagram =
                random.chance(2)
                ? udp(9, 4789, vxlan(network, inner)) : udp(9, 6081, geneve(network, 0x6558, options: options, inner))
            (type, packet) = random.chance(3) ? (0x86DD, ipv6(17, datagram)) : (0x0800, ipv4(17, datagram))
        }
        return random.chance(2) ? ethernet(0x8100, vlan(9, type, packet)) : ethernet(type, packet)
    }

    private func commonPacket(_ random: inout SeededGenerator) -> Octets {
        let isTCP = random.chance(2)
        let isIPv6 = random.chance(3)
        let isTagged = random.chance(2)
        let payload =
            isTCP
            ? tcp(1, 2, zeros(.random(in: 0...40, using: &random)))
            : udp(1, 2, (0..<Int.random(in: 0...30, using: &random)).map { _ in .random(in: 0...20, using: &random) })
        let packet = isIPv6 ? ipv6(isTCP ? 6 : 17, payload) : ipv4(isTCP ? 6 : 17, payload)
        let type = isIPv6 ? 0x86DD : 0x0800
        var frame = isTagged ? ethernet(0x8100, vlan(1, type, packet)) : ethernet(type, packet)
        let network = isTagged ? 18 : 14
        let transport = network + (isIPv6 ? 40 : 20)
        // Everything but types and lengths.
        let offsets = [
            Array(0..<12), isTagged ? [14, 15] : [],
            (isIPv6 ? [1, 2, 3] + Array(7..<40) : [1, 4, 5, 8] + Array(10..<20)).map { network + $0 },
            (isTCP ? Array(0..<12) + Array(13..<20) : [0, 1, 2, 3]).map { transport + $0 },
        ]
        for offset in offsets.joined() { frame[offset] = .random(in: 0...255, using: &random) }
        frame[network + (isIPv6 ? 0 : 6)] ^= .random(in: 0...255, using: &random) & (isIPv6 ? 0x0F : 0xE0)
        if isTCP { frame[transport + 12] ^= .random(in: 0...15, using: &random) }
        if !isTCP, random.chance(2) {
            // DNS or RoCEv2, of which the UDP length may exclude all.
            let port = transport + (random.chance(4) ? 0 : 2)
            frame.replaceSubrange(port..<port + 2, with: be16(random.chance(2) ? 53 : 4791))
            if random.chance(4) { frame[transport + 5] = .random(in: 7...10, using: &random) }
        }
        return frame
    }
}
