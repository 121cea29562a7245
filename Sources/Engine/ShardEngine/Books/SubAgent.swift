// Assigns datagrams to streams. Usually a stream is a sub-agent. But some devices are shipped with the same agent
// address, and only the source addresses of their datagrams tell them apart. One device may change its source address,
// too (several uplinks, address translation). So the sequence numbers decide: only a datagram that does not fit any
// stream of its sub-agent starts a new one.

internal import AgentRecords
package import Bytes
internal import SFlow

/// The datagrams that one device sends as one sub-agent.
struct SubAgent: Sendable {
    let number: UInt32
    var sequence = DatagramSequence()
    /// Incremented at each restart; series of samples from an earlier run start over.
    var run: UInt32 = 0
    /// Source address of the last datagram; nil when unknown.
    var source: IPAddress?
    /// Arrival of the first and of the last datagram. Unit: nanoseconds since the Unix epoch.
    var firstArrival: Int64 = 0, lastArrival: Int64 = 0
    var meter = SubAgentMeter()
}

/// The result of checking a datagram's sequence number.
struct SequenceCheck {
    var verdict = SequenceVerdict.inOrder
    /// The sub-agent's number of restarts.
    var run: UInt32 = 0
    /// The index in the agent's `subAgents`; nil beyond its limit, where sequence numbers are not checked.
    var device: Int?
}

extension DatagramStamp {
    init(_ header: DatagramHeader, arrival: Int64) {
        self.init(number: header.sequenceNumber, uptimeMilliseconds: header.uptimeMilliseconds, arrival: arrival)
    }

    /// A digest of the first 256 bytes, which include counters or a packet; never 0.
    static func digest(_ bytes: RawSpan) -> UInt32 {
        var sum = UInt64(truncatingIfNeeded: bytes.byteCount)
        var offset = 0
        while offset < 256, let word = try? bytes.uint64(at: offset) {
            sum = (sum ^ word) &* 0x9E37_79B9_7F4A_7C15
            sum ^= sum >> 32
            offset += 8
        }
        return UInt32(truncatingIfNeeded: sum) | 1
    }
}

extension Agent {
    func observe(_ header: DatagramHeader, _ bytes: RawSpan, udpSource: IPAddress, arrival: Int64) -> SequenceCheck {
        if isTenantCopy(header, arrival: arrival) { return SequenceCheck(verdict: .duplicate) }
        var stamp = DatagramStamp(header, arrival: arrival)
        let known = subAgents.firstIndex { $0.number == header.subAgent && $0.source == udpSource }
        if known.map({ subAgents[$0].sequence.needsContents }) ?? true {
            stamp.contents = DatagramStamp.digest(bytes)
            if mergeIfCopy(stamp, of: header.subAgent, known: known) { return SequenceCheck(verdict: .duplicate) }
        }
        guard let known else { return observe(stamp, of: header.subAgent, fromElsewhere: udpSource) }
        let verdict = subAgents[known].sequence.observe(stamp)
        return note(verdict, at: known, arrival: arrival)
    }

    /// Finds the stream that a datagram from a new address continues, or starts one.
    private func observe(_ stamp: DatagramStamp, of number: UInt32, fromElsewhere source: IPAddress) -> SequenceCheck {
        let devices = subAgents.indices.filter { subAgents[$0].number == number }
        for place in devices {
            var stamp = stamp
            var sequence = subAgents[place].sequence
            stamp.isFromElsewhere = subAgents[place].source != nil
            let verdict = sequence.observe(stamp)
            if verdict == .restart, stamp.isFromElsewhere { continue }
            subAgents[place].sequence = sequence
            if verdict != .late, verdict != .duplicate { subAgents[place].source = source }
            return note(verdict, at: place, arrival: stamp.arrival)
        }
        var new = SubAgent(number: number, source: source, firstArrival: stamp.arrival)
        // Only the contents can show that the new stream is a copy of another.
        new.sequence.needsContents = !devices.isEmpty
        for device in devices { subAgents[device].sequence.needsContents = true }
        let verdict = new.sequence.observe(stamp)
        guard let oldest = devices.min(by: { subAgents[$0].lastArrival < subAgents[$1].lastArrival }) else {
            guard subAgents.count < Limits.subAgentsPerAgent else { return SequenceCheck() }
            subAgents.append(new)
            return note(verdict, at: subAgents.count - 1, arrival: stamp.arrival)
        }
        // It is another device, or the same one restarted with another address.
        new.run = nextRun(of: number)
        new.lastArrival = stamp.arrival
        if devices.count < Limits.devicesPerSubAgent, subAgents.count < Limits.subAgentsPerAgent {
            subAgents.append(new)
            return SequenceCheck(verdict: .restart, run: new.run, device: subAgents.count - 1)
        }
        subAgents[oldest] = new
        return SequenceCheck(verdict: .restart, run: new.run, device: oldest)
    }

    private func note(_ verdict: SequenceVerdict, at place: Int, arrival: Int64) -> SequenceCheck {
        if verdict == .restart { subAgents[place].run = nextRun(of: subAgents[place].number) }
        if verdict == .first { subAgents[place].firstArrival = arrival }
        subAgents[place].lastArrival = max(subAgents[place].lastArrival, arrival)
        return SequenceCheck(verdict: verdict, run: subAgents[place].run, device: place)
    }

    /// A run number that no device of this sub-agent has had.
    private func nextRun(of number: UInt32) -> UInt32 {
        subAgents.reduce(0) { $1.number == number ? max($0, $1.run) : $0 } &+ 1
    }

    // MARK: Devices with the same address

    /// Whether two streams are from two devices: each was heard after both had begun, and their samples differ.
    private static func areApart(_ a: SubAgent, _ b: SubAgent) -> Bool {
        a.number == b.number && a.source != b.source && a.run != b.run
            && min(a.lastArrival, b.lastArrival) > max(a.firstArrival, b.firstArrival)
    }

    /// Whether the counters of a data source come from another device with the same address. Two ports of the same
    /// number cannot be kept apart, so the first device keeps the data source: that is better than a mixture of both.
    func isCountedElsewhere(_ series: SampleSeries, than device: Int, at arrival: Int64) -> Bool {
        guard series.samples > 0, series.run != subAgents[device].run else { return false }
        return subAgents.contains { other in
            other.run == series.run && Agent.areApart(other, subAgents[device])
                && arrival - other.lastArrival <= Limits.deviceSilence
        }
    }

    /// The source addresses of the devices that share this agent address; empty if only one uses it.
    package var sharedBy: [IPAddress] {
        let devices = subAgents.indices.filter { place in
            subAgents.contains {
                Agent.areApart($0, subAgents[place])
                    && lastArrival - min($0.lastArrival, subAgents[place].lastArrival) <= Limits.deviceSilence
            }
        }
        return Set(devices.compactMap { subAgents[$0].source }).ordered()
    }
}
