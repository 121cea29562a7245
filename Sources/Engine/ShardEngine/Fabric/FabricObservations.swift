// What an agent's own datagrams show about its ports and their neighbors. The coordinator combines these observations
// into links and problems (module `FabricHealth`). They are stored here, so that the result depends only on the
// datagrams: not on when a coordinator started or polled.

internal import AgentRecords

struct FabricObservations {
    /// What packet samples show about transit traffic.
    enum Forwarding: UInt8 {
        /// No packet was sampled.
        case unknown
        /// All packets seem to be from or to the device itself.
        case absent
        /// By `TransitEvidence`.
        case inferred
        /// A sample had an input port, and was not for the device itself.
        case reported
    }

    /// Indexed like the agent's `sources`; may be shorter.
    var counters: [PortCounters] = []
    var frames: [PortFrames] = []
    /// By index in the agent's `sources`. Only the few ports that have any.
    var faults: [Int: PortFaults] = [:]
    var lldp: [Int: LLDPNeighbor] = [:]
    var lacp: [Int: LACPNeighbor] = [:]
    /// From the machine's last host_adapters record.
    var adapters: [NetworkAdapter] = []
    /// The recent time between two polls of a port; 0 if unknown. Unit: nanoseconds.
    var pollingInterval: Int64 = 0
    /// Only while `forwarding` is `absent`. Not part of snapshots.
    var transit = TransitEvidence()
    var forwarding = Forwarding.unknown
    /// nil if no egress sample had the MAC addresses with which its packet had arrived.
    var rewrites: RewriteCheck?
    /// nil if no inspected header had a defect.
    var headers: HeaderCheck?
    /// The if_counters records of the latest counter sample. Only pmacct sends several. Not part of snapshots.
    var interfacesInSample: UInt16 = 0
    /// Cached for the polls of the leader; nil after a change. Not part of snapshots.
    var portsRevision: PortsRevision?
    /// Not part of snapshots: a fault renews its signs within a poll.
    var signs = SignCounter()

    static let adaptersMax = 1_024
}
