// The memory limit of a scan changes no result that it does not report as truncated.

import Bytes
import DatagramBuilding
import FlowLanguage
import PacketBuilding
import QueryScope
import SeededRandom
import Testing
import Vectors

@testable import History

@Suite struct CellTableTests {
    private struct Sample {
        let key: Int, agent: Int, port: Int, length: Int, weight: Int
    }

    private static let shardCount = 4
    private static let keyCount = 10

    /// Many cells have equal totals.
    private func samples(_ count: Int, agents: Int, seed: UInt64) -> [Sample] {
        var random = SeededGenerator(seed: seed)
        func upTo(_ limit: Int) -> Int { Int.random(in: 1...limit, using: &random) }
        return (0..<count).map { _ in
            Sample(key: upTo(Self.keyCount), agent: upTo(agents), port: upTo(2), length: 100 * upTo(2), weight: upTo(2))
        }
    }

    /// The last samples are not compacted.
    private func history(of samples: [Sample]) -> RecordedHistory {
        let history = RecordedHistory()
        for (number, one) in zip(UInt32(1)..., samples) {
            let packet = ethernet(0x0800, ipv4(6, tcp(one.key, 2)))
            let sample = Framed.packetSample(number, packet, length: UInt32(one.length), port: UInt32(one.port))
            let datagram = Datagram(agent: IPAddress(v4: UInt32(one.agent)), sequence: number, uptime: number, [sample])
            history.ingest(datagram.bytes, at: start + Int64(number), weight: UInt8(one.weight))
            if number % 70 == 0 { history.store.compact() }
        }
        return history
    }

    private func cells(
        of history: RecordedHistory, key: String = "tcpsourceport", filter: String? = nil, countMax: Int,
        keeping kept: FlowScan.KeptCell?,
        shared: [Int] = []
    ) throws -> FlowCells {
        let definition = FlowDefinition(keys: [key], value: "bytes", filter: filter)
        var scan = FlowScan(definition: definition, grouping: .source, isEdge: false, isCore: false, source: nil)
        scan.keptCell = kept
        return try cells(of: history, scan, countMax: countMax, shared: shared)
    }

    private func cells(of history: RecordedHistory, _ scan: FlowScan, countMax: Int, shared: [Int] = []) throws
        -> FlowCells
    {
        let times = Intervals(start..<start + second)
        var selection = Selection(agents: .all, times: Array(repeating: times, count: Self.shardCount))
        selection.sharedShards = shared
        let compiled = try scan.compiled(in: FlowEnvironment(seed: 1))
        let counter = FlowCounter(scan, compiled, selection, countMax: countMax, series: nil)
        _ = [CountedFlow(scan: scan, compiled: compiled, counter: counter)].count(selection, history.context)
        #expect(!counter.cells.isFull)
        return ChosenCells(of: counter.cells, .all).cells
    }

    /// Each is a key, an agent, a port and a total.
    private func flows(_ cells: FlowCells, _ kept: FlowScan.KeptCell) -> Set<[Int]> {
        let rows = FlowRanking(cells, mode: kept == .largest ? .max : .min, count: Self.keyCount).top
        return Set(
            rows.map { row -> [Int] in
                let origin = cells.index.origin(row.cell)
                let key = cells.index.key(row.cell).suffix(1).map(Int.init)
                return key + [Int(origin.agent.low), Int(origin.source), Int(row.value)]
            })
    }

    private func reference(_ samples: [Sample], _ kept: FlowScan.KeptCell) -> Set<[Int]> {
        var sums: [[Int]: Int] = [:]
        for one in samples { sums[[one.key, one.agent, one.port], default: 0] += 10 * one.length * one.weight }
        func rank(_ flow: [Int]) -> [Int] { [kept == .largest ? -flow[3] : flow[3]] + flow }
        let byKey = Dictionary(grouping: sums.map { $0 + [$1] }) { $0[0] }
        return Set(byKey.values.compactMap { $0.min { rank($0).lexicographicallyPrecedes(rank($1)) } })
    }

    /// The samples have about 480 cells, and the limits leave room for about 150, 300 and 6,000.
    @Test(arguments: seeds(4)) func passesChangeNoResult(seed: UInt64) throws {
        let samples = samples(750, agents: 40, seed: seed)
        let history = history(of: samples)
        for countMax in [24, 45, 750] {
            for kept in [FlowScan.KeptCell.largest, .smallest] {
                let cells = try cells(of: history, countMax: countMax, keeping: kept)
                #expect(flows(cells, kept) == reference(samples, kept))
                #expect(cells.samples == samples.count && cells.index.count == Self.keyCount && !cells.isTruncated)
            }
        }
    }

    @Test(arguments: seeds(4), [FlowScan.KeptCell.largest, .smallest])
    func aShardThatHasMovedKeepsAllCells(seed: UInt64, kept: FlowScan.KeptCell) throws {
        func shard(_ agent: Int) -> Int { Selection.shard(of: IPAddress(v4: UInt32(agent)), count: Self.shardCount) }
        let samples = samples(400, agents: 6, seed: seed)
        let byNode = Dictionary(grouping: samples.indices) { $0 >= 200 && shard(samples[$0].agent) == shard(1) }
        var merged = FlowCells(.rate)
        for indices in byNode.values {
            let history = history(of: indices.map { samples[$0] })
            merged.merge(try cells(of: history, countMax: 1_000, keeping: kept, shared: [shard(1)]))
        }
        #expect(flows(merged, kept) == reference(samples, kept))
    }

