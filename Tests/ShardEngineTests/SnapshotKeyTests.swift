// The arrivals of flow keys in snapshots: those of custom flows, and those that earlier releases do not know.

import DatagramBuilding
import FlowLanguage
import Testing
import Wire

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

    private func restore(_ pieces: [[UInt8]], _ form: SnapshotForm) throws -> [String: Int64] {
        let shard = Shard()
        var restoration = ShardRestoration(into: shard, form)
        for piece in pieces { try restoration.take(piece) }
        let (isComplete, hash) = (restoration.isComplete, restoration.hash)
        #expect(isComplete && hash == ShardSnapshot.hash(of: pieces))
        return shard.arrivalsOfKeys
    }

    @Test func moveWithTheShard() throws {
        #expect(try restore(ShardSnapshot(of: sender.shard).pieces, .fifth) == sender.shard.arrivalsOfKeys)
    }

    @Test(arguments: [SnapshotForm.first, .second, .third]) func areNotSentToEarlierReleases(form: SnapshotForm) throws
    {
        let unknown = form == .third ? ["istrimmed"] : ["istrimmed", "user", "ip6scitag"]
        let expected = sender.shard.arrivalsOfKeys.filter { !unknown.contains($0.key) }
        #expect(try restore(ShardSnapshot(of: sender.shard, form).pieces, form) == expected)
    }

    /// They have the custom keys among the standard ones.
    @Test func areAcceptedFromEarlierReleases() throws {
        var header = WireWriter()
        header.write(SnapshotPiece.header)
        let digests = SnapshotDefinitions(sender.shard).digests
        header.write(unsigned: UInt64(digests.count))
        for digest in digests { header.write(word: digest) }
        header.write(sender.shard.counters)
        header.write(["user": sender.now, "agent": sender.now])
        for _ in 0..<2 { header.write(unsigned: 0) }
        #expect(try restore([header.bytes], .second) == ["user": sender.now, "agent": sender.now])
    }
}
