// Turns one agent's flow samples into `FloodSample`s: corrects their times and weights, and finds out which of them
// could count a packet twice.

package import Bytes
package import Packets
package import SFlow

package final class AgentMeter {
    private struct Source: BitwiseCopyable {
        var isKnown = false
        var pool: UInt32 = 0, drops: UInt32 = 0
    }

    private let agent: IPAddress
    /// By the index of the sub-agent.
    private var clocks = Slab<(run: UInt32, clock: AgentClock)>()
    /// By the index of the data source.
    private var sources = Slab<Source>()
    private var samplesIngress = false
    // Of the current datagram.
    private var time: Int64 = 0, weight = 1.0, isLate = false
    /// Whether its samples cannot be placed in time, and must not count.
    package private(set) var isSkipped = false
    private var digest: UInt32?
    /// Of the current sample; wraps to 0 with the first.
    private var index: UInt16 = 0

    package init(agent: IPAddress) { self.agent = agent }

    package func prefetch(source: Int) {
        clocks.prefetch(0)
        sources.prefetch(source)
    }

    /// - Parameters:
    ///   - subAgent: index of the sub-agent; nil if it is not tracked.
    ///   - run: changes when the sub-agent restarts.
    ///   - weight: number of datagrams that this one stands for.
    ///   - isLate: whether a newer datagram has arrived before it.
    package func beginDatagram(
        subAgent: Int?, run: UInt32, uptimeMilliseconds: UInt32, arrival: Int64, weight: UInt32, isLate: Bool
    ) {
        time = arrival
        self.weight = Double(weight)
        self.isLate = isLate
        isSkipped = false
        digest = nil
        index = .max
        guard let subAgent else { return }
        while clocks.count <= subAgent { clocks.append((run, AgentClock())) }
        if clocks[subAgent].run != run { clocks[subAgent] = (run, AgentClock()) }
        let sent = clocks[subAgent].clock.time(uptimeMilliseconds: uptimeMilliseconds, arrival: arrival)
        (time, isSkipped) = (sent ?? arrival, sent == nil)
    }

    /// Called once for every flow sample, protected or not, and makes it the current one.
    /// - Returns: the packets that it represents, including those of samples that the agent has dropped since the
    ///   previous one.
    package func packets(of sample: FlowSample, source: Int) -> Double {
        index &+= 1
        if sources.count <= source { sources.append(repeating: Source(), count: source + 1 - sources.count) }
        if sample.direction == .ingress { samplesIngress = true }
        guard !sample.isACLTriggered else { return weight }
        let rate = Double(max(1, sample.samplingRate))
        let before = sources[source]
        guard !isLate else { return rate * weight }
        sources[source].isKnown = true
        sources[source].pool = sample.samplePool
        sources[source].drops = sample.drops
        let drops = Int32(bitPattern: sample.drops &- before.drops)
        let pool = Int32(bitPattern: sample.samplePool &- before.pool)
        guard before.isKnown, drops > 0 else { return rate * weight }
        // Both counters must agree: some agents count drops for all ports together, and some leave the pool at 0.
        return max(rate * weight, min(rate * (weight + Double(drops)), Double(pool)))
    }

    /// Whether a batch with this threshold would retain the current sample. Under load few are, and the others need not
    /// be classified.
    package func isRetained(_ packets: Double, threshold: Double, digest: () -> UInt32) -> Bool {
        let datagram = self.digest ?? digest()
        self.digest = datagram
        return SampleBatch.draw(agent: agent, time: time, datagram: datagram, index: index) * threshold <= packets
    }

    /// - Parameters:
    ///   - isEdge: whether the input port is an edge port of the topology.
    ///   - digest: computes the digest of the datagram.
    package func record(
        _ packet: FloodPacket, _ sample: FlowSample, source: Int, packets: Double, isEdge: Bool, digest: () -> UInt32
    ) -> FloodSample {
        let datagram = self.digest ?? digest()
        var record = FloodSample(packet, packets: packets, time: time, agent: agent, datagram: datagram)
        (self.digest, record.index) = (datagram, index)
        record.inputPort = sample.input.kind == .single ? sample.input.value : 0
        record.isDiscarded = sample.output.kind == .discarded
        record.viewpoint = viewpoint(of: sample, source: UInt16(truncatingIfNeeded: source))
        record.isEdge = isEdge && (record.viewpoint == .primary || !sample.dataSource.isInterface)
        return record
    }

    private func viewpoint(of sample: FlowSample, source: UInt16) -> FloodSample.Viewpoint {
        guard sample.dataSource.isInterface else { return .bridge(source) }
        if sample.direction == .egress { return samplesIngress ? .egress : .primary }
        // Flows take such a sample for ingress. If that guess were wrong here, it would double the rate.
        return sample.omitsDataSource ? .undirectedPort(source) : .primary
    }
}
