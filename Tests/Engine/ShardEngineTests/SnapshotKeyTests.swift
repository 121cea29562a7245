// The arrivals of flow keys in snapshots, including those of custom flows.

import DatagramBuilding
import FlowLanguage
import Testing

@testable import ShardEngine

@Suite struct SnapshotKeys {
    private let sender = Sender()

    init() throws {
        let flow = Framed(enterprise: 4300, 1003) { sample in
            sample.string("app")
            for word: UInt32 in [1, 1, 1] { sample.u32(word) }
            sample.string("user")
            sample.u32(0)
            sample.string("ann")
        }
        sender.send(flow)
        sender.shard.keyArrivals[try #require(FlowKeys.all.firstIndex { $0.name == "ip6scitag" })] = sender.now
        sender.shard.keyArrivals[try #require(FlowKeys.all.firstIndex { $0.name == "istrimmed" })] = sender.now
        try #require(sender.shard.arrivalsOfKeys["user"] == sender.now)
    }

    @Test func moveWithTheShard() throws {
        let pieces = ShardSnapshot(of: sender.shard).pieces
        let shard = Shard()
        var restoration = ShardRestoration(into: shard)
        for piece in pieces { try restoration.take(piece) }
        let isComplete: Bool = restoration.isComplete
        #expect(isComplete && shard.stateHash == ShardSnapshot.hash(of: pieces))
        #expect(shard.arrivalsOfKeys == sender.shard.arrivalsOfKeys)
    }
}