    /// Texts also fill the dictionary of codes, which is then renumbered.
    @Test(arguments: ["tcpsourceport", "concat:\(String(repeating: "x", count: 50)):tcpsourceport:stack"])
    func theLargestFlowOutlastsAFlood(key: String) throws {
        let samples = (0..<900).map {
            Sample(key: $0 % 10 == 0 ? 1 : 2 + $0, agent: 1, port: 1, length: 100, weight: 1)
        }
        let cells = try cells(of: history(of: samples), key: key, countMax: 24, keeping: nil)
        #expect(cells.isTruncated && cells.value(atRank: 1) == 90_000 && cells.value(atRank: 2) == 1_000)
    }

    /// Port 80 without a VLAN and VLAN 80 without a port have the same packed key.
    @Test func incompleteKeysDoNotCollideWhenTheDictionaryIsRenumbered() throws {
        let history = RecordedHistory()
        let incomplete = [
            ethernet(0x0800, ipv4(6, tcp(80, 2))), ethernet(0x8100, vlan(80, 0x0800, ipv4(17, udp(1, 2)))),
        ]
        for number in 1...UInt32(400) {
            var packet = ipv4(6, tcp(1, 2))
            packet[12...13] = [UInt8(number >> 8), UInt8(number & 255)]
            let frames = incomplete + repeatElement(ethernet(0x8100, vlan(7, 0x0800, packet)), count: 3)
            let samples = zip((5 * number)..., frames).map { Framed.packetSample($0, $1, length: 100 + number) }
            history.ingest(Datagram(sequence: number, uptime: number, samples).bytes, at: start + Int64(number))
        }
        history.store.compact()
        let text = "concat:\(String(repeating: "x", count: 50)):ipsource:ipdestination"
        let definition = FlowDefinition(keys: [text, "tcpsourceport", "vlan"], value: "avg:bytes")
        let scan = FlowScan(definition: definition, grouping: .none, isEdge: false, isCore: false, source: nil)
        for countMax in [50, 100, 200, 400] {
            #expect(try cells(of: history, scan, countMax: countMax).value(atRank: 1) == 500)
        }
    }

    /// The keys of these cells would take 2 GB if they were packed.
    @Test func compactionSharesTheTextsOfCells() {
        let table = CellTable(.rate, keyCount: 2, hasOrigins: false)
        let texts = (0..<200).map { [UInt8](repeating: UInt8($0), count: 100_000) }
        let used = texts.map { table.codes.code(of: $0.span.bytes) }.suffix(100)
        let columns = [
            used.flatMap { repeatElement($0, count: 100) }, Vector(repeatElement(used, count: 100).joined()),
        ]
        _ = table.cells(KeyColumns(columns: columns, rowCount: 10_000), nil, inserts: true)
        table.compactDictionaries()
        #expect(table.count == 10_000 && (20_000_000..<20_100_000).contains(table.dictionaryBytes))
        let recoded = texts.suffix(100).map { table.codes.code(of: $0.span.bytes) }
        #expect(Vector(table.keyColumns[1].prefix(100)) == recoded && table.dictionaryBytes < 20_100_000)
    }

    @Test func anAddressRetainsOneCodeWhenPrefixesBecomeFree() {
        let codes = ValueCodes()
        let addresses = (0...UInt32(ValueCodes.prefixCountMax)).map { [0x50, UInt8($0 >> 8), UInt8($0 & 255), 1, 2] }
        let all = addresses.map { codes.code(of: $0.span.bytes) }
        let retained = codes.retain([Vector(all.suffix(2))])[0]
        #expect(retained == addresses.suffix(2).map { codes.code(of: $0.span.bytes) })
        #expect(codes.byteCount < 2_000)
    }

    @Test func aFilterThatMatchesNothingStaysWithinTheLimit() throws {
        let history = RecordedHistory()
        for number in 1...UInt32(1_000) {
            var packet = ipv4(6, tcp(1, 2))
            packet[12...13] = [UInt8(number >> 8), UInt8(number & 255)]
            let samples = [Framed.packetSample(number, ethernet(0x0800, packet), length: 100)]
            history.ingest(Datagram(sequence: number, uptime: number, samples).bytes, at: start + Int64(number))
        }
        history.store.compact()
        let cells = try cells(of: history, filter: "ipsource=203.0.0.0/8", countMax: 8, keeping: nil)
        #expect(cells.samples == 0 && !cells.isTruncated)
    }

    @Test func addressesBeyondTheLimitOfPrefixesHaveCodes() {
        let codes = ValueCodes()
        for prefix in 0...UInt32(ValueCodes.prefixCountMax) + 1 {
            let packed: [UInt8] = [0x50, UInt8(prefix >> 8), UInt8(prefix & 255), 255, 255]
            let code = codes.code(of: packed.span.bytes)
            guard prefix + 2 >= ValueCodes.prefixCountMax else { continue }
            var unpacked = Buffer()
            codes.append(code, to: &unpacked)
            let bytes = unpacked.array
            #expect(bytes == packed)
            let dictionary = AddressPrefixes(words: [prefix << 16, 0, 0, 4])
            #expect(
                codes.codes(ofAddresses: dictionary, numbers: [0, 0], suffixes: [0xFFFF, 0xFFFF]) == [code, code])
        }
    }
}
