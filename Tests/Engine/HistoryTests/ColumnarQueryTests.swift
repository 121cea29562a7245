// Every key gives the same results from the columns of parts as from the original datagrams. Nearly all samples here
// have a header and a plausible length, because one that does not makes its datagram take the general path.

import Bytes
import DatagramBuilding
import FlowLanguage
import PacketBuilding
import PacketCounting
import Packets
import SFlow
import SeededRandom
import ShardEngine
import Synchronization
import Testing

@testable import History

/// Headers with one of the eight shapes, or without a shape but of the same length.
private func packet(shape: Int, isOther: Bool, _ random: inout SeededGenerator) -> Octets {
    func any(_ values: Int...) -> Int { values[.random(in: values.indices, using: &random)] }
    let isUDP = shape & 1 != 0
    let isIPv6 = shape & 2 != 0
    let isTagged = shape & 4 != 0
    let port = any(1000, 1001, 2024)
    var number: UInt8 = isUDP ? 17 : 6
    var body: Octets
    if isUDP {
        // Some ports suggest a layer that is missing, and a length of 4 is malformed.
        body = udp(port, any(2, 53, 4789, 4791), length: any(8, 8, 0, 4, 100))
        if isOther { number = UInt8(any(50, 136)) }
    } else if isOther {
        (number, body) = (17, udp(port, 4791, bth(UInt8(any(0, 4)))))
    } else {
        // With options, the headers are as long as those of another shape.
        body = tcp(port, any(80, 443), flags: any(2, 0x10, 0x110), options: zeros(any(0, 0, 4, 20)))
    }
    var network: Octets
    if isIPv6 {
        network = ipv6(number, body, trafficClass: any(0, 0xB9), flowLabel: any(5, 0xF0005))
    } else {
        network = ipv4(
            number, body, tos: UInt8(any(0, 0xB9)), flagsAndOffset: any(0x2000, 0x4000),
            totalLength: any(0, 20 + body.count))
    }
    // The TTL, and the first or last byte of an address.
    network[isIPv6 ? 7 : 8] = UInt8(any(1, 64))
    let changed = isIPv6 ? any(8, 23, 24, 39) : any(12, 15, 16, 19)
    network[changed] ^= 0x10
    let type = isIPv6 ? 0x86DD : 0x0800
    var frame =
        isTagged ? ethernet(0x8100, vlan(any(3, 259), priority: any(0, 5), type, network)) : ethernet(type, network)
    frame[any(0, 5, 6, 11)] ^= 0x10
    return frame
}

/// The same datagrams in a history that is compacted, and in one that is not.
private struct HistoryPair {
    let original = RecordedHistory(), compact = RecordedHistory()
    private var random = SeededGenerator(seed: 4)
    private var number: UInt32 = 0

    init() {
        let all = Array(0..<8)
        // Long columns with and without other packets, short ones likewise, and a frame for the general path in
        // between.
        add(datagrams: 150, shapes: [1])
        add(datagrams: 150, shapes: [5], withOthers: true)
        add(datagrams: 20, shapes: all)
        add(datagrams: 2, shapes: all, lengths: 0...0)
        add(datagrams: 20, shapes: all, withOthers: true)
    }

    private mutating func add(
        datagrams: Int, shapes: [Int], withOthers: Bool = false, lengths: ClosedRange<UInt32> = 255...256
    ) {
        for _ in 0..<datagrams {
            number += 1
            var samples: [Framed] = []
            var last: Octets = []
            for index in 0..<UInt32(8) {
                let sequence: UInt32 = 8 * number + index
                let isOther = random.chance(4)
                let isDiscard = random.chance(16)
                // Every fourth packet repeats the one before it.
                if index % 4 != 3 {
                    last = packet(
                        shape: shapes[Int(number + index) % shapes.count], isOther: withOthers && isOther, &random)
                }
                let length = UInt32.random(in: lengths, using: &random)
                samples.append(
                    .packetSample(
                        sequence, last, length: length, rate: number % 2 == 0 ? 10 : 70_000, isDiscard: isDiscard))
            }
            let bytes = Datagram(agent: IPAddress(v4: 1 + number % 2), sequence: number, uptime: 1000 * number, samples)
                .bytes
            for history in [original, compact] { history.ingest(bytes, at: start + Int64(number) * second) }
        }
        compact.store.compact()
    }

    /// Returns the number of queries that found flows.
    func expectSameResults(_ queries: [HistoryFlowsQuery]) async throws -> Int {
        #expect(original.store.usage.sampleBytes == 0 && compact.store.usage.sampleBytes > 0)
        var count = 0
        for query in queries {
            let expected = try await original.flows(query.readingOriginals)
            let found = try await compact.flows(query)
            let isEqual = found.isIdentical(to: expected)
            let filter = query.definition.filter ?? ""
            #expect(isEqual, "\(query.definition.keys) \(query.definition.value) \(filter)")
            if !expected.flows.isEmpty { count += 1 }
        }
        return count
    }
}

