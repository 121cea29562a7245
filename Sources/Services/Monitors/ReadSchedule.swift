// Decides whose ports a poll reads in a fabric that is too large to read at once. Counters change all the time without
// being news, so the agents take turns at having them compared.

internal import Bytes
internal import FabricHealth
internal import ShardEngine

struct ReadSchedule {
    /// In polls since the start; 0 for never.
    private struct Turns {
        var read = 0, compared = 0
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

    private var turns: [IPAddress: Turns] = [:]
    private var poll = 1, comparingPolls = 1
    /// Whether the next poll should follow at once, because many agents may have new links.
    private(set) var isCatchingUp = false
    /// Each such poll takes one, and each other one returns half, so endless changes cannot occupy the leader.
    private var credit = ReadSchedule.creditMax

    /// While the ports of many agents change, as after a start, each is read with every fourth poll.
    private static let pollsPerRoundOfChanges = 4
    /// New hosts give way to new links for this long after an agent was read.
    private static let hostPollsMax = 30
    private static let creditMax = 60.0
    private static let changedAgentsMin = 500
    /// A new leader knows nothing of silent loss.
    private static let firstRoundSeconds = 60
    /// The usual polling interval, and a time in which most problems show their recovery.
    private static let watch = (period: 20 / FabricMonitor.intervalSeconds, length: 600 / FabricMonitor.intervalSeconds)

    /// New agents, all whose frames may show new links, and as many others as the budget allows. Among those, the ones
    /// with a port that has gone down or up come first, and the ones with only new hosts last.
    mutating func select(changed: Set<IPAddress>, among all: [DeviceState]) -> [IPAddress] {
        let budget = max(Self.changedAgentsMin, all.count / Self.pollsPerRoundOfChanges + 1)
        var unseen = changed
        var immediate: [IPAddress] = []
        var waiting: [WaitingAgent] = []
        for device in all where unseen.remove(device.agent) != nil {
            let known = turns[device.agent] ?? Turns()
            let hasOnlyNewHosts = device.revision?.differsOnlyInHosts(from: known.revision) != false
            // Only its changed ports are read, so waiting would save next to nothing.
            let hasOnlyNewFrames = device.revision?.ports == known.revision?.ports
            if known.read == 0 || hasOnlyNewFrames && !hasOnlyNewHosts {
                immediate.append(device.agent)
                continue
            }
            let canWait = hasOnlyNewHosts && poll - known.read <= Self.hostPollsMax
            let hasFlapped = device.ports.contains(where: \.counters.hasChanged)
            waiting.append(
                WaitingAgent(agent: device.agent, read: known.read, canWait: canWait, hasFlapped: hasFlapped))
        }
        waiting = waiting.ordered { $0.canWait == $1.canWait ? $0.read < $1.read : $1.canWait }
        let postponed = waiting.dropFirst(budget)
        let isBusy = immediate.count > budget || postponed.first?.canWait == false
        isCatchingUp = credit >= 1 && isBusy
        credit = isCatchingUp ? credit - 1 : min(credit + 0.5, Self.creditMax)
        return immediate + (postponed.filter(\.hasFlapped).prefix(budget) + waiting.prefix(budget)).map(\.agent)
    }

    mutating func note(_ reading: FabricReading) {
        for changes in reading.portChanges { note(read: changes.agent, at: changes.revision) }
        for device in reading.devices {
            note(read: device.agent, at: device.revision)
            if device.series.count == device.ports.count { turns[device.agent]?.compared = poll }
        }
    }

    private mutating func note(read agent: IPAddress, at revision: DeviceRevision?) {
        turns[agent, default: Turns()].read = poll
        turns[agent]?.revision = revision
    }

    /// Those whose turn it is, and up to as many that have or had a problem. Call it once per periodic poll.
    /// New links take precedence.
    mutating func nextCompared(among all: [IPAddress], problems: [FabricProblem], roundSeconds: Int) -> [IPAddress] {
        poll += 1
        guard !isCatchingUp || poll.isMultiple(of: Self.pollsPerRoundOfChanges) else { return [] }
        for case let agent? in problems.flatMap({ [$0.location.agent, $0.peer?.agent] }) { watch(agent) }
        let waiting = all.map { (agent: $0, turns: turns[$0] ?? Turns()) }.ordered {
            $0.turns.compared < $1.turns.compared
        }
        if turns.count > 2 * all.count { turns = Dictionary(waiting.map { ($0, $1) }) { $1 } }
        comparingPolls += 1
        let isFirstRound = comparingPolls * FabricMonitor.intervalSeconds <= Self.firstRoundSeconds
        let seconds = isFirstRound ? min(roundSeconds, Self.firstRoundSeconds) : roundSeconds
        let count = all.count * FabricMonitor.intervalSeconds / seconds + 1
        let watched = waiting.dropFirst(count).filter { _, turns in
            turns.watched > poll && poll - turns.compared >= Self.watch.period
        }
        return (waiting.prefix(count) + watched.prefix(count)).map(\.agent)
    }

    mutating func watch(_ agent: IPAddress) { turns[agent, default: Turns()].watched = poll + Self.watch.length }
}
