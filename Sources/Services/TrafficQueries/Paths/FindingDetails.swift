// Reads the exact times, the flows and the reasons of the worst findings. Each takes some short scans of the history.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import FlowLanguage
internal import History
internal import Monitors
internal import QueryScope

struct FindingDetails {
    let reader: TrafficReader
    let survey: FabricSurvey
    let interval: Range<Int64>
    /// Selects the traffic whose drops the verdict has.
    let filter: SampleFilter?

    /// The number of faults whose drops are dated, and of occurrences that are examined.
    private static let examinedMax: Int = 8
    private static let flowsMax: Int = 5
    private static let stepsMax: Int64 = 3_600
    /// Agents delay samples and notifications differently.
    private static let delayMax: Int64 = second
    /// Samples of drops are sparse, so only a longer pause ends an occurrence.
    private static let pauseMax: Int64 = 30 * second

    func add(to verdict: inout PathVerdict) async throws {
        for blackHole in verdict.findings.filter({ $0.blockedVLAN != nil }).prefix(Self.examinedMax) {
            verdict.dismiss(blackHole.fault, ifOutside: try await vlans(onLinkOf: blackHole))
        }
        verdict.rank()
        let drops = verdict.findings.indices.filter { verdict.findings[$0].kind == .drops }.prefix(Self.examinedMax)
        for index in drops.reversed() {
            verdict.findings.replaceSubrange(index...index, with: try await occurrences(of: verdict.findings[index]))
        }
        verdict.rank()
        for index in indicesToExamine(verdict.findings) {
            let polling: Int64 = verdict.pollingInterval(at: verdict.findings[index].location)
            try await examine(&verdict.findings[index], pollingInterval: polling)
        }
    }

    /// The VLANs in which either end has received the traffic; none for a link, all of whose traffic counts.
    private func vlans(onLinkOf finding: FabricProblem) async throws -> Set<Int> {
        guard let filter else { return [] }
        let traffic = RecordedTraffic(reader, interval)
        var vlans: Set<Int> = []
        for end in [finding.location, finding.peer] {
            guard let agent = end?.agent, let ifIndex = end?.ifIndex else { continue }
            let input = PathVerdict.Port(agent: agent, ifIndex: ifIndex, isOutput: false)
            let isAtPort: SampleFilter = SampleKey.inputPort.isIn(ifIndexes: survey.ifIndexesInSamples(of: input))
            var query = traffic.query(
                by: Grouping<Int>(.vlanTag.defaulting(to: 0)), where: filter.and(isAtPort),
                at: .listed(addresses: [agent], names: []))
            query.count = HistoryFlowsQuery.countMax
            vlans.formUnion(try await traffic.rows(of: query).map(\.key))
        }
        return vlans
    }

    /// The worst finding of each port comes first, so that the repeats at one port do not displace another.
    private func indicesToExamine(_ findings: [FabricProblem]) -> ArraySlice<Int> {
        var ports: Set<PathVerdict.Port?> = []
        var faults: Set<FabricProblem.Fault> = []
        let eligible = findings.indices.filter {
            findings[$0].congestedPort != nil || findings[$0].kind.isOfCounter || findings[$0].isFlood
        }
        let turns: [(turn: Int, index: Int)] = eligible.map { index in
            let isFirstOfFault: Bool = faults.insert(findings[index].fault).inserted
            return (ports.insert(findings[index].port).inserted ? 0 : isFirstOfFault ? 1 : 2, index)
        }
        return turns.ordered { $0 < $1 }.map(\.index).prefix(Self.examinedMax)
    }

    /// Only the flows at the time of a fault can have caused it, however busy the port was at other times.
    private func examine(_ finding: inout FabricProblem, pollingInterval: Int64) async throws {
        if finding.isFlood, let agent = finding.location.agent, let ifIndex = finding.location.ifIndex {
            let input = PathVerdict.Port(agent: agent, ifIndex: ifIndex, isOutput: false)
            finding.flows = try await flows(at: input, during: finding.period, byPackets: true)
        }
        guard let port = finding.port else { return }
        var worst: Range<Int64> = finding.period
        var isBusy: Bool = true
        if finding.kind.isOfCounter, !finding.isBurst, !worst.isEmpty {
            let (period, step) = steps(covering: worst)
            let timeline = try await CounterTimelines(of: [port], during: period, step: step, in: reader.history)[port]
            let exact: [Range<Int64>] = timeline.periods(of: finding.kind, pollingInterval: pollingInterval)
            if let polls = Intervals(union: exact).clamped(to: interval).bounds {
                finding.narrow(to: polls)
                finding.harm = timeline.harm(of: finding.kind, during: polls)
            }
            worst = timeline.worstPart(of: finding.kind, during: finding.period)
            isBusy = timeline.peak(.utilization, during: worst) ?? 100 >= 100 * Double(Overloads.busy)
        }
        guard finding.congestedPort != nil, !worst.isEmpty else { return }
        if finding.kind == .discards {
            var traffic = RecordedTraffic(reader, worst)
            let agents: AgentSelector = .listed(addresses: [port.agent], names: [])
            finding.explain(by: try await traffic.drops(filter: nil, agents: agents, survey))
        }
        // Counters average a burst over their polling interval.
        if finding.kind.isOfCounter, !finding.isBurst, let found = try await burst(at: port, during: worst) {
            worst = found.period
            let isEntireFault: Bool = Int64(finding.period.count - worst.count) <= 2 * pollingInterval
            if found.burst.isFull, isEntireFault { finding.narrow(to: worst) }
        }
        // A port that discards without a full link or queue is limited by the number of packets.
        let isByPackets: Bool = !isBusy && finding.kind == .discards && !finding.isOfFullQueue
        finding.flows = try await flows(at: port, during: worst, byPackets: isByPackets)
    }