@Suite struct ColumnarQueries {
    @Test func partsHaveAllShapesAndBothPaths() throws {
        let layers = HistoryPair().compact.store.state.withLock { $0.layers[DatagramForm.compact.layers] }
        let frames = layers.flatMap(\.chunks).flatMap(\.encoded.frames)
        let parts = try frames.map { try SamplePart($0.bytes, reader: ColumnReader()) }
        let fastShapes = (0..<8).map { HeaderShape(FastPathShape(number: $0)) }
        #expect(Set(parts.flatMap(\.shapes)).isStrictSuperset(of: fastShapes))
        #expect(Set(parts.flatMap(\.kinds).map(\.sample.isCommon)) == [true, false])
    }

    @Test func everyKey() async throws {
        let count = try await HistoryPair().expectSameResults(FlowKeys.all.map { HistoryFlowsQuery(keys: $0.name) })
        #expect(count > 30)
    }

    @Test func keysThatChooseAmongTerms() async throws {
        let keys = [
            "null:[if:[or:ipprotocol:ip6nexthdr]:17:udpsourceport:[or:tcpsourceport:udpsourceport]]:-",
            "or:[if:ipprotocol:17:[null:vlan:7]:ipttl.9]:[if:[range:tcpdestinationport:0:100]:true:ipsource:tcpflags]",
            "null:[or:[mask:ipsource:24]:ibbtopname:vlan]:3",
            "if:vlan:3:stack:ip6source",
            "if:ipttl:64:frames:ipsource",
        ]
        let count = try await HistoryPair().expectSameResults(keys.map { HistoryFlowsQuery(keys: $0) })
        #expect(count == keys.count)
    }

    @Test func valuesFiltersAndSeries() async throws {
        let values = [
            "frames", "bps", "avg:bytes", "avg:ipttl", "count:ipdestination", "count:bytes", "p90:bytes", "last:ipttl",
        ]
        var queries = values.map { HistoryFlowsQuery(value: $0) }
        for filter in [
            "tcpdestinationport=443", "vlan=259&ipttl=64", "udpsourceport=1000|tcpsourceport=2024", "bytes=256",
        ] {
            var query = HistoryFlowsQuery()
            query.definition.keys = ["macdestination", "null:ip6source:none", "stack"]
            query.definition.filter = filter
            queries.append(query)
        }
        let series = queries.map { (totals: HistoryFlowsQuery) -> HistoryFlowsQuery in
            var query = totals
            // Both ends are inside frames.
            let from: Int64 = start + 130 * second
            let to: Int64 = start + 330 * second
            query.interval = from..<to
            query.step = 50 * second
            query.count = 2
            return query
        }
        let count = try await HistoryPair().expectSameResults(queries + series)
        #expect(count == 2 * queries.count)
    }

    /// This much memory allows a response of 16,384 cells.
    @Test func theLargestFlowRemainsWhenTheCellsFillUp() async throws {
        let history = RecordedHistory(bytesMax: 32 << 20)
        for number in 1...UInt32(600) {
            let isLarge = number <= 20
            let samples = (0..<UInt32(32)).map { (index: UInt32) -> Framed in
                let sequence: UInt32 = 32 * number + index
                let port = isLarge ? 1 : Int(sequence)
                return .packetSample(sequence, ethernet(0x0800, ipv4(6, tcp(port, 2))), length: isLarge ? 1500 : 100)
            }
            history.ingest(
                Datagram(sequence: number, uptime: 1000 * number, samples).bytes, at: start + Int64(number) * second)
            if number == 20 || number == 600 { history.store.compact() }
        }
        for value in ["bytes", "avg:bytes", "p90:bytes"] {
            var query = HistoryFlowsQuery(keys: "tcpsourceport", value: value)
            // All other flows tie for the second place.
            query.count = 2
            let result = try await history.flows(query)
            let largest = try #require(result.flows.first)
            #expect(result.isTruncated, "\(value)")
            #expect(largest.key == "1" && largest.samples == 640, "\(value)")
        }
        var withoutPartitions = HistoryFlowsQuery(keys: "tcpsourceport", mode: .max)
        withoutPartitions.needsOther = false
        let other = try #require(try await history.flows(withoutPartitions).other)
        #expect(other.error == nil, "the rest lacks the discarded flows")
        // All samples are of one port, so every mode has the same totals.
        for (mode, step) in [(.max, nil), (.max, 500 * second), (.avg, nil), (.sum, nil)]
            as [(HistoryFlowsQuery.Mode, Int64?)]
        {
            var query = HistoryFlowsQuery(keys: "tcpsourceport", mode: mode)
            query.count = 2
            query.step = step
            query.isExact = mode == .sum
            let result = try await history.flows(query)
            #expect(!result.isTruncated, "\(mode)")
            #expect(result.flows.map(\.total) == [9_600_000, 1_000], "\(mode)")
            #expect(result.other?.total == 18_559_000, "\(mode)")
        }
    }

