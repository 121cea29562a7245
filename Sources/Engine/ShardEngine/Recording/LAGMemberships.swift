// Finds the polls at which an agent's ports join and leave LAGs. The leader sees only the state at its own polls, and
// nothing while it is absent, so the history records these changes for it.

internal import AgentRecords
internal import Bytes

/// Times are nanoseconds since the Unix epoch.
struct LAGMemberships: Sendable {
    private struct Membership {
        let lag: UInt32?
        let since: Int64
        /// The first poll since the latest LAG record that has shown the port up.
        var omittedSince: Int64?
        /// The latest LAG record; `since` for a port without a LAG.
        var lastConfirmed: Int64
        /// The port's latest poll, and the time since the one before.
        var lastPoll: (arrival: Int64, interval: Int64) = (0, 0)

        init(lag: UInt32?, since: Int64) {
            self.lag = lag
            self.since = since
            lastConfirmed = since
        }

        /// Whether a further poll has confirmed that the record is missing.
        var isOmittedRepeatedly: Bool { omittedSince ?? .max < lastPoll.arrival }

        /// Whether a record that followed the latest poll may have expired unnoticed.
        func followsGap(_ arrival: Int64) -> Bool {
            (arrival - lastPoll.arrival) / LAGMemberships.intervalsOfGap > lastPoll.interval
        }
    }

    /// The first poll that this shard has seen. A snapshot has earlier ones, but not this state.
    private var start: Int64?
    /// By ifIndex, for the ports that have been in a LAG.
    private var ports: [UInt32: Membership] = [:]

    /// A longer time without a poll means that at least one was lost.
    private static let intervalsOfGap: Int64 = 2

    var isEmpty: Bool { ports.isEmpty }

    mutating func notePoll(at arrival: Int64) {
        if start == nil { start = arrival }
    }

    /// - Parameters:
    ///   - record: the port's latest LAG record, unless that has expired or is from before the restart.
    ///   - restart: the agent's latest.
    mutating func follow(
        _ poll: PortReading, _ record: LAGRecord?, of agent: IPAddress, restart: Int64, at arrival: Int64
    ) -> LAGChange? {
        let known: Membership? = ports[poll.ifIndex]
        defer {
            ports[poll.ifIndex]?.lastPoll = (arrival, known.map { arrival - $0.lastPoll.arrival } ?? poll.interval)
        }
        let new: Membership
        if let record, record.lag != poll.ifIndex {
            guard record.lag != known?.lag else {
                noteOmission(in: poll, after: record, at: arrival)
                return nil
            }
            new = Membership(lag: record.lag, since: record.arrival)
        } else {
            // Some agents omit the record while a member is down.
            guard let known, known.lag != nil, poll.isUp else { return nil }
            let isFirstSinceRestart: Bool = (known.omittedSince ?? known.since) < restart
            guard !isFirstSinceRestart, !known.followsGap(arrival) else {
                // The record may follow in the next datagram.
                if isFirstSinceRestart || !known.isOmittedRepeatedly { ports[poll.ifIndex]?.omittedSince = arrival }
                return nil
            }
            new = Membership(lag: nil, since: known.omittedSince ?? arrival)
        }
        guard known != nil || ports.count < Limits.sourcesPerAgent else { return nil }
        ports[poll.ifIndex] = new
        guard let former = known ?? membership(before: poll, at: arrival) else { return nil }
        return LAGChange(
            agent: agent, ifIndex: poll.ifIndex, former: former.lag, formerSince: former.since,
            formerUntil: former.lastConfirmed, lag: new.lag, time: new.since)
    }

    /// The record may come in another datagram than the poll. A port has left only when it expires, but then since the
    /// first poll without it.
    private mutating func noteOmission(in poll: PortReading, after record: LAGRecord, at arrival: Int64) {
        let earlier: Int64? = ports[poll.ifIndex]?.omittedSince.flatMap { $0 > record.arrival ? $0 : nil }
        let isOmitted: Bool = poll.isUp && arrival > record.arrival
        ports[poll.ifIndex]?.omittedSince = earlier ?? (isOmitted ? arrival : nil)
        ports[poll.ifIndex]?.lastConfirmed = record.arrival
    }

    /// The state of a port before its first LAG record; nil if that record may only have been late.
    private func membership(before poll: PortReading, at arrival: Int64) -> Membership? {
        guard let start, poll.interval > 0 else { return nil }
        let previousPoll: Int64 = arrival - poll.interval
        return previousPoll - start >= poll.interval ? Membership(lag: nil, since: start) : nil
    }
}

extension Shard {
    /// Called after the samples of a datagram that has polled ports.
    @inline(never)
    func recordLAGChanges(of agent: Agent, _ recording: Recording, at arrival: Int64) {
        agent.lagMemberships.notePoll(at: arrival)
        guard agent.reports(.aggregate) || !agent.lagMemberships.isEmpty else { return }
        let view = AgentView(agent, at: Instant(nanoseconds: arrival), of: self)
        for poll in recording.ports {
            guard let source = agent.source(ofInterface: poll.ifIndex) else { continue }
            let record: LAGRecord? = view.lagRecord(ofSource: source, polled: arrival)
            let change: LAGChange? = agent.lagMemberships.follow(
                poll, record, of: agent.address, restart: agent.lastStart, at: arrival)
            if let change { recording.recorder.record(change) }
        }
    }
}
