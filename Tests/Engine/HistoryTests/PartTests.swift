// Random queries give the same results from parts as from the original datagrams, which take the general path.

import AgentRecords
import Bytes
import DatagramBuilding
import FlowLanguage
import Labels
import PacketBuilding
import SeededRandom
import SFlow
import Synchronization
import Testing
import Vectors

@testable import History
@testable import PacketCounting

extension RecordedHistory {
    /// The last datagrams are not compacted.
    fileprivate init(_ random: inout SeededGenerator, datagrams: UInt32 = 200, weights: [UInt8] = [1, 1, 4]) {
        self.init()
        record(&random, datagrams: datagrams, weights: weights) { if $0 == 120 || $0 == 190 { store.compact() } }
    }

    /// - Returns: the number of matching samples.
    @discardableResult
    fileprivate func expectGeneralResult(_ query: HistoryFlowsQuery) async throws -> Int {
        let coordinator = RecordedHistory.coordinator([self])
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

    /// The second traits must not get the cached columns of the first.
    @Test(arguments: EndKey.Level.allCases) func endKeys(at level: EndKey.Level) async throws {
        var random = SeededGenerator(seed: 1)
        let history = RecordedHistory(&random)
        for endpoints in [["10.1.0.1", "10.2.0.2", "2001:DB8::A01:1"], ["10.1.0.2", "10.2.7.1", "10.2.0.1"]] {
            let traits = TrafficTraits(switchEndpoints: endpoints.compactMap { IPAddress($0) })
            for field in [EndKey.Field.source, .destinationAddress, .sourcePort, .transport, .service] {
                var query = HistoryFlowsQuery(value: "bytes", mode: .sum)
                query.definition.keys = [EndKey(field, at: level).name]
                query.definition.filter = field == .service ? "\(EndKey(.source, at: level).name)!=10.1.7.1" : nil
                query.definition.traits = traits
                #expect(try await history.expectGeneralResult(query) > 0, "\(field)")
            }
        }
    }

    @Test func comparisonsShareTheirEndKey() async throws {
        var random = SeededGenerator(seed: 2)
        let history = RecordedHistory(&random)
        let filters = [
            "hostservice=-|hostservice=443|ipttl=64&hostservice!=4789", "guestservice=null&hosttransport~1.*",
            "range:hostservice:0:1023=true|null:guestservice:none!=none",
            "sourceworkload=-&mask:hostsource:16=10.1.0.0/16",
            "or:ipsource.1:tunnelsource=10.1.0.1|or:ipttl.1:guestsourceaddress!=null|guestsourceaddress=10.2.0.2",
        ]
        for filter in filters {
            var query = HistoryFlowsQuery(value: "bytes", mode: .sum)
            query.definition.keys = ["hostservice"]
            query.definition.filter = filter
            query.definition.traits = TrafficTraits(switchEndpoints: [IPAddress(v4: 0x0A01_0001)])
            #expect(try await history.expectGeneralResult(query) > 0, "\(filter)")
        }
    }

    @Test func traitsApplyToTheSamplesOfTheirTime() async throws {
        var random = SeededGenerator(seed: 1)
        let history = RecordedHistory(&random)
        let change: Int64 = start + 160 * second
        let endpoints: [IPAddress] = ["10.1.0.1", "10.1.0.2", "10.2.0.2"].compactMap { IPAddress($0) }
        var timeline = Dated(false)
        timeline.set(true, from: change)
        var dated = TrafficTraits()
        for address in endpoints { dated.switchEndpoints[address] = timeline }

        var query = HistoryFlowsQuery(value: "bytes", mode: .sum)
        query.definition.keys = ["tunnelsource"]
        query.definition.filter = "tunnelservice!=null"
        query.definition.traits = dated
        let sampleCount: Int = try await history.expectGeneralResult(query)
        query.definition.traits = TrafficTraits(switchEndpoints: endpoints)
        #expect(try await history.expectGeneralResult(query) > sampleCount)
        query.interval = change..<query.interval.upperBound
        #expect(try await history.expectGeneralResult(query) == sampleCount && sampleCount > 0)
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
            let result = try await RecordedHistory.coordinator([history], encodesMessages: false).flows(query)
            #expect(result.flows.allSatisfy { $0.total.isFinite })
            if !result.unreadable.isEmpty { gapCount += 1 }
        }
        #expect((20..<150).contains(gapCount))
    }
}
