// Decides whose ports a poll reads in a fabric that is too large to read at once. Counters change all the time without
// being news, so the agents take turns at having them compared.

internal import AgentRecords
internal import Bytes
internal import FabricHealth

struct ReadSchedule {
    /// In polls since the start; 0 for never.
    private struct Turns {
        var read = 0, compared = 0
        var firstRead: Int?
        /// Until when it is compared more often.
        var watched = 0
        /// As it was read.
        var revision: DeviceRevision?
    }

    private struct WaitingAgent {
        let agent: IPAddress
        let read: Int
        let canWait: Bool, hasFlapped: Bool
    }

    struct Selection {
        /// The agents all of whose changes are read.
        let complete: [IPAddress]
        /// Others whose frames are read while their remaining changes wait.
        let framesFirst: Set<IPAddress>
    }

    private var turns: [IPAddress: Turns] = [:]
    /// Of the last selection. They retain their position in the queue.
    private var framesFirst: Set<IPAddress> = []
    private var poll = 1, comparingPolls = 1
    /// Whether the next poll should follow at once, because many agents may have new links.
    private(set) var isCatchingUp = false
    /// Whether that is because of new agents. Their polls are the longest, so other work waits for them.
    private(set) var isReadingNewAgents = false
    /// Each poll without a pause takes one, and others return half, so endless changes cannot occupy the leader.
    private var credit = ReadSchedule.creditMax

    /// While the ports of many agents change, as after a start, a poll reads up to a quarter of them.
    private static let pollsPerRoundOfChanges = 4
    /// Reading frames takes from that share, because a new link waits for up to two polls.
    private static let frameReadsPerFullRead = 6
    /// New hosts give way to new links for this long after an agent was read.
    private static let hostPollsMax = 30
    private static let pollsUntilEstablished = 120 / FabricMonitor.intervalSeconds
    private static let creditMax = 120.0
    private static let changedAgentsMin = 500
    /// A new leader knows nothing of silent loss.
    private static let firstRoundSeconds = 60
    /// The usual polling interval, and a time in which most problems show their recovery.
    private static let watch = (period: 20 / FabricMonitor.intervalSeconds, length: 600 / FabricMonitor.intervalSeconds)

    /// New agents, all whose frames may show new links, and as many others as the budget allows. Among those, the ones
    /// with a port that has gone down or up come first, and the ones with only new hosts last.
    mutating func select(changed: Set<IPAddress>, among all: [DeviceState], canReadFramesFirst: (IPAddress) -> Bool)
        -> Selection
    {
        var unseen = changed
        var immediate: [IPAddress] = []
        var waiting: [WaitingAgent] = []
        var framesFirst: Set<IPAddress> = []
        for index in all.indices where unseen.remove(all[index].agent) != nil {
            let device = all[index]
            let known = turns[device.agent] ?? Turns()
            let hasOnlyNewHosts = device.revision?.differsOnlyInHosts(from: known.revision) != false
            // Only its changed ports are read, so waiting would save next to nothing.
            let hasOnlyNewFrames = device.revision?.ports == known.revision?.ports
            if known.read == 0 || hasOnlyNewFrames && !hasOnlyNewHosts {
                immediate.append(device.agent)
                continue
            }
            let mayHaveNewLinks = device.revision?.differsInLinks(from: known.revision) == true
            if mayHaveNewLinks, canReadFramesFirst(device.agent) { framesFirst.insert(device.agent) }
            let canWait = hasOnlyNewHosts && poll - known.read <= Self.hostPollsMax
            let hasFlapped = device.ports.contains(where: \.counters.hasChanged)
            waiting.append(
                WaitingAgent(agent: device.agent, read: known.read, canWait: canWait, hasFlapped: hasFlapped))
        }
        waiting = waiting.ordered { $0.canWait == $1.canWait ? $0.read < $1.read : $1.canWait }
        let capacity = max(Self.changedAgentsMin, all.count / Self.pollsPerRoundOfChanges + 1)
        let used = (immediate.count + framesFirst.count) / Self.frameReadsPerFullRead
        let budget = max(Self.changedAgentsMin, capacity - used)
        let postponed = waiting.dropFirst(budget)
        let isBusy = immediate.count > capacity || postponed.first?.canWait == false
        isCatchingUp = credit >= 1 && isBusy
        credit = isCatchingUp ? credit - 1 : min(credit + 0.5, Self.creditMax)
        let due = (postponed.filter(\.hasFlapped).prefix(capacity) + waiting.prefix(budget)).map(\.agent)
        self.framesFirst = framesFirst.subtracting(due)
        isReadingNewAgents = isCatchingUp && !self.framesFirst.isEmpty
        return Selection(complete: immediate + due, framesFirst: self.framesFirst)
    }

    mutating func note(_ reading: FabricReading) {
        for changes in reading.portChanges { note(read: changes.agent, at: changes.revision) }
        for device in reading.devices {
            note(read: device.agent, at: device.revision)
            if device.series.count == device.ports.count { turns[device.agent]?.compared = poll }
        }
        framesFirst = []
    }

    private mutating func note(read agent: IPAddress, at revision: DeviceRevision?) {
        if !framesFirst.contains(agent) { turns[agent, default: Turns()].read = poll }
        turns[agent]?.revision = revision
        if turns[agent]?.firstRead == nil { turns[agent]?.firstRead = poll }
    }

    /// Those whose turn it is, and up to as many that have or had a problem. Call it once per periodic poll.
    /// New links take precedence. While new agents are being read, only the established ones have turns.
    mutating func nextCompared(among all: [IPAddress], problems: [FabricProblem], roundSeconds: Int) -> [IPAddress] {
        poll += 1
        guard !isCatchingUp || poll.isMultiple(of: Self.pollsPerRoundOfChanges) else { return [] }
        for case let agent? in problems.flatMap({ [$0.location.agent, $0.peer?.agent] }) { watch(agent) }
        var waiting = all.map { (agent: $0, turns: turns[$0] ?? Turns()) }.ordered {
            $0.turns.compared < $1.turns.compared
        }
        if turns.count > 2 * all.count { turns = Dictionary(waiting.map { ($0, $1) }) { $1 } }
        if isReadingNewAgents {
            waiting.removeAll { poll - ($0.turns.firstRead ?? poll) < Self.pollsUntilEstablished }
        } else {
            comparingPolls += 1
        }
        let isFirstRound = comparingPolls * FabricMonitor.intervalSeconds <= Self.firstRoundSeconds
        let seconds = isFirstRound ? min(roundSeconds, Self.firstRoundSeconds) : roundSeconds
        let count = waiting.count * FabricMonitor.intervalSeconds / seconds + 1
        let watched = waiting.dropFirst(count).filter { _, turns in
            turns.watched > poll && poll - turns.compared >= Self.watch.period
        }
        return (waiting.prefix(count) + watched.prefix(count)).map(\.agent)
    }

    mutating func watch(_ agent: IPAddress) { turns[agent, default: Turns()].watched = poll + Self.watch.length }
}
