import Bytes
import SeededRandom
import Testing

@testable import BGP

@Suite struct ExportSetsTests {
    /// With few prefixes and low limits, so that offers compete.
    @Test(arguments: seeds(40)) func updatesEqualComputingFromScratch(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var neighbors: [String: NeighborDefinition] = [:]
        for (name, limit) in [("a", 4), ("b", 100), ("c", 100)] {
            neighbors[name] = NeighborDefinition(address: IPAddress(v4: 1), localASN: 1)
            neighbors[name]?.routesMax = limit
        }
        var sets = ExportSets()
        var offers = PersistentDictionary<String, RoutingPlan.Offer>()
        func pick(_ count: Int) -> Int { Int.random(in: 0..<count, using: &random) }
        for _ in 0..<100 {
            for _ in 0...pick(2) {
                let route = try UpdateTests.route("10.0.\(pick(20)).0/24", nextHop: "192.0.2.\(1 + pick(2))")
                let offer = RoutingPlan.Offer(
                    pick(5) == 0 ? try UpdateTests.rule(port: pick(3)) : route,
                    neighbors: [[], [], ["a"], ["b"]][pick(4)])
                offers["\(pick(12))"] = pick(3) == 0 ? nil : offer
            }
            let updated = sets.update(to: offers, neighbors: neighbors)
            let all = offers.sorted { $0.key < $1.key }.map(\.value)
            for (name, definition) in neighbors {
                let expected = ExportSet(all.filter { $0.isFor(name) }.map(\.announcement), .init(definition))
                let set = try #require(updated[name])
                #expect(
                    set.attributes == expected.attributes && set.refused == expected.refused
                        && set.routeRoom == expected.routeRoom)
            }
        }
    }
}
