// The searches for the largest flows and for their data sources, compared with reading every data source.

import Bytes
import DatagramBuilding
import FlowLanguage
import SeededRandom
import SFlow
import ShardEngine
import Testing

@testable import Queries
@testable import QueryScope

@Suite struct FlowSearchTests {
    /// Keys of one, two and three words, the last with a common prefix of sixteen bytes or more.
    private static let keys = [
        "ipsource", "ipdestination,ipdestination,ipsource", "ipdestination,ipdestination,ipdestination,ipsource",
    ]

    /// More chunks than are searched together, with equal weights and expired flows.
    @Test(arguments: [(5, "bytes"), (7, "bytes"), (7, "max:bytes")], keys)
    func findWhatDataSourcesShow(shape: (n: Int, value: String), keys: String) throws {
        var random = SeededGenerator(seed: UInt64(shape.n))
        var now = Fabric.now
        let definition = FlowDefinition(keys: [keys], value: shape.value, n: shape.n, t: 1)
        let shard = Shard()
        let agent = IPAddress(v4: 1)
        let query = ActiveFlowsQuery(agents: .all, flow: "f")
        shard.setFlows([
            ActiveFlow(name: "f", compiled: try CompiledFlow(definition, environment: FlowEnvironment(seed: 42)))
        ])
        for round in 0..<12 as Range<UInt32> {
            let samples = (0..<150 as Range<UInt32>).map { number in
                let port = DataSource(
                    classNumber: 0, index: .random(in: 1...(random.chance(2) ? 3 : 45), using: &random))
                return Framed.packet(
                    round * 150 + number, port, rate: 1, from: .random(in: 1...40, using: &random), to: 2,
                    frameBytes: 100 * .random(in: 1...2, using: &random))
            }
            now += random.chance(3) ? 6_000_000_000 : 100_000_000
            let datagram = Datagram(agent: agent, sequence: round + 1, uptime: round, samples)
            shard.ingest(datagram.bytes.span.bytes, udpSource: agent, arrival: now)
            let view = try #require([shard].views(of: .all, at: Instant(nanoseconds: now)).first)
            let shown = view.flowSources(0).flatMap { view.flows(0, source: $0) }
            let maxima = Dictionary(shown.map { ($0.key, $0.value) }, uniquingKeysWith: max)

            let wanted = Array(maxima.keys.sorted { $0.lexicographicallyPrecedes($1) }.prefix(25))
            let counts = wanted.map { key in shown.count { $0.key == key } }
            #expect([shard].countSources(of: wanted, for: query, at: view.instant) == counts, "round \(round)")

            let reader = try #require(FlowTableReader(view, flow: 0))
            var passed = Slab<FilteredFlow>()
            var store = FlowKeyStore()
            var finds: [String] = []
            reader.copyShown(passing: FlowKeyFilter(wanted, of: shard.flows[0]), to: &passed, keys: &store)
            for next in passed.indices {
                if let key = wanted.firstIndex(of: store.bytes(of: passed[next].key)) {
                    finds.append("\(key) at \(passed[next].source)")
                }
            }
            let expected = view.flowSources(0).flatMap { source in
                view.flows(0, source: source).compactMap { wanted.firstIndex(of: $0.key) }.map { "\($0) at \(source)" }
            }
            #expect(finds.sorted() == expected.sorted(), "round \(round)")

            for limit in [3, 100] {
                var largest = LargestFlows(flow: 0, limit: limit, least: 0, pattern: nil)
                largest.add(view) { _ in true }
                let found = Dictionary(
                    uniqueKeysWithValues: largest.take(at: view.instant).map { ($0.reading.key, $0.reading.value) })
                let least = try #require(maxima.values.sorted(by: >).prefix(limit).last)
                let isAll = largest.isAll
                #expect(found == maxima.filter { $0.value >= least }, "round \(round)")
                #expect(isAll == (found.count == maxima.count), "round \(round)")
            }
        }
    }

    /// Every length around the word boundaries, and keys that differ only in trailing zeros.
    @Test func copiedKeysKeepTheirBytesAndOrder() {
        let all = (0...34).flatMap { count in
            [[UInt8](repeating: 0, count: count), (0..<count).map { UInt8(255 - $0) }]
        }.dropFirst()
        var store = FlowKeyStore()
        var index = FlowKeyIndex()
        let keys = all.map { store.add($0) }
        for (bytes, key) in zip(all, keys) {
            let copy = store.bytes(of: key)
            let hash = FlowKeyHasher.shared.hash(key, of: store)
            let known = index.number(of: key, in: store)
            #expect(copy == bytes && hash == FlowKeyHasher.shared.hash(bytes) && known == nil)
            let precedes = keys.map { store.order(key, $0, of: store) < 0 }
            #expect(precedes == all.map { bytes.lexicographicallyPrecedes($0) })
            _ = index.insert(key, of: store)
        }
        let numbers = keys.map { index.number(of: $0, in: store) }
        #expect(numbers == Array(keys.indices))
    }

    /// Keys that all start at the same of 4096 slots if the seed is known.
    private static let chosen = Array(
        (0..<200_000 as Range<UInt32>).lazy
            .map { number in
                [0x50, 10, 0, 0, 1, 0x50, 10] + [16, 8, 0].map { UInt8(truncatingIfNeeded: number >> $0) }
            }
            .filter { FlowKeyHasher(seed: 0).hash($0) % 4_096 == 7 }.prefix(32))

    /// An attacker who does not know the seed can only choose ordinary keys.
    @Test(arguments: 1..<9 as Range<UInt64>) func keysChosenToCollide(seed: UInt64) throws {
        try #require(FlowSearchTests.chosen.count == 32)
        let hasher = FlowKeyHasher(seed: seed &* 0x9E37_79B9_7F4A_7C15)
        #expect(Set(FlowSearchTests.chosen.map { hasher.hash($0) % 4_096 }).count > 28, "seed \(seed)")
    }
}
