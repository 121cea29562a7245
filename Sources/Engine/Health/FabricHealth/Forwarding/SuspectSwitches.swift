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
        /// The latest scan after which a fault was about to be confirmed at it.
        var emerged: Int64 = 0

        /// It lasts until the next scan, however long a flood delays that.
        var isEmerging: Bool { emerged > 0 && emerged == scanned }

        mutating func acceptLevel() { knownLevel = level }
    }

    private struct Series {
        var lastScan: Int64 = 0, lastTurn: Int64 = 0
    }

    private var entries: [IPAddress: Entry] = [:]
    /// The scans of most switches, and of those whose longer polling interval would delay them.
    private var series: [Series] = [Series(), Series()]

    /// Sampling noise does not lower a level by `fallFactor`.
    private static let riseFactor: Double = 1.5, fallFactor: Double = 4
    /// The switches of one scan: implicated ones, these together with those whose signs have risen, and steady ones.
    private static let countMax = (implicated: 128, urgent: 192, steady: 16)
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
        if Self.fallFactor * Double(level) < Double(entry.knownLevel) { entry.acceptLevel() }
        entry.seen = now
        entries[agent] = entry
    }

    mutating func noteRise(of agent: IPAddress, at now: Int64) {
        entries[agent, default: Entry()].risen = now
        entries[agent]?.seen = now
    }

    mutating func implicate(_ agents: some Sequence<IPAddress>, at now: Int64) {
        for agent in agents { entries[agent, default: Entry()].implicated = now }
    }

    /// Whether its signs have risen since a time, and remain.
    func hasRisen(_ agent: IPAddress, since start: Int64) -> Bool { entries[agent]?.risen ?? .min >= start }

    func level(of agent: IPAddress) -> UInt32 { entries[agent]?.level ?? 0 }

    func awaitsScan(_ agent: IPAddress) -> Bool { entries[agent].map { $0.scanned < $0.risen } ?? false }

    func isEmerging(at agent: IPAddress) -> Bool { entries[agent]?.isEmerging ?? false }

    func isImplicated(_ agent: IPAddress, in report: FabricReport) -> Bool {
        guard let entry = entries[agent] else { return false }
        return abs(report.time - entry.implicated) < report.scanWindow(of: agent)
    }

    /// nil if no scan is due.
    mutating func nextScan(in report: FabricReport, hasFaults: Bool) -> ForwardingScan? {
        let now: Int64 = report.time
        entries = entries.filter { abs(now - max($1.seen, $1.implicated, $1.emerged)) < Self.lifetime }
        // The many samples of confirmed faults are costly to scan.
        let isSettled: Bool = hasFaults && !entries.values.contains { $0.isEmerging }
        let scanCount: Int64 = isSettled ? Self.scansPerWindow.settled : Self.scansPerWindow.searching
        let limit: Int64 = sharedWindow(in: report)
        let order: [Int] = series[0].lastScan <= series[1].lastScan ? [0, 1] : [1, 0]
        for index in order {
            let members: [IPAddress] = entries.keys.filter { (report.scanWindow(of: $0) <= limit) == (index == 0) }
            let isTurnDue: Bool = abs(now - series[index].lastTurn) >= Self.turnPeriod
            let (urgent, steady) = select(among: members, isTurnDue: isTurnDue, in: report)
            let agents: [IPAddress] = urgent + steady
            guard let window = agents.map(report.scanWindow).max(), now > window else { continue }
            guard abs(now - series[index].lastScan) >= window / scanCount else { continue }
            series[index].lastScan = now
            if !steady.isEmpty { series[index].lastTurn = now }
            for agent in steady { entries[agent]?.acceptLevel() }
            return ForwardingScan(agents: agents, interval: now - window..<now, isComplete: report.isComplete)
        }
        return nil
    }

    /// The longest window among the switches that have to be scanned together. Only its links can show that a switch
    /// takes no part in the fault of the others.
    private func sharedWindow(in report: FabricReport) -> Int64 {
        let involved: [IPAddress] = entries.keys.filter { agent in
            isImplicated(agent, in: report) || report.survey.linksOfSwitch[agent]?.isEmpty != false
        }
        let shortest: Int64 = entries.keys.map(report.scanWindow).min() ?? 0
        return involved.map(report.scanWindow).max() ?? shortest
    }

    /// Those that have waited longest come first.
    private func select(among agents: [IPAddress], isTurnDue: Bool, in report: FabricReport)
        -> (urgent: [IPAddress], steady: [IPAddress])
    {
        let now: Int64 = report.time
        var (implicated, risen, steady): ([IPAddress], [IPAddress], [IPAddress]) = ([], [], [])
        func turn(_ agent: IPAddress) -> (Int64, IPAddress) { (entries[agent]?.scanned ?? 0, agent) }
        for agent in agents.ordered(by: { turn($0) < turn($1) }) {
            guard let entry = entries[agent] else { continue }
            let window: Int64 = report.scanWindow(of: agent)
            let isRecent: Bool = abs(now - entry.risen) < 2 * window || abs(now - entry.emerged) < window
            if isImplicated(agent, in: report) {
                implicated.append(agent)
            } else if isRecent || entry.isEmerging || awaitsScan(agent) {
                risen.append(agent)
            } else if isTurnDue, abs(now - entry.seen) < Self.turnPeriod {
                steady.append(agent)
            }
        }
        let urgent: [IPAddress] = Array(implicated.prefix(Self.countMax.implicated)) + risen
        return (Array(urgent.prefix(Self.countMax.urgent)), Array(steady.prefix(Self.countMax.steady)))
    }

    mutating func note(_ scan: ForwardingScan, emergingAt agents: Set<IPAddress>) {
        for agent in scan.agents { entries[agent]?.scanned = scan.time }
        for agent in agents { entries[agent, default: Entry()].emerged = scan.time }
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
