// Entry point for datagrams: first the sequence numbers of the agent and the sub-agent, which decide whether the
// samples count, then the samples.

internal import AgentRecords
package import Bytes
internal import SFlow

extension Shard {
    /// How long live datagrams for the shards that share this one's `memory` may be collected before they are
    /// processed. Events and flow records are due within 50 ms, and a poll of DDoS detection must not find a long
    /// backlog. Otherwise only queries read the state; a longer time would save no more CPU time, and the next query
    /// would wait for more.
    package var deferral: Duration {
        .milliseconds(memory.tappedShards == 0 && thresholds.isEmpty && loggedFlows.isEmpty ? 100 : 25)
    }

    /// Processes one datagram. Never fails: errors are counted by reason.
    /// - Parameters:
    ///   - bytes: the UDP payload.
    ///   - udpSource: address of the sender.
    ///   - arrival: nanoseconds since the Unix epoch. Earlier times, as from a broken capture, count as 0, so that the
    ///     difference of two arrivals never overflows.
    ///   - weight: number of datagrams that this one stands for, when others were dropped on purpose. Its flow samples,
    ///     notifications and named flows count that many times; counter samples hold totals and count once.
    package func ingest(_ bytes: RawSpan, udpSource: IPAddress, arrival: Int64, weight: UInt8 = 1) {
        memory.ahead.removeAll()
        memory.ahead.read(bytes, udpSource: udpSource, for: self)
        memory.ahead.prefetch()
        ingest(bytes, memory.ahead.datagrams[0], udpSource: udpSource, arrival: arrival, weight: weight)
        memory.flows.flush()
    }

    /// The same, but flow samples may remain in `memory.flows`.
    /// - Parameter ahead: what `memory.ahead` has read of the datagram.
    func ingest(
        _ bytes: RawSpan, _ ahead: SampleLookahead.Datagram, udpSource: IPAddress, arrival: Int64, weight: UInt8
    ) {
        let arrival = max(1, arrival)
        let samples = ahead.isRead ? ahead.samples : nil
        counters.note(datagramOf: bytes.byteCount)
        let header: DatagramHeader
        do {
            header = if let header = ahead.header { header } else { try DatagramHeader(bytes, udpSource: udpSource) }
        } catch {
            counters.refused[error.reason, default: 0] &+= 1
            return
        }
        guard let agent = openAgent(header, recent: ahead.recent, arrival: arrival) else {
            counters.agentsRefused &+= 1
            return
        }
        agent.with { agent in
            if let recent = agent.recentSamples {
                return ingest(
                    bytes, header, of: agent, besides: recent, samples: samples, udpSource: udpSource, arrival: arrival,
                    weight: weight)
            }
            let place = agent.book(header, bytes, udpSource: udpSource, arrival: arrival)
            ingest(
                bytes, header, of: agent, place, samples: samples, udpSource: udpSource, arrival: arrival,
                weight: weight)
        }
    }

    /// Processes the samples of a datagram whose sequence number has been checked.
    @inline(__always)
    func ingest(
        _ bytes: RawSpan, _ header: DatagramHeader, of agent: Agent, _ place: SequenceCheck, samples: Range<Int>?,
        udpSource: IPAddress, arrival: Int64, weight: UInt8
    ) {
        guard place.verdict != .duplicate else {
            counters.duplicates &+= 1
            return
        }
        counters.accepted &+= 1
        if weight > 1 || place.verdict.interruptsSamples { agent.rateChecks.lastDisturbance = agent.lastArrival }
        Uncounted(memory.flows).with {
            $0.beginDatagram(
                header, byteCount: bytes.byteCount, weight: UInt32(weight), arrival: arrival, Uncounted(installed))
        }
        if asksNames { names.begin(agent, arrival: arrival) }
        var visitor = DatagramIngest(
            shard: self, agent: agent, header, place, arrival: arrival, weight: weight)
        let samplesBefore = counters.samples
        let notificationsBefore = counters.notifications
        if let samples {
            Uncounted(memory).with { visitor.take(samples, in: bytes, $0) }
        } else {
            decodeSamples(bytes, header, into: &visitor)
        }
        if agent.instanceTable.hasRepeatedNumber { agent.watchForCopies(at: arrival) }
        inspectFabric(bytes, header, of: agent, arrival: arrival)
        if weight > 1 { samplesLeftOut &+= (counters.samples &- samplesBefore) &* UInt64(weight &- 1) }
        record(
            bytes, header, of: agent, udpSource, arrival, weight, place, visitor.traffic,
            hasNotifications: counters.notifications != notificationsBefore)
    }