    /// Only for jobs is so little data downsampled at all.
    /// The datagrams are padded to 128 MB, which exceeds the budget of the first scan.
    @Test func theResolutionFollowsTheAccuracyOfTheLargestFlows() async throws {
        let history = RecordedHistory()
        let padding = Framed(4_000) { $0.fixed(zeros(8_000)) }
        for number in 1...UInt32(16_000) {
            let port = Int(number % 4 == 0 ? number % 40 : 100 + number % 1_000)
            var packet = ipv4(6, tcp(port, 2))
            packet[14...15] = [UInt8(number >> 8), UInt8(number & 255)]
            let sample = Framed.packetSample(number, ethernet(0x0800, packet), length: 100)
            let datagram = Datagram(sequence: number, uptime: number, [sample, padding])
            history.ingest(datagram.bytes, at: start + Int64(number) * second / 1_000)
            if number % 500 == 0 { history.store.compact() }
        }
        let coordinator = RecordedHistory.coordinator([history], context: QueryContext(.job))
        #expect(try await coordinator.flows(HistoryFlowsQuery(keys: "tcpdestinationport")).oneIn == 4)
        let result = try await coordinator.flows(HistoryFlowsQuery(keys: "tcpsourceport"))
        #expect(result.oneIn == 1 && result.flows.prefix(10).map(\.total) == Array(repeating: 400_000, count: 10))
        // Each source has one sample. Only counting rules could make a finer level show more.
        #expect(try await coordinator.flows(HistoryFlowsQuery(keys: "ipsource", mode: .sum)).oneIn == 4)
        var deduplicated = HistoryFlowsQuery(keys: "ipsource", mode: .dedup)
        deduplicated.schedule = CountingSchedule(always: .countingAll)
        #expect(try await coordinator.flows(deduplicated).oneIn == 1)
    }

    /// Only compact frames are searched for addresses, so the originals are the reference.
    @Test func filtersWithAddresses() async throws {
        let pair = HistoryPair()
        var filters: [String] = []
        for key in ["ipsource", "ipdestination", "ip6source", "ip6destination", "macsource", "macdestination"] {
            let rarest = try #require(try await pair.original.flows(HistoryFlowsQuery(keys: key)).flows.last).key
            filters += ["\(key)=\(rarest)", "\(key)!=\(rarest)", "\(key)=\(rarest)|vlan=3", "\(key)=\(rarest),null"]
            if key.hasPrefix("ip") { filters += ["\(key)=\(rarest)/28", "\(key)=\(rarest)/8"] }
        }
        let queries = (filters + ["ipsource=203.0.113.77"]).map { filter in
            var query = HistoryFlowsQuery(keys: "stack", mode: .ports)
            query.definition.filter = filter
            return query
        }
        #expect(try await pair.expectSameResults(queries) == filters.count)
    }

    @Test func queriesShareAScan() async throws {
        let history = HistoryPair().compact
        let coordinator = RecordedHistory.coordinator([history])
        let queries = [
            HistoryFlowsQuery(keys: "ipsource"), HistoryFlowsQuery(keys: "vlan", mode: .max),
            HistoryFlowsQuery(keys: "stack"),
        ]
        var expected: [[String: Double]] = []
        for query in queries { expected.append(try await history.flows(query).totals) }
        for (var query, totals) in zip(coordinator.sharingScan(queries), expected) {
            // A scan of its own would find nothing.
            if query.handle?.sharedScans.isEmpty == true { query.definition.filter = "vlan=4000" }
            #expect(try await coordinator.flows(query).totals == totals && !totals.isEmpty)
        }
    }

    @Test func bothDirectionsRequireTheAddressesOfOneHost() {
        let hosts = [1, 2].map { host in (1...9).map { "10.0.\($0).\(host)" }.joined(separator: ",") }
        let directions = [hosts, hosts.reversed()].map { "(ipsource=\($0[0])&ipdestination=\($0[1]))" }
        #expect(RequiredAddresses(filter: directions.joined(separator: "|"))?.fragments.count == 9)
    }

    @Test func anAddressIsFoundAtEveryOffset() throws {
        let addresses = try #require(RequiredAddresses(filter: "vlan=3&or:ipsource.1:arpipsender=10.1.2.3"))
        for length in 10...40 {
            for offset in 0...length - 3 {
                for last in [3, 4] as [UInt8] {
                    let bytes: [UInt8] = zeros(offset) + [1, 2, last] + zeros(length - offset - 3)
                    let isFound = addresses.mayOccur(in: bytes.span.bytes)
                    #expect(isFound == (last == 3))
                }
            }
        }
    }
}
