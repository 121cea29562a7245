// Removes the copies of samples from a datagram before anything else reads it, so that the live tables, DDoS detection
// and the history all have each sample once.

internal import Bytes
internal import SFlow

extension Shard {
    /// Processes a datagram of an agent that has lately repeated the sequence number of a sample.
    @inline(never)
    func ingest(
        _ bytes: RawSpan, _ header: DatagramHeader, of agent: Agent, besides recent: RecentSamples,
        samples: Range<Int>?,
        udpSource: IPAddress, arrival: Int64, weight: UInt8
    ) {
        if recent.hasExpired(at: arrival) { agent.recentSamples = nil }
        if let original = recent.originalDevice(ofDelayed: header, udpSource: udpSource, arrival: arrival),
            !agent.isNext(header, from: udpSource, in: original)
        {
            agent.book(copy: header, byteCount: bytes.byteCount, of: original, udpSource, arrival: arrival)
            counters.duplicates &+= 1
            return
        }
        let found = recent.examine(bytes, header, udpSource: udpSource, arrival: arrival) {
            agent.instanceTable.lastNumber(of: $0)
        }
        guard found.copies.isEmpty || found.copies.count < header.sampleCount else {
            agent.book(copy: header, byteCount: bytes.byteCount, of: found.originalDevice, udpSource, arrival: arrival)
            counters.duplicates &+= 1
            return
        }
        var place: SequenceCheck = agent.book(header, bytes, udpSource: udpSource, arrival: arrival)
        if place.verdict != .duplicate {
            recent.remember(found, subAgent: header.subAgent, device: place.device, arrival: arrival)
        }
        guard !found.copies.isEmpty else {
            return ingest(
                bytes, header, of: agent, place, samples: samples, udpSource: udpSource, arrival: arrival,
                weight: weight)
        }
        if let device = place.device { place.run = agent.join(device, to: found.originalDevice) }
        if place.verdict != .duplicate { agent.statistics.duplicates &+= 1 }
        var shorter: DatagramHeader = header
        shorter.sampleCount -= UInt32(found.copies.count)
        let rest: [UInt8] = Self.datagram(bytes, shorter, without: found.copies)
        // Any bytes are valid values.
        ingest(
            unsafe rest.span.bytes, shorter, of: agent, place, samples: nil, udpSource: udpSource, arrival: arrival,
            weight: weight)
    }

    /// - Parameter header: has the number of the remaining samples.
    private static func datagram(_ bytes: RawSpan, _ header: DatagramHeader, without samples: [Range<Int>]) -> [UInt8] {
        var rest = [UInt8](repeating: 0, count: bytes.byteCount)
        for offset in rest.indices { rest[offset] = (try? bytes.uint8(at: offset)) ?? 0 }
        for sample in samples.reversed() { rest.removeSubrange(sample) }
        for byte in 0..<4 {
            rest[header.firstSampleOffset - 1 - byte] = UInt8(truncatingIfNeeded: header.sampleCount >> (8 * byte))
        }
        return rest
    }
}

extension Agent {
    fileprivate func isNext(_ header: DatagramHeader, from udpSource: IPAddress, in device: Int) -> Bool {
        guard device < subAgents.count, subAgents[device].source == udpSource else { return false }
        return header.sequenceNumber == subAgents[device].sequence.last &+ 1
    }

    /// Counts a datagram that has only copies. A stream that it continues takes its number, which would be missed
    /// otherwise. It starts no stream, and restarts none.
    /// - Parameter original: the index in `subAgents` of the stream that had its samples first.
    fileprivate func book(
        copy header: DatagramHeader, byteCount: Int, of original: Int?, _ udpSource: IPAddress, arrival: Int64
    ) {
        statistics.note(.duplicate, byteCount: byteCount, from: udpSource)
        lastArrival = max(lastArrival, arrival)
        for device in subAgents.indices where subAgents[device].number == header.subAgent {
            let step: UInt32 = header.sequenceNumber &- subAgents[device].sequence.last
            let isOwnStream: Bool = device != original && subAgents[device].source == udpSource
            if isOwnStream { _ = join(device, to: original) }
            guard step == 1 || isOwnStream && (1...windowNumbers).contains(step) else { continue }
            _ = subAgents[device].sequence.observe(DatagramStamp(header, arrival: arrival))
            subAgents[device].lastArrival = max(subAgents[device].lastArrival, arrival)
        }
    }

    /// Two streams with the same samples are one device, so its series continue whichever of them is faster.
    /// - Returns: their run.
    fileprivate func join(_ device: Int, to original: Int?) -> UInt32 {
        if let original, original < subAgents.count, subAgents[original].number == subAgents[device].number {
            subAgents[device].run = subAgents[original].run
        }
        return subAgents[device].run
    }

    /// Whether a datagram that begins a run is anything but the reboot of the only device.
    @inline(never)
    func mayBeSecondFeed(_ header: DatagramHeader) -> Bool {
        guard DatagramSequence.uptimeFell(from: uptimeMilliseconds, to: header.uptimeMilliseconds) else { return true }
        // A collector may forward with the device's address. After a reboot, the numbers begin anew.
        let isBehind: Bool = DelayedFeeds.delays.contains(Int64(uptimeMilliseconds - header.uptimeMilliseconds))
        if isBehind, header.sequenceNumber > RecentSamples.firstNumberMax { return true }
        return subAgents.count { $0.number == header.subAgent } > 1
    }

    /// Called for such a datagram before its samples count.
    /// - Parameter device: the index of its stream in `subAgents`.
    @inline(never)
    func noteSecondFeed(_ bytes: RawSpan, _ header: DatagramHeader, device: Int?, udpSource: IPAddress, arrival: Int64)
    {
        instanceTable.hasRepeatedNumber = true
        guard let device, subAgents[device].firstArrival == arrival else { return }
        let others: [SubAgent] = subAgents.filter { $0.number == header.subAgent && $0.source != udpSource }
        guard let other = others.max(by: { $0.lastArrival < $1.lastArrival }) else { return }
        let original = DelayedFeeds.Stamp(uptime: other.sequence.uptimeMilliseconds, arrival: other.lastArrival)
        let delay: Int64 = DelayedFeeds.Stamp(uptime: header.uptimeMilliseconds, arrival: arrival).delay(
            after: original)
        guard DelayedFeeds.delays.contains(delay), (arrival - other.firstArrival) / 1_000_000 >= delay else { return }
        watchForCopies(at: arrival)
        recentSamples?.presumeFeed(of: bytes, header, udpSource: udpSource, arrival: arrival, after: original) {
            instanceTable.age(of: $1, in: $0)
        }
    }

    /// Called after a sample has repeated a sequence number.
    @inline(never)
    func watchForCopies(at arrival: Int64) {
        instanceTable.hasRepeatedNumber = false
        let recent: RecentSamples = recentSamples ?? RecentSamples(at: arrival)
        recent.noteRepeat(at: arrival)
        recentSamples = recent
    }
}