    private func flows(at port: PathVerdict.Port, during period: Range<Int64>, byPackets: Bool) async throws
        -> [FlowRate]?
    {
        guard !period.isEmpty else { return nil }
        var traffic = RecordedTraffic(reader, period)
        return try await traffic.largeFlows(
            at: port.agent, survey.ifIndexesInSamples(of: port), isOutput: port.isOutput, byPackets: byPackets,
            count: Self.flowsMax)
    }

    private func burst(at port: PathVerdict.Port, during polls: Range<Int64>) async throws -> PortBurst? {
        guard let output = port.output else { return nil }
        return try await RecordedBursts(history: reader.history, interval: polls).read(at: [output], survey)?[output]
    }

    /// Entire steps at multiples of their length, so that a finding has the same time and flows in each interval.
    private func steps(covering period: Range<Int64>) -> (period: Range<Int64>, step: Int64) {
        let step: Int64 = ((Int64(period.count) - 1) / (Self.stepsMax * second) + 1) * second
        let start: Int64 = period.lowerBound / step * step
        let end: Int64 = (period.upperBound + step - 1) / step * step
        return (start..<max(start, min(end, interval.upperBound)), step)
    }

    // MARK: Drops

    /// Divides the drops of the entire interval among the periods in which they occurred.
    private func occurrences(of finding: FabricProblem) async throws -> [FabricProblem] {
        var found = try await periods(ofDrops: finding, during: interval)
        // A long step also has the flows before and after a burst.
        if steps(covering: interval).step > second,
            let worst = found.indices.max(by: { found[$0].share < found[$1].share })
        {
            let closer = try await periods(ofDrops: finding, during: found[worst].period)
            let share: Double = found[worst].share
            if !closer.isEmpty { found.replaceSubrange(worst...worst, with: closer.map { ($0, share * $1) }) }
        }
        guard !found.isEmpty else { return [finding] }
        return found.map { period, share in
            var occurrence: FabricProblem = finding
            occurrence.harm = finding.harm.scaled(by: share)
            occurrence.narrow(to: period)
            return occurrence
        }
    }

    /// Agents limit the rate of notifications, so those of one flow may cover only a moment of the fault. Their periods
    /// are therefore extended for as long as the port continued to drop.
    private func periods(ofDrops finding: FabricProblem, during whole: Range<Int64>) async throws
        -> [(period: Range<Int64>, share: Double)]
    {
        guard let filter, let agent = finding.location.agent, let reason = finding.reason else { return [] }
        var all: SampleFilter = SampleKey.dropReason.equals(reason)
        if let port = finding.port {
            // Most agents name no output port for a drop.
            let ports: [SampledPort] = survey.ifIndexesInSamples(of: port).map(SampledPort.port) + [.unnamed, .discard]
            all = all.and(SampleKey.port(isOutput: port.isOutput).orUnnamed.isIn(ports))
        }
        let (aligned, step) = steps(covering: whole)
        let traffic = RecordedTraffic(reader, aligned)
        func time(_ index: Int) -> Int64 { aligned.lowerBound + Int64(index) * step }
        for areNotifications in [true, false] {
            func rates(_ filter: SampleFilter?) async throws -> [Double] {
                var query = traffic.query(
                    by: .total, where: areNotifications ? filter.excludingHostDrops : filter,
                    dropped: areNotifications, at: .listed(addresses: [agent], names: []))
                query.mode = .sum
                query.step = step
                return try await traffic.rows(of: query).first?.flow.points.map { $0 ?? 0 } ?? []
            }
            let own: [Double] = try await rates(filter.and(all))
            let total: Double = own.reduce(0, +)
            guard total > 0 else { continue }
            let ofPort: [Double] = areNotifications ? try await rates(all) : own
            let periods: [Range<Int64>] = plateaus(of: ofPort, around: own).map {
                whole.clamped(to: time($0.lowerBound) - Self.delayMax..<time($0.upperBound) + Self.delayMax)
            }
            return periods.filter { !$0.isEmpty }.joiningPauses(upTo: Self.pauseMax).map { period in
                let inside = own.indices.filter { period.overlaps(time($0)..<time($0 + 1)) }
                return (period, inside.reduce(0) { $0 + own[$1] } / total)
            }
        }
        return []
    }

    /// Each run of steps with own drops, and the adjacent steps that have a quarter of its mean: ports share the rate
    /// limit. They are in the order of their starts.
    private func plateaus(of values: [Double], around own: [Double]) -> [Range<Int>] {
        let runs: [Range<Int>] = own.split { $0 <= 0 }.map(\.indices)
        guard values.count == own.count else { return runs }
        return runs.map { steps -> Range<Int> in
            let level: Double = values[steps].reduce(0, +) / Double(steps.count) / 4
            let before: Int = values[..<steps.lowerBound].lastIndex { $0 < level } ?? -1
            return before + 1..<(values[steps.upperBound...].firstIndex { $0 < level } ?? values.count)
        }.ordered { $0.lowerBound < $1.lowerBound }
    }
}