    /// The agent of a datagram, added if necessary; nil when the shard is full. If all its metrics have expired, the
    /// agent begins anew, exactly as if it had been removed in between; likewise if its last datagram is from the
    /// future.
    private func openAgent(_ header: DatagramHeader, recent: RecentAgents.Entry, arrival: Int64) -> Uncounted<Agent>? {
        guard let known = recentAgents.agent(in: recent) ?? lookUp(header.agent) else {
            return addAgent(header.agent, arrival: arrival)
        }
        let continues = known.with { agent in
            let silence = arrival - agent.lastArrival
            memory.flows.flush(ifWaiting: agent, mayRestart: silence > expiry.minimum || silence < -Shard.latenessMax)
            return agent.isVisible(asOf: arrival, expiry: expiry) && !agent.isFromTheFuture(header, arrival)
        }
        return continues ? known : addAgent(header.agent, arrival: arrival)
    }

    @inline(never)
    private func lookUp(_ address: IPAddress) -> Uncounted<Agent>? {
        guard let agent = agents[address] else { return nil }
        recentAgents.note(agent, of: agents.count)
        return Uncounted(agent)
    }

    @inline(never)
    private func addAgent(_ address: IPAddress, arrival: Int64) -> Uncounted<Agent>? {
        if let gone = agents[address] {
            closeLogs(of: gone)
            rest(gone, asOf: arrival)
        }
        guard room.hasRoom || agents[address] != nil else { return nil }
        let agent = Agent(address: address, arrival: arrival)
        // Changing `agents` would clear the cache, without which nothing is prefetched. Only a replaced agent makes
        // that necessary.
        var cache = exchange(&recentAgents, with: RecentAgents())
        if agents.updateValue(agent, forKey: address) != nil { cache.forget() }
        cache.note(agent, of: agents.count)
        recentAgents = cache
        return Uncounted(agent)
    }
}

extension Agent {
    /// Whether the clock has been set back since the agent's last datagram: rates would stand still until it had caught
    /// up. A late datagram is not meant; it also has a lower sequence number and uptime.
    fileprivate func isFromTheFuture(_ header: DatagramHeader, _ arrival: Int64) -> Bool {
        guard lastArrival - arrival > Shard.latenessMax,
            var subAgent = subAgents.first(where: { $0.number == header.subAgent })
        else { return false }
        switch subAgent.sequence.observe(DatagramStamp(header, arrival: arrival)) {
        case .inOrder, .gap: return true
        case .first, .late, .duplicate, .restart: return false
        }
    }

    /// Counts a datagram for its sub-agent and for the agent as a whole.
    func book(_ header: DatagramHeader, _ bytes: RawSpan, udpSource: IPAddress, arrival: Int64)
        -> SequenceCheck
    {
        let place = observe(header, bytes, udpSource: udpSource, arrival: arrival)
        statistics.note(place.verdict, byteCount: bytes.byteCount, from: udpSource)
        if place.verdict == .restart, mayBeSecondFeed(header) {
            noteSecondFeed(bytes, header, device: place.device, udpSource: udpSource, arrival: arrival)
        }
        lastArrival = max(lastArrival, arrival)
        if place.verdict != .late, place.verdict != .duplicate { uptimeMilliseconds = header.uptimeMilliseconds }
        return place
    }
}
