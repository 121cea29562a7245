// Decides whose samples one rule scans. A switch is scanned for a while after its signs have risen. Steady signs, as
// of multicast video or a standby port, are then harmless, and only checked again in turns.

internal import AgentRecords
package import Bytes

package struct ForwardingScan: Sendable {
    package let agents: [IPAddress]
    package let interval: Range<Int64>
    /// Whether all shards have responded. Only then is the absence of traffic evidence.
    package var isComplete: Bool

    package var window: Int64 { interval.upperBound - interval.lowerBound }
    package var step: Int64 { window / Int64(SampledRate.stepCount) }
    var time: Int64 { interval.upperBound }
}

struct SuspectSwitches: Sendable {
    private struct Entry {
        /// The latest level of its signs, and the one that a rise is compared with.
        var level: UInt32 = 0, knownLevel: UInt32 = 0
        /// When it last had signs, when they last rose, and when it was last scanned.
        var seen: Int64 = 0, risen: Int64 = 0, scanned: Int64 = 0
        /// When a scan or an incident last pointed to it.
        var implicated: Int64 = 0

        mutating func acceptLevel() { knownLevel = level }
    }

    private var entries: [IPAddress: Entry] = [:]
    private var lastScan: Int64 = 0, lastTurn: Int64 = 0

    private static let riseFactor: Double = 1.5
    /// The switches of one scan: implicated ones, those whose signs have risen, and steady ones.
    private static let countMax = (implicated: 128, risen: 64, steady: 16)
    private static let turnPeriod: Int64 = 30 * second
    /// Signs from counters pause between polls.
    private static let lifetime: Int64 = 180 * second
    private static let scansPerWindow: (searching: Int64, settled: Int64) = (8, 3)

    mutating func note(_ level: UInt32, of agent: IPAddress, at now: Int64) {
        guard level > 0 else { return }
        var entry: Entry = entries[agent] ?? Entry()
        if Double(level) > Self.riseFactor * Double(entry.knownLevel) {
            entry.knownLevel = level
            entry.risen = now
        }
        entry.level = level
        entry.seen = now
        entries[agent] = entry
    }

    mutating func implicate(_ agents: some Sequence<IPAddress>, at now: Int64) {
        for agent in agents { entries[agent, default: Entry()].implicated = now }
    }

    /// Whether its signs have risen since a time, and remain.
    func hasRisen(_ agent: IPAddress, since start: Int64) -> Bool { entries[agent]?.risen ?? .min >= start }

    func level(of agent: IPAddress) -> UInt32 { entries[agent]?.level ?? 0 }

    func awaitsScan(_ agent: IPAddress) -> Bool { entries[agent].map { $0.scanned < $0.risen } ?? false }

    /// nil if no scan is due.
    /// - Parameter isSettled: whether it only has to follow confirmed faults, whose many samples are costly to scan.
    mutating func nextScan(in report: FabricReport, isSettled: Bool) -> ForwardingScan? {
        let now: Int64 = report.time
        entries = entries.filter { abs(now - max($1.seen, $1.implicated)) < Self.lifetime }
        let isTurnDue: Bool = abs(now - lastTurn) >= Self.turnPeriod
        var (implicated, risen, steady): ([IPAddress], [IPAddress], [IPAddress]) = ([], [], [])
        for (agent, entry) in entries.ordered(by: { ($0.value.scanned, $0.key) < ($1.value.scanned, $1.key) }) {
            let window: Int64 = report.scanWindow(of: agent)
            if abs(now - entry.implicated) < window {
                implicated.append(agent)
            } else if abs(now - entry.risen) < 2 * window || entry.scanned < entry.risen {
                risen.append(agent)
            } else if isTurnDue, abs(now - entry.seen) < Self.turnPeriod {
                steady.append(agent)
            }
        }
        steady = Array(steady.prefix(Self.countMax.steady))
        let agents: [IPAddress] =
            implicated.prefix(Self.countMax.implicated) + risen.prefix(Self.countMax.risen) + steady
        guard let window = agents.map(report.scanWindow).max(), now > window else { return nil }
        let scanCount: Int64 = isSettled ? Self.scansPerWindow.settled : Self.scansPerWindow.searching
        guard abs(now - lastScan) >= window / scanCount else { return nil }
        lastScan = now
        if !steady.isEmpty { lastTurn = now }
        for agent in steady { entries[agent]?.acceptLevel() }
        return ForwardingScan(agents: agents, interval: now - window..<now, isComplete: report.isComplete)
    }

    mutating func note(_ scan: ForwardingScan) {
        for agent in scan.agents { entries[agent]?.scanned = scan.time }
    }
}

extension FabricReport {
    /// Convergence and bursts are shorter, and a page should take no more than three polls.
    private static let scanWindows: ClosedRange<Int64> = 12 * second...60 * second

    /// Since when the shards know an agent.
    package func firstArrival(of agent: IPAddress) -> Int64 {
        survey.inventory.indexOfAgent[agent].map { survey.inventory.devices[$0].firstArrival } ?? time
    }

    /// Two polling intervals, in steps of complete seconds.
    func scanWindow(of agent: IPAddress) -> Int64 {
        let unit: Int64 = Int64(SampledRate.stepCount) * second
        let window: Int64 = 2 * liveness.pollingInterval(agent) / unit * unit
        return min(max(window, Self.scanWindows.lowerBound), Self.scanWindows.upperBound)
    }
}
