// The flow keys that occur, and the time of their last occurrence.

import Bytes
import DatagramBuilding
import SFlow
import ShardEngine
import Testing

@Suite struct KeyArrivals {
    private let sender = Sender()

    private func arrival(_ key: String) -> Int64? { sender.shard.arrivalsOfKeys[key] }

    /// A packet in the record sampled_ipv4, whose keys depend only on its protocol.
    private static func described(protocol number: UInt32) -> Framed {
        .flow(1, .port(4), rate: 1, pool: 1, [Framed(3) { for field in [100, number, 1, 2, 40_000, 443, 0, 0] { $0.u32(field) } }])
    }

    /// Samples with rare keys have the same records as the others, and are found all the same.
    @Test func keysOfFewSamplesAreFoundInTime() {
        for number in 0..<1_000 { sender.send(after: 1, Self.described(protocol: number % 49 == 7 ? 17 : 6)) }
        #expect(arrival("tcpsourceport") != nil)
        #expect(arrival("udpsourceport") != nil)
    }

    @Test func theLatestArrivalCounts() {
        sender.send(after: 0, Self.described(protocol: 6))
        let latest = sender.now
        for _ in 0..<5 { sender.send(after: -2, uptimeSeconds: 0, Self.described(protocol: 6)) }
        #expect(arrival("ipsource") == latest)
    }

    /// The keys are known without any flow definition, because users choose keys before they define a flow.
    @Test func noticesOfDroppedPacketsHaveKeysWithoutAnyDefinition() {
        sender.send(after: 1, .discard(1, .port(4), drops: 0, reason: 259))
        #expect(arrival("reason") == sender.now)
    }
}
