// Which refused peers are listed, and which need an operator.

import Testing

@testable import ClusterRPC

@Suite struct RefusalTableTests {
    private let start: ContinuousClock.Instant = .now

    private func refuse(_ address: String, at seconds: some Sequence<Int>, in table: inout RefusalTable) {
        for second in seconds {
            table.add(.otherProtocol, name: address, address: address, message: "", at: start + .seconds(second))
        }
    }

    @Test func strayRequestsAreNotPersistent() {
        var table = RefusalTable()
        refuse("stray", at: [0, 11], in: &table)
        refuse("node", at: 1...12, in: &table)
        let peers: [RefusedPeer] = table.recent(at: start + .seconds(12))
        #expect(peers.map(\.name) == ["stray", "node"])
        #expect(peers.map(\.isPersistent) == [false, true])
        #expect(table.recent(at: start + .seconds(42)).isEmpty)
    }

    @Test func strayRequestsDoNotDisplaceANode() {
        var table = RefusalTable()
        for number in 1...100 { refuse("early \(number)", at: [0], in: &table) }
        refuse("node", at: 1...12, in: &table)
        for number in 1...100 { refuse("late \(number)", at: [13], in: &table) }
        let peers: [RefusedPeer] = table.recent(at: start + .seconds(13))
        #expect(peers.count == RefusalTable.peersMax)
        #expect(peers.filter(\.isPersistent).map(\.name) == ["node"])
    }
}
