// The records in the tables of `SampledTraffic`. Members named `agent`, `port` and `portClass` are indices into them.

internal import PacketCounting

extension SampledTraffic {
    /// The samples of a port that duplicate other samples of the same device.
    enum Duplicates {
        case none
        /// The port has egress samples of packets that the agent also samples on ingress. It has no rows.
        case allSamples
        /// The interface samples in both directions, so it samples a packet twice if that leaves where it arrived.
        /// The rows of such hairpins have half their packets.
        case hairpins
    }

    /// An interface and the way in which its packets are sampled. One interface can be up to three ports.
    struct Port {
        let agent: Int
        let ingressPort: IngressPort
        /// The number of the port's LAG, if that has no link; see ``KnownPorts/unlinkedLAGs``.
        let lag: UInt32?
        var duplicates = Duplicates.none

        var repeatsIngress: Bool { duplicates == .allSamples }
    }

    /// An output interface. Unlike a port, it needs no samples of its own.
    struct Output: Hashable {
        let agent: Int
        /// The ifIndex, or 0 if it is unknown, as in sFlow.
        let ifIndex: UInt32

        // One word hashes faster than two.
        func hash(into hasher: inout Hasher) { hasher.combine(agent << 32 | Int(ifIndex)) }
    }

    /// The packets of one traffic class at one port.
    struct PortClass {
        let port: Int
        let trafficClass: TrafficClass
        /// The volume as it was sampled, including duplicates.
        var volume = Volume()
    }

    /// The samples of one flow at one port in one time slot.
    struct Row {
        var packet: PacketIdentity
        /// The output ifIndex, or 0 if it is unknown, as in sFlow.
        let output: UInt32
        let slot: UInt32
        var amount: CountingEvidence.Amount
        /// The row's port class, which ``PortClassifier`` assigns once it has sorted all rows.
        var portClass = 0
        /// The port with the packets that arrive at the output interface; nil if none of them was sampled.
        var outputPort: Int?
        /// The agent of the row's port, which would take two cache misses to look up. 32 bits fit into the padding.
        let agent: Int32

        var volume: Volume { Volume(amount) }
        var hasOutput: Bool { output != 0 }

        /// Whether each hop sees the same packets. Switches replicate multicast packets, and a truncated header has
        /// other addresses at other hops.
        var isConserved: Bool { !packet.isMulticast && !packet.isTruncated }
    }

    /// The packets of one source address in one port class.
    struct SourceObservation {
        let portClass: Int
        let port: Int
        /// The indices into ``SampledTraffic/rows``. There is at least one.
        let rows: Range<Int>
        /// The earliest position of the packets on their path.
        var position: PathPosition
        /// The latest position of the packets on their path.
        var lastPosition: PathPosition
        /// Whether it is of one of the ``ScatteredSources``. Only its rows then have the sampled positions.
        var isScattered = false
        var volume = Volume()
    }
}
