// Random queries give the same results from parts as from the original datagrams, which take the general path.

import AgentRecords
import Bytes
import DatagramBuilding
import FlowLanguage
import PacketBuilding
import SeededRandom
import SFlow
import Synchronization
import Testing
import Vectors
import Wire

@testable import History
@testable import PacketCounting

private let localPacket = PacketIdentity(
    from: IPAddress(v4: 0x0A01_0001), to: IPAddress(v4: 1), ttl: 64, tunnelTTL: nil)

extension SeededGenerator {
    fileprivate mutating func pick<Value>(_ values: [Value]) -> Value {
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
    fileprivate mutating func frame(depth: Int = 0) -> Octets {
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

    fileprivate mutating func query(rules: CountingSchedule) -> HistoryFlowsQuery {
        let keys = [
            "ipsource", "ipsource.1", "ip6source", "ip6destination.1", "or:ipsource.1:ip6source.1:ipsource:ip6source",
            "or:ipdestination:ip6destination:macdestination", "hostaddress:[or:ipsource:ip6source:macsource]",
            "mask:ipsource:24", "null:macsource.1:-", "or:vlan.1:vlan:ipttl", "ip6flowlabel", "udpsourceport.1",
            PacketKey.service.required(readsTunnels: false), PacketKey.service.required(readsTunnels: true),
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
    fileprivate mutating func rules() -> CountingRules {
        var rules = CountingRules()
        let verdicts: [CountingVerdict] = [.first, .repeated, .probablyFirst, .probablyRepeated]
        let packet = localPacket
        rules.localNetworks = [packet.sourceNetwork]
        if chance(2) { rules.foreignSubnets = [packet.sourceSubnet] }
        rules.byClass = rules.byClass.map { _ in pick(verdicts) }
        rules.doubledHairpins[IPAddress(v4: 1)] = [2]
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
    /// The first parts repeat their headers, and the later ones hardly do. The last datagrams are not compacted.
    fileprivate init(_ random: inout SeededGenerator, datagrams: UInt32 = 200, weights: [UInt8] = [1, 1, 4]) {
        self.init()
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
                agent: IPAddress(v4: 1 + number % 3), sequence: number, uptime: 1000 * number, samples)
            ingest(datagram.bytes, at: start + Int64(number) * second, weight: random.pick(weights))
            if number == 120 || number == 190 { store.compact() }
        }
    }

    /// - Returns: the number of matching samples.
    @discardableResult
    fileprivate func expectGeneralResult(_ query: HistoryFlowsQuery) async throws -> Int {
        let coordinator = RecordedHistory.coordinator([self], format: .tagged)
        let expected = try await coordinator.flows(query.readingOriginals)
        let isEqual = try await coordinator.flows(query).isIdentical(to: expected)
        #expect(
            isEqual, "\(query.definition.keys) \(query.definition.value) \(query.definition.filter ?? "") \(query.mode)"
        )
        return expected.flows.reduce(expected.other?.samples ?? 0) { $0 + $1.samples }
    }

    fileprivate var chunks: [Chunk] {
        store.state.withLock { $0.layers[DatagramForm.compact.layers].flatMap(\.chunks) }
    }
    fileprivate var partBytes: [[UInt8]] { chunks.flatMap(\.encoded.frames).map(\.bytes) }
    fileprivate var parts: [SamplePart] {
        get throws { try partBytes.map { try SamplePart($0, reader: ColumnReader()) } }
    }
    fileprivate var openPartCount: Int { store.state.withLock { $0.layers.flatMap(\.openChunks).count } }
}

@Suite struct PartTests {
    /// Without weights, rates are summed as integers.
    @Test(arguments: seeds(3), [[1, 1, 4], [1, 1, 1]] as [[UInt8]])
    func randomQueries(seed: UInt64, weights: [UInt8]) async throws {
        var random = SeededGenerator(seed: seed)
        let history = RecordedHistory(&random, weights: weights)
        #expect(Set(try history.parts.map(\.hasHeaderPerSample)).count == 2)
        var rules = CountingSchedule()
        // No rules are known for the times after these.
        rules.periods = [0..<start + 50 * second, start + 50 * second..<start + 150 * second].map {
            CountingPeriod($0, random.rules())
        }
        // Scans group packets by subnet only if some rules need that.
        let subnets = seed % 2 == 0 ? [] : Set([localPacket.sourceSubnet])
        rules.periods = rules.periods.map { period in
            var own = period.rules
            if subnets.isEmpty || period.interval.lowerBound > 0 { own.foreignSubnets = subnets }
            return CountingPeriod(period.interval, own)
        }
        var nonemptyCount = 0
        for _ in 0..<60 where try await history.expectGeneralResult(random.query(rules: rules)) > 0 {
            nonemptyCount += 1
        }
        #expect(nonemptyCount > 25)
    }

    /// Sections are copied from their chunk, and single rows are read without their column.
    @Test(arguments: seeds(1)) func singleRowsEqualThoseOfEntireColumns(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let frames = RecordedHistory(&random, datagrams: 120).chunks.flatMap { $0.storedFrames(agentHashes: nil) }
        for frame in frames {
            let entire = try SamplePart(frame.bytes, reader: ColumnReader())
            let sparse = try SamplePart(frame, reader: ColumnReader())
            for column in SampleColumn.allCases where entire.sampleCount > 0 {
                let all = try entire.column(column, of: nil)
                for _ in 0..<3 {
                    let row = random.pick(Vector(indicesBelow: all.count))
                    #expect(try sparse.column(column, of: [row]) == [all[code: row]])
                }
            }
        }
    }

    @Test(arguments: seeds(3)) func rulesOfAnAgentGiveTheSameVerdicts(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let (rules, agent) = (random.rules(), IPAddress(v4: 1))
        let arranged = AgentRules(rules, agent: agent)
        for _ in 0..<500 {
            let packet = PacketIdentity(
                from: IPAddress(v4: random.pick([0x0A01_0001, 0x0A01_0701, 9])),
                to: IPAddress(v4: random.pick([1, .max])),
                ttl: random.pick([64, 63]), tunnelTTL: random.pick([nil, 64, 62]))
            let source = DataSource(classNumber: 0, index: random.pick([1, 2, 3]))
            let ingressPort = IngressPort(source: source, isIngress: random.chance(2), input: random.pick([0, 1]))
            let found = arranged.verdict(for: PacketClass(packet, rules), at: ingressPort) { packet }
            #expect(found == rules.verdict(for: packet, at: ingressPort, rules.exceptions(of: agent)))
        }
    }

    @Test(arguments: [400, 600]) func longTextsAreTruncatedAlike(length: Int) async throws {
        var random = SeededGenerator(seed: 1)
        let text = String(repeating: "x", count: length / 10)
        let key = "concat:\(text):" + repeatElement("ipttl", count: 11).joined(separator: ":")
        var query = HistoryFlowsQuery(keys: "\(key),\(key)")
        query.step = 500 * second
        #expect(try await RecordedHistory(&random).expectGeneralResult(query) > 100)
    }

    @Test(arguments: [255, 256, 260]) func headersBeyondTheLimitOfShapesCount(count: Int) async throws {
        let history = RecordedHistory()
        let samples = (0..<count).map { number in
            let inner = geneve(7, 0x0800, options: zeros(4 * (number % 30)), ipv4(6, tcp(number, 2)))
            var labeled = label(16, bottom: true, ipv4(17, udp(1, 6081, inner)))
            for _ in 0..<number / 30 { labeled = label(16, bottom: false, labeled) }
            return Framed.packetSample(UInt32(number), ethernet(0x8847, labeled), length: UInt32(labeled.count + 18))
        }
        history.ingest(Datagram(sequence: 1, uptime: 1, samples).bytes, at: start + second)
        history.store.compact()
        #expect(try history.parts.map(\.shapes.count) == [min(count, SamplePart.shapeCountMax)])
        #expect(try await history.expectGeneralResult(HistoryFlowsQuery(keys: "tcpsourceport,ipsource.1")) == count)
    }

    @Test func openPartsCountEachSampleOnce() async throws {
        let history = RecordedHistory()
        var number: UInt32 = 0
        func record(datagrams: Int) async throws {
            for _ in 0..<datagrams {
                number += 1
                let packet = ethernet(0x0800, ipv4(6, tcp(Int(number % 3), 2, zeros(440))))
                let samples = (0..<8).map { Framed.packetSample(8 * number + $0, packet, length: 600) }
                history.ingest(
                    Datagram(sequence: number, uptime: number, samples).bytes, at: start + Int64(number) * second)
            }
            #expect(try await history.expectGeneralResult(HistoryFlowsQuery(keys: "tcpsourceport")) == 8 * number)
        }
        for (datagrams, addsParts) in [(5, false), (55, true), (2, false), (55, true)] {
            let before = history.openPartCount
            try await record(datagrams: datagrams)
            #expect((history.openPartCount > before) == addsParts)
        }
        history.store.compact()
        try await record(datagrams: 3)
        #expect(history.openPartCount == 0)
    }

    /// Checksums find nearly all damage first. This is what they miss.
    @Test(arguments: seeds(1)) func aDamagedPartIsAGapOrAResult(seed: UInt64) async throws {
        var random = SeededGenerator(seed: seed)
        let intact = RecordedHistory(&random, datagrams: 120).partBytes[1]
        var gapCount = 0
        for _ in 0..<150 {
            var bytes = intact
            for _ in 0..<3 { bytes[.random(in: bytes.indices, using: &random)] ^= 1 << random.pick(Array(0..<8)) }
            let history = RecordedHistory(bytesMax: 4 << 20)
            for time in [start, start + 200 * second] {
                history.ingest(Datagram(sequence: 1, uptime: 1, []).bytes, at: time)
            }
            let extent = Extent(interval: start..<start + 200 * second, bytes: 1, exemptLevels: 0)
            let summary = FrameSummary(hashes: 0 ... .max, agentCount: 3, bytes: 1, encodedBytes: bytes.count)
            let chunk = EncodedChunk(encoding: .parts, extent: extent, frames: [(summary, bytes)])
            history.store.add(chunk, to: DatagramForm.compact.layer(rank: 0)) { _ in }
            let query = random.query(rules: CountingSchedule())
            let result = try await RecordedHistory.coordinator([history], format: nil).flows(query)
            #expect(result.flows.allSatisfy { $0.total.isFinite })
            if !result.unreadable.isEmpty { gapCount += 1 }
        }
        #expect((20..<150).contains(gapCount))
    }
}
