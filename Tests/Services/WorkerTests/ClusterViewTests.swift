// The maps that a coordinator uses for queries.

import Clocks
import ClusterRPC
import Logging
import Membership
import NIOPosix
import Testing

@testable import ClusterLeadership

@Suite struct ClusterViewTests {
    /// The map comes from a store, which may have any epoch.
    @Test func theFirstMapMayHaveEpochZero() {
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let peers = PeerDialer(
            group: MultiThreadedEventLoopGroup.singleton, tls: nil, identity: LocalIdentity(.worker), logger: logger)
        let view = ClusterView(clock: StateClock(.machine), peers: peers)
        view.adopt(ShardMap(epoch: 0, shardCount: 4, replicas: 1))
        #expect(view.map?.shardCount == 4)
        view.adopt(ShardMap(epoch: 1, shardCount: 4, replicas: 1))
        #expect(view.map?.epoch == 1)
    }
}
