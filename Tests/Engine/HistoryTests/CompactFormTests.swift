// The compact form gives the same results as the original datagrams, and has no payload.

import Bytes
import Capture
import DatagramBuilding
import FlowLanguage
import PacketBuilding
import SFlow
import SeededRandom
import ShardEngine
import Testing

@testable import History

private let secret = Octets("password".utf8)

/// A packet of one of a few flows, with a random length.
private func packet(_ random: inout SeededGenerator) -> Octets {
    let payload = secret + random.bytes(.random(in: 0...3, using: &random))
    let inner = ipv4(6, tcp(443, 51000, options: secret, payload))
    let write = Octets([Octets(bth(10)[..<8]), random.bytes(4), secret, be32(1), be32(4096), payload].joined())
    let overIP: [(UInt8, Octets)] = [
        (6, tcp(1, 2, payload)), (6, tcp(1, 2)), (17, udp(1, 2, payload)), (17, udp(1, 53, dns(["password"]))),
        (1, icmp(3, 3, zeros(4) + inner)),
        (17, udp(1, 4789, vxlan(7, ethernet(0x0800, inner)))),
        (17, udp(1, 6081, geneve(7, 0x0800, options: secret, inner))),
        (17, udp(1, 2152, gtp(flags: 0x30, inner))),
        (47, gre(0xB000, 0x0800, fields: be32(1) + be32(2) + be32(3), inner)),
        (17, udp(1, 4791, write)),
        (17, uetWrite(sequence: .random(in: 0...3, using: &random), memoryKey: secret, payload)),
        (
            17,
            uet(type: .random(in: 0...15, using: &random), next: .random(in: 0...7, using: &random), random.bytes(80))
        ),
        (17, udp(1, 2, payload, length: 18)), (17, udp(1, 4791, bth(17, be32(0x6000_0009)))),
        (17, udp(1, 4791, bth(17, be32(9)))),
        (50, be32(5) + be32(6) + payload), (132, be32(0x0001_0002) + zeros(12) + payload),
        (51, authentication(next: 6, tcp(1, 2, payload))),
    ]
    let (number, body) = overIP[.random(in: overIP.indices, using: &random)]
    switch Int.random(in: 0..<12, using: &random) {
    case 0: return ethernet(0x86DD, ipv6(number, body, flowLabel: 5))
    case 1: return ethernet(0x86DD, ipv6(44, fragment(next: number, offset: 0, more: true, body)))
    case 2: return ethernet(0x8100, vlan(3, 0x0800, ipv4(number, body, totalLength: 0)))
    case 3: return ethernet(0x8847, label(16, bottom: true, ipv4(number, body)))
    case 4: return ethernet(random.chance(2) ? 0x0806 : 0x88B5, arp(1) + payload)
    case 5: return ethernet(0x86DD, ipv6(43, segmentRouting(next: number, left: 1, path: [1, 2], body)))
    default: return ethernet(0x0800, ipv4(number, body))
    }
}

private func sample(_ number: UInt32, _ random: inout SeededGenerator) -> Framed {
    func any(_ values: UInt32...) -> UInt32 { values[.random(in: values.indices, using: &random)] }
    let whole = packet(&random)
    let captured = Array(whole.prefix(random.chance(8) ? .random(in: 0...70, using: &random) : 256))
    let length = random.chance(10) ? any(0, 20, 70_000) : UInt32(whole.count + 4)
    var records: [Framed] = []
    if random.chance(2) { records.append(Framed(1001) { for word in [any(1, 2), 0, 3, 0] { $0.u32(word) } }) }
    if random.chance(20) {
        records.append(Framed(3) { for word in [any(60, 90), 6, 1, 2, 3, 4, 2, 0] { $0.u32(word) } })
    }
    let header = Framed(1) { record in
        for word in [1, length, any(4, 8), UInt32(captured.count)] { record.u32(word) }
        record.fixed(captured)
    }
    if !random.chance(20) { records.insert(header, at: random.chance(2) ? 0 : records.count) }
    let isDiscard = random.chance(10)
    let input = any(0, 1, 2, 0x3FFF_FFFF)
    let output = any(0, 1, 2, 0x4000_0101, 0x8000_0002, 0xC000_0001)
    let fields =
        isDiscard
        ? [0, any(1, 2), 0, input, 0, any(1, 256)]
        : [any(1, 2, 0x0200_0001), any(0, 10, 20), 10 * number, any(0, 5), input, output]
    let framed = Framed(isDiscard ? 5 : 1) { sample in
        for word in [number] + fields + [UInt32(records.count)] { sample.u32(word) }
        for record in records { sample.framed(record.tag, record.body) }
    }
    guard random.chance(20) else { return framed }
    return Framed(enterprise: 1991, 1) { wrapper in
        wrapper.u64(0)
        wrapper.framed(framed.tag, framed.body)
    }
}

