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
    }

    private var turns: [IPAddress: Turns] = [:]
    private var poll = 1

    /// While much changes, as after a start, each agent is read with every fourth poll.
    private static let pollsPerRoundOfChanges = 4
    private static let changedAgentsMin = 500
    /// A new leader knows nothing of silent loss.
    private static let firstRoundSeconds = 60
    /// The usual polling interval, and a time in which most problems show their recovery.
    private static let watch = (period: 20 / FabricMonitor.intervalSeconds, length: 600 / FabricMonitor.intervalSeconds)

    /// New agents, and as many others as the budget allows. Those with a port that has gone down or up come first.
    func select(changed: [IPAddress], among all: [DeviceState]) -> [IPAddress] {
        let budget = max(Self.changedAgentsMin, all.count / Self.pollsPerRoundOfChanges + 1)
        let flapped = Set(all.filter { $0.ports.contains(where: \.counters.hasChanged) }.map(\.agent))
        let waiting = changed.map { (agent: $0, read: turns[$0]?.read ?? 0) }.ordered { $0.read < $1.read }
        let count = budget + waiting.count { $0.read == 0 }
        let urgent = waiting.dropFirst(count).filter { flapped.contains($0.agent) }
        return (urgent.prefix(budget) + waiting.prefix(count)).map(\.agent)
    }

    mutating func note(read devices: [DeviceState]) {
        for device in devices {
            turns[device.agent, default: Turns()].read = poll
            if device.series.count == device.ports.count { turns[device.agent]?.compared = poll }
        }
    }

    /// Those whose turn it is, and up to as many that have or had a problem. Call it once per periodic poll.
    mutating func nextCompared(among all: [IPAddress], problems: [FabricProblem], roundSeconds: Int) -> [IPAddress] {
        poll += 1
        for case let agent? in problems.flatMap({ [$0.location.agent, $0.peer?.agent] }) { watch(agent) }
        let waiting = all.map { (agent: $0, turns: turns[$0] ?? Turns()) }.ordered {
            $0.turns.compared < $1.turns.compared
        }
        if turns.count > 2 * all.count { turns = Dictionary(waiting.map { ($0, $1) }) { $1 } }
        let isFirstRound = poll * FabricMonitor.intervalSeconds <= Self.firstRoundSeconds
        let seconds = isFirstRound ? min(roundSeconds, Self.firstRoundSeconds) : roundSeconds
        let count = all.count * FabricMonitor.intervalSeconds / seconds + 1
        let watched = waiting.dropFirst(count).filter { _, turns in
            turns.watched > poll && poll - turns.compared >= Self.watch.period
        }
        return (waiting.prefix(count) + watched.prefix(count)).map(\.agent)
    }

    mutating func watch(_ agent: IPAddress) { turns[agent, default: Turns()].watched = poll + Self.watch.length }
}
