// A sampled packet as DDoS detection sees it: what it is, how many packets it stands for, when and where it was
// sampled.

package import Bytes
package import Packets

package struct FloodSample: Hashable, Sendable {
    /// A part of an agent's samples in which no packet can occur twice. Rates of different viewpoints must not be
    /// added.
    package enum Viewpoint: Hashable, Sendable {
        /// Ingress samples of all ports; egress samples if the agent takes no others.
        case primary
        /// Egress samples of all ports.
        case egress
        /// A port whose samples do not reveal their direction, by its index in the agent.
        case undirectedPort(UInt16)
        /// A data source that is not a port, such as one of several bridges, by its index in the agent.
        case bridge(UInt16)
    }

    /// The outermost IP packet.
    package var packet: FloodPacket
    /// nil without a tunnel, or if the sampled header ends too early.
    package var payload: TunnelPayload?
    /// Number of packets that the sample represents.
    package var packets: Double
    /// When the agent sent it, on the collector's clock. Unit: nanoseconds since the Unix epoch.
    package var time: Int64
    package var agent: IPAddress
    package var viewpoint = Viewpoint.primary
    /// ifIndex of the input port; 0 if unknown.
    package var inputPort: UInt32 = 0
    /// Digest of the datagram: equal for all its samples, and for copies of it.
    package var datagram: UInt32
    /// Position among the datagram's flow samples.
    package var index: UInt16 = 0
    /// Whether the packet entered the topology at this agent.
    package var isEdge = false
    /// Whether the agent reports that it dropped the packet.
    package var isDiscarded = false
    /// Whether its sampling rate may be too high: the counters of its port contradict it, or have yet to confirm it.
    package var isRateSuspected = false

    package init(_ packet: FloodPacket, packets: Double, time: Int64, agent: IPAddress, datagram: UInt32) {
        self.packet = packet
        self.packets = packets
        self.time = time
        self.agent = agent
        self.datagram = datagram
    }
}

/// A bounded number of samples with unbiased weights.
///
/// Beyond the limit, samples are downsampled by threshold sampling (Duffield, Lund, Thorup): one that stands for fewer
/// packets than the threshold is retained with the probability packets / threshold, and then stands for the threshold.
/// The choice depends only on the sample, so the order of merges does not matter.
package struct SampleBatch: Sendable {
    /// With their original weights.
    private(set) var retained: [FloodSample] = []
    /// A power of two.
    private(set) var threshold = 1.0

    /// What one poll hands to the coordinator, which bounds the work of detection.
    static let countMax = 8192

    package init(capacity: Int = 0) { if capacity > 0 { retained.reserveCapacity(capacity) } }

    init(retained: [FloodSample], threshold: Double) { (self.retained, self.threshold) = (retained, threshold) }

    /// In the order of time, those of a datagram together.
    package var samples: [FloodSample] {
        let order = retained.indices.sorted { first, second in
            let (a, b) = (retained[first], retained[second])
            if a.time != b.time { return a.time < b.time }
            if a.agent != b.agent { return a.agent < b.agent }
            return a.datagram != b.datagram ? a.datagram < b.datagram : a.index < b.index
        }
        var samples = order.map { retained[$0] }
        if threshold > 1 {
            for index in samples.indices { samples[index].packets = max(samples[index].packets, threshold) }
        }
        return samples
    }

    package mutating func merge(_ other: SampleBatch) {
        if retained.isEmpty, threshold <= other.threshold, other.retained.count <= SampleBatch.countMax {
            self = other
            return
        }
        if other.threshold > threshold { raiseThreshold(to: other.threshold) }
        for sample in other.retained { add(sample, countMax: SampleBatch.countMax) }
    }

    mutating func add(_ sample: FloodSample, countMax: Int) {
        guard SampleBatch.retains(sample, threshold) else { return }
        retained.append(sample)
        while retained.count > countMax { raiseThreshold(to: 2 * threshold) }
    }

    mutating func remove(before time: Int64) { retained.removeAll { $0.time < time } }

    private mutating func raiseThreshold(to new: Double) {
        threshold = new
        retained.removeAll { !SampleBatch.retains($0, new) }
    }

    private static func retains(_ sample: FloodSample, _ threshold: Double) -> Bool {
        sample.packets >= threshold
            || draw(agent: sample.agent, time: sample.time, datagram: sample.datagram, index: sample.index) * threshold
                <= sample.packets
    }

    /// A sample's pseudorandom number, above 0 and up to 1.
    static func draw(agent: IPAddress, time: Int64, datagram: UInt32, index: UInt16) -> Double {
        let hash = IPAddress(v6High: agent.low ^ UInt64(bitPattern: time), low: UInt64(datagram) << 16 | UInt64(index))
            .stableHash
        return (Double(hash >> 11) + 1) / 0x1p53
    }
}