extension RecordedHistory {
    fileprivate init(seed: UInt64) {
        self.init()
        ingestUntidySamples(seed: seed)
    }

    fileprivate func ingestUntidySamples(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        for number in 1...UInt32(120) {
            let agent = random.chance(2) ? IPAddress(v4: 1) : IPAddress(v6High: 1, low: 2)
            let samples = (0..<UInt32(6)).map { sample(6 * number + $0, &random) }
            ingest(
                Datagram(agent: agent, sequence: number, uptime: number, samples).bytes,
                at: start + Int64(number) * 1_234_567_891)
        }
    }

    fileprivate func expectSameResultsAfterCompaction(keys: [String]) async throws {
        var queries = keys.map { HistoryFlowsQuery(keys: $0) }
        queries += ["reason", "inputifindex", "ipsource"].map {
            HistoryFlowsQuery(keys: $0, value: "frames", dropped: true, mode: .ports)
        }
        queries += ["bps", "requests", "last:bytes", "avg:ipbytes", "count:bytes", "p90:bytes", "p50:vlansource"].map {
            HistoryFlowsQuery(value: $0)
        }
        queries += HistoryFlowsQuery.Mode.allCases.map { mode in
            var query = HistoryFlowsQuery(keys: "stack", mode: mode)
            query.step = 50 * second
            // A filter widens the range of this mode, and the query of the originals has one.
            if mode == .dedup { query.definition.filter = "stack=null|stack!=null" }
            return query
        }
        var expected: [HistoryFlows] = []
        for query in queries { expected.append(try await flows(query.readingOriginals)) }
        #expect(store.usage.sampleBytes == 0 && expected.count { !$0.flows.isEmpty } > 15)
        store.compact()
        #expect(store.usage.sampleBytes > 0)
        for (query, expected) in zip(queries, expected) {
            let isEqual = try await flows(query).isIdentical(to: expected)
            #expect(isEqual, "\(query.definition.keys) \(query.definition.value) \(query.mode)")
        }
    }

    /// The ifIndex, the times and the bits of some metrics, for each poll and rollup.
    fileprivate func portPoints(of metrics: Set<Int>) -> [[Int64]] {
        var found: [[Int64]] = []
        let parts = Layer.ports.map { HistorySnapshot.Part(layer: $0, interval: 0..<historyTimeMax) }
        let unreadable = HistorySnapshot(store).readPorts(parts, metrics: metrics, agents: nil, hashRange: nil) {
            false
        } _: { columns, _ in
            let points = columns.groups.flatMap { group in
                group.rows.map { columns.point($0, during: columns.interval($0, of: group)) }
            }
            for point in points {
                let bits = metrics.flatMap { [point.means[$0], point.maxima[$0]] }.map { Int64($0.bitPattern) }
                found.append([Int64(point.ifIndex), point.interval.lowerBound, point.interval.upperBound] + bits)
            }
        }
        #expect(unreadable.isEmpty)
        return found
    }

    /// The payloads of some layers' entries.
    fileprivate func payloads(of layers: Range<Int>) -> [[UInt8]] {
        var found: [[UInt8]] = []
        let parts = layers.map { HistorySnapshot.Part(layer: $0, interval: 0..<historyTimeMax) }
        let unreadable = HistorySnapshot(store).read(parts, agents: nil, isCancelled: { false }) { _, payload, _ in
            found.append(payload.withUnsafeBytes { Array($0) })
        }
        #expect(unreadable.isEmpty)
        return found
    }
}

