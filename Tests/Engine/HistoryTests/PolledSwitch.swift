// The polls of one switch, and what happens to it meanwhile.

import AgentCoverage
import AgentRecords
import Bytes
import Labels
import SeededRandom

@testable import History

struct PolledSwitch {
    enum Change: CaseIterable {
        /// Port 4 gets another speed, or another name.
        case speed, portName
        case hostName
        /// Ports 1 and 4 exchange their ifIndexes in a restart.
        case numbering
    }

    struct Poll {
        let time: Int64
        /// Empty for a poll without rates.
        let points: [PortPoint]
        let profile: AgentProfile
        let namesSince: Int64
    }

    /// Ports 1 and 2 are the members of LAG 3.
    static let ifIndexes: ClosedRange<UInt32> = 1...4

    private(set) var polls: [Poll] = []
    /// What the leader records.
    private(set) var past = SwitchPast()
    private(set) var names: [UInt32: Dated<[String]>] = [:]
    private var hostName: String = "leaf"
    private var namesSince: Int64
    private var gigabitsOfLastPort: Float = 10

    /// Some polls are missing, and some show a jump of the counter.
    /// - Parameter changes: in order of time.
    init(
        during times: Range<Int64>, changes: [(time: Int64, change: Change)], outage: Range<Int64>,
        using random: inout SeededGenerator
    ) {
        namesSince = times.lowerBound
        for ifIndex in Self.ifIndexes { names[ifIndex] = Dated(["swp\(ifIndex)"]) }
        var pending = changes[...]
        let period: Int64 = [20, 30, 30, 120][Int.random(in: 0..<4, using: &random)] * second
        var time: Int64 = times.lowerBound + Int64.random(in: 0..<period, using: &random)
        while time < times.upperBound {
            let end: Int64 = time + period + Int64.random(in: -200..<200, using: &random) * PortPoint.millisecond
            defer { time = end }
            var rates: [Float] = (0..<3).map { _ in Float.random(in: 1e6..<1e8, using: &random) }
            rates.insert(rates[0] + rates[1], at: 2)
            if Int.random(in: 0..<100, using: &random) == 0 { rates[3] = 1e11 }
            let isLost: Bool = Int.random(in: 0..<50, using: &random) == 0
            guard !isLost, !outage.contains(end) else { continue }
            let change: Change? = pending.first?.time ?? .max <= end ? pending.removeFirst().change : nil
            if let change { apply(change, at: end) }
            let hasRates: Bool = change != .numbering && !outage.contains(time)
            let points: [PortPoint] = zip(Self.ifIndexes, rates).map { ifIndex, rate in
                PortPoint(ifIndex, rate: rate, gigabits: ifIndex == 4 ? gigabitsOfLastPort : 10, during: time..<end)
            }
            polls.append(Poll(time: end, points: hasRates ? points : [], profile: profile, namesSince: namesSince))
        }
    }

    private var profile: AgentProfile {
        AgentProfile(hostName: hostName, ports: names.mapValues { $0.last[0] })
    }

    private mutating func apply(_ change: Change, at time: Int64) {
        if change != .speed { namesSince = time }
        switch change {
        case .speed: gigabitsOfLastPort = gigabitsOfLastPort == 10 ? 1 : 10
        case .portName: names[4]?.set(["renamed\(polls.count)"], from: time)
        case .hostName: hostName += "-new"
        case .numbering:
            let former: [UInt32: [String]] = names.mapValues(\.last)
            let moves: [UInt32: UInt32] = [1: 4, 4: 1]
            for (old, new) in moves { names[new]?.set(former[old] ?? [], from: time) }
            past.append(Renumbering(period: time...time, moves: moves))
        }
    }
}

extension AgentProfile {
    init(hostName: String, ports: [UInt32: String]) {
        self.init()
        self.hostName = hostName
        interfaceNames = InterfaceNames(ordered: ports.sorted { $0.key < $1.key })
    }
}

extension PortPoint {
    /// - Parameter rate: in bytes per second.
    init(_ ifIndex: UInt32, rate: Float, gigabits: Float = 10, during interval: Range<Int64>) {
        var values = PortPoint.Values.zero
        values[0] = rate
        values[1] = rate / 3
        values[4] = values[0] / (1.25e6 * gigabits)
        values[5] = values[1] / (1.25e6 * gigabits)
        self.init(ifIndex: ifIndex, interval: interval, means: values, maxima: values)
    }
}

/// The dated facts of a leader that has seen every change.
struct KnownPortNames: DatedFactSource {
    let byAgent: [IPAddress: [UInt32: Dated<[String]>]]

    func facts(for needs: FactNeeds, during interval: Range<Int64>) -> PastFacts? { nil }
    func portNames(of agent: IPAddress) -> [UInt32: Dated<[String]>] { byAgent[agent] ?? [:] }
}
