// The node that a client means to reach.

package import Membership

package struct PeerTarget: Hashable, Sendable {
    package let address: PeerAddress
    /// nil if any process at the address will do, as for the value of `--coordinator`.
    package let incarnation: UInt64?

    package init(_ address: PeerAddress, incarnation: UInt64? = nil) {
        self.address = address
        self.incarnation = incarnation
    }

    /// nil if the worker's address is malformed.
    package init?(_ worker: ShardMap.Worker) {
        guard let address = PeerAddress(worker.address) else { return nil }
        self.init(address, incarnation: worker.incarnation)
    }
}
