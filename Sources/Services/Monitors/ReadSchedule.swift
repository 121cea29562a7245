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
    /// The usual polling interval, and a time in which most problems show their recovery.
    private static let watch = (period: 20 / FabricMonitor.intervalSeconds, length: 600 / FabricMonitor.intervalSeconds)

    /// New agents, and as many others as the budget allows. Those with a port that has gone down or up come first.
    mutating func select(changed: [IPAddress], among all: [DeviceState]) -> [IPAddress] {
        let budget = max(Self.changedAgentsMin, all.count / Self.pollsPerRoundOfChanges + 1)
        let urgent = Set(all.filter { $0.ports.contains(where: \.counters.hasChanged) }.map(\.agent))
        let waiting = changed.map { (agent: $0, read: urgent.contains($0) ? 0 : turns[$0]?.read ?? 0) }
        let selected = waiting.ordered { $0.read < $1.read }.prefix(budget + waiting.count { $0.read == 0 }).map(
            \.agent)
        for agent in selected { turns[agent, default: Turns()].read = poll }
        return selected
    }

    /// Those whose turn it is, and up to as many that have or had a problem. Call it once per periodic poll.
    mutating func nextCompared(among all: [IPAddress], problems: [FabricProblem], roundSeconds: Int) -> [IPAddress] {
        poll += 1
        for case let agent? in problems.flatMap({ [$0.location.agent, $0.peer?.agent] }) { watch(agent) }
        let waiting = all.map { (agent: $0, turns: turns[$0] ?? Turns()) }.ordered {
            $0.turns.compared < $1.turns.compared
        }
        if turns.count > 2 * all.count { turns = Dictionary(waiting.map { ($0, $1) }) { $1 } }
        let count = all.count * FabricMonitor.intervalSeconds / roundSeconds + 1
        let watched = waiting.dropFirst(count).filter { _, turns in
            turns.watched > poll && poll - turns.compared >= Self.watch.period
        }
        let selected = (waiting.prefix(count) + watched.prefix(count)).map(\.agent)
        for agent in selected { turns[agent, default: Turns()].compared = poll }
        return selected
    }

    mutating func watch(_ agent: IPAddress) { turns[agent, default: Turns()].watched = poll + Self.watch.length }
}