@Suite struct CompactForm {
    @Test(arguments: seeds(2)) func everyKeyOfASummary(seed: UInt64) async throws {
        let summarized = try SummarizedHistory()
        summarized.history.ingestUntidySamples(seed: seed)
        summarized.summarize(at: midnight + hour)
        let interval = midnight - day..<midnight
        let keys =
            FlowKeys.all.map(\.name) + [
                "ipsource.1", "macsource.1", serviceExpression(), serviceExpression(suffix: ".inner"),
                "ipsource.inner", "ip6source.inner", "ipsource.tunnel",
                "ip6ttl.tunnel", "udpsourceport.tunnel", "ipprotocol.inner",
            ]
        var queries = keys.map { HistoryFlowsQuery([$0], in: interval) }
        queries += ["frames", "bps"].map { HistoryFlowsQuery(["agent"], value: $0, in: interval) }
        queries += ["tcpsourceport=443", "udpdestinationport!=53,2", "tcpdestinationport=51000"].map {
            HistoryFlowsQuery([], filter: $0, in: interval)
        }
        var count = 0
        for var query in queries {
            guard SummaryInputs(try CompiledFlow(query.definition, environment: FlowEnvironment(seed: 0))) != nil else {
                continue
            }
            let expected = try await summarized.coordinator.flows(query)
            query.preferredSource = .summaries
            let found = try await summarized.coordinator.flows(query)
            #expect(found.sources.resolution == day && !expected.sources.hasSummaries)
            #expect(found.totals.mapValues { $0.rounded() } == expected.totals, "\(query.definition)")
            count += 1
        }
        #expect(count > 25)
    }

    @Test func everyKeyOfUntidySamples() async throws {
        let inner = ["ipsource.1", "ipbytes.1", "macsource.1"]
        try await RecordedHistory(seed: 1).expectSameResultsAfterCompaction(keys: FlowKeys.all.map(\.name) + inner)
    }

    @Test(arguments: Shared.simulated(and: ["ecmp", "hsflowd", "../rdma/verbs", "../rdma/uet", "../field/pseudowire"]))
    func everyKeyOfACapture(name: String) async throws {
        let history = RecordedHistory()
        var reader = try DatagramReader(path: Shared.capture("\(name).pcap"))
        var count: Int64 = 0
        while count < 100, let datagram = try reader.next() {
            count += 1
            reader.withPayload(of: datagram) {
                history.ingest($0.withUnsafeBytes { Array($0) }, at: start + count * second)
            }
        }
        try await history.expectSameResultsAfterCompaction(keys: Array(history.shard.arrivalsOfKeys.keys))
    }

    @Test func restoredDatagramsHaveNoPayload() {
        let history = RecordedHistory(seed: 2)
        history.store.compact()
        let restored = history.payloads(of: DatagramForm.compact.layers)
        #expect(restored.count == 120 && !restored.contains { $0.contains(secret.prefix(4)) })
        #expect(history.payloads(of: DatagramForm.original.layers).count { $0.contains(secret) } > 100)
    }

    @Test func restoredDatagramsHaveTheirUptime() throws {
        let history = RecordedHistory(seed: 2)
        history.store.compact()
        let uptimes = try [DatagramForm.compact, .original].map { form in
            try history.payloads(of: form.layers).map { payload in
                let bytes = payload.span.bytes
                let datagram = bytes.extracting(RecordedDatagram.datagram(in: bytes))
                return try DatagramHeader(datagram, udpSource: IPAddress(v4: 1)).uptimeMilliseconds
            }.sorted()
        }
        #expect(uptimes[0].count == 120 && uptimes[0] == uptimes[1])
    }

    @Test func portCountersAreLossless() {
        let history = RecordedHistory()
        let maintenance = HistoryMaintenance(history.store)
        var random = SeededGenerator(seed: 3)
        var octets: UInt64 = 0
        for number in 1...UInt32(560) {
            octets += .random(in: 0...1 << 30, using: &random)
            let port = 1 + number % 7
            let record = Framed.interface(port, speed: UInt64(port % 3) << 33, inOctets: octets, outOctets: octets / 3)
            let sample = Framed.counters(number, DataSource(classNumber: 0, index: port), [record])
            history.ingest(
                Datagram(sequence: number, uptime: 1000 * number, [sample]).bytes, at: start + Int64(number) * second)
        }
        maintenance.run()
        let all = Set(0..<PortPoint.metricCount)
        let single = all.map { history.portPoints(of: [$0]) }
        let expected = history.portPoints(of: all)
        #expect(history.store.usage.portBytes == 0 && expected.count > 560)
        history.store.compact()
        #expect(history.portPoints(of: all) == expected)
        #expect(all.map { history.portPoints(of: [$0]) } == single)
    }
}
