// The searches for the largest flows and for their data sources, compared with reading every data source.

import Bytes
import DatagramBuilding
import FlowLanguage
import SeededRandom
import SFlow
import Testing

@testable import ShardEngine

@Suite struct FlowSearchTests {
    /// More chunks than are searched together, with equal weights and expired flows.
    @Test(arguments: [5, 7], ["ipsource", "ipsource,ipdestination,ipsource,ipdestination"])
    func findWhatDataSourcesShow(n: Int, keys: String) throws {
        var random = SeededGenerator(seed: UInt64(n))
        let sender = Sender(), flow = try ActiveFlow.named("f", FlowDefinition(keys: [keys], value: "bytes", n: n, t: 1))
        sender.shard.setFlows([flow])
        for round in 0..<12 as Range<UInt32> {
            let samples = (0..<150 as Range<UInt32>).map { number in
                Framed.packet(
                    round * 150 + number, at: .port(.random(in: 1...(random.chance(2) ? 3 : 45), using: &random)),
                    from: .random(in: 1...40, using: &random), bytes: 100 * .random(in: 1...2, using: &random))
            }
            sender.wait(random.chance(3) ? 6 : 0.1)
            sender.sendRaw(Datagram(agent: sender.agent, sequence: round + 1, uptime: round, samples))
            let view = try #require(sender.view())
            let shown = view.flowSources(0).flatMap { source in view.flows(0, source: source).map { (source: source, flow: $0) } }
            let maxima = Dictionary(shown.map { ($0.flow.key, $0.flow.value) }, uniquingKeysWith: max)

            let wanted = Array(maxima.keys.sorted { $0.lexicographicallyPrecedes($1) }.prefix(25))
            var search = FlowSearch(wanted, of: flow)
            search.collect(from: view, flow: 0)
            let expected = shown.compactMap { one in wanted.firstIndex(of: one.flow.key).map { "\($0) at \(one.source)" } }
            #expect(search.finds.map { "\($0.key) at \($0.source)" }.sorted() == expected.sorted(), "round \(round)")

            for limit in [3, 100] {
                var largest = LargestFlows(limit: limit, least: 0, isWanted: nil)
                largest.add(view, flow: 0) { _ in true }
                let found = Dictionary(uniqueKeysWithValues: largest.take(at: view.instant).map { ($0.reading.key, $0.reading.value) })
                let least = try #require(maxima.values.sorted(by: >).prefix(limit).last), isAll = largest.isAll
                #expect(found == maxima.filter { $0.value >= least }, "round \(round)")
                #expect(isAll == (found.count == maxima.count), "round \(round)")
            }
        }
    }
}
