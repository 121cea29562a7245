// Applies the counting rules of the mode `dedup` to hits, so that each packet counts once.

internal import Bytes
internal import FlowLanguage
internal import PacketCounting
internal import SFlow
internal import Vectors
internal import Wire

final class Deduplicator {
    /// The rules of one interval, prepared for the agents that the scan has seen.
    private final class Period {
        let interval: Range<Int64>
        let rules: CountingRules
        private var byAgent: [IPAddress: AgentRules] = [:]
        /// Most switches of a tier are cabled alike. Rules that they share stay in the processor's cache.
        private var byTransitPorts: [[UInt32]: AgentRules] = [:]

        init(_ period: CountingPeriod) {
            interval = period.interval
            rules = period.rules
        }

        func rules(of agent: IPAddress) -> AgentRules {
            if let known = byAgent[agent] { return known }
            let hasOwnRules = rules.byAgent[agent] != nil || rules.doubledHairpins[agent] != nil
            let prepared = hasOwnRules ? AgentRules(rules, agent: agent) : sharedRules(of: agent)
            if byAgent.count < Deduplicator.agentsMax { byAgent[agent] = prepared }
            return prepared
        }

        private func sharedRules(of agent: IPAddress) -> AgentRules {
            let ports = rules.transitPorts[agent]
            if let known = byTransitPorts[ports] { return known }
            let prepared = AgentRules(rules, agent: agent)
            byTransitPorts[ports] = prepared
            return prepared
        }
    }

    private struct Decision: BitwiseCopyable {
        /// A custom flow is reported once.
        var verdict = CountingVerdict.first
        var isSampledTwice = false

        /// Equal only for equal decisions. A number from 0 to 1 does not need the highest two bits.
        var code: UInt32 {
            Float(verdict.uncertainty).bitPattern << 2 | (verdict.isCounted ? 2 : 0) | (isSampledTwice ? 1 : 0)
        }
    }

    private let schedule: CountingSchedule
    private let isFiltered: Bool
    /// The most recent one last.
    private var periods: [Period] = []
    /// By the position among the periods and windows of the schedule.
    private var ruleDigests: [Int: Int] = [:]
    private lazy var unknown = Period(CountingPeriod(0..<0, .unknown))

    /// A part spans few periods, and forged agent addresses must not fill the memory.
    private static let periodsMax = 8, agentsMax = 32_768

    init(_ schedule: CountingSchedule, isFiltered: Bool) {
        self.schedule = schedule
        self.isFiltered = isFiltered
    }

    /// Also adds to the table's margins, if it has any.
    /// - Parameter hits: nil for all.
    func terms(_ hits: Vector?, of batch: HitBatch, in table: CellTable) -> [CellTerms] {
        let decisions = decisions(hits, of: batch)
        var all = CellTerms(hits: hits, values: batch.values.selected(hits))
        if table.tallies.function == .rate, decisions.contains(where: { $0.isSampledTwice }) {
            all.values = .numbers(zip(all.values.doubles, decisions).map { $1.isSampledTwice ? $0 / 2 : $0 })
        }
        var counted = all.subset(Vector(indicesBelow: decisions.count) { decisions[$0].verdict.isCounted })
        counted.origins = Array(repeating: .anywhere, count: counted.values.count)
        guard table.summary.margins != nil else { return [counted] }
        let uncertain = addMargins(of: all, decisions, batch, in: table)
        guard table.tallies.function == .rate else { return [counted] }
        return [counted, uncertain] + (schedule.excessLoss.isEmpty ? [] : [addLoss(of: counted, batch, in: table)])
    }

    private func decisions(_ hits: Vector?, of batch: HitBatch) -> [Decision] {
        guard let rows = batch.cachedRows, hits?.isEmpty != true else { return decide(hits, of: batch) }
        let key = rows.key { hasher in
            hasher.combine(contentsOf: hits)
            batch.datagrams.hashAgents(into: &hasher)
            hashRules(at: batch.datagrams.arrivals, into: &hasher)
        }
        if let column = rows.cache.column(key, of: Decision.self) { return column.values.gathered(column.valueOfRow) }
        let decisions = decide(hits, of: batch)
        let codes = Vector(count: decisions.count) { decisions[$0].code }
        if let column = DerivedColumn(codes, value: { decisions[$0] }) { rows.cache.insert(column, as: key) }
        return decisions
    }

    /// Leaves out the rules of other times, because the latest ones change often.
    private func hashRules(at times: [Int64], into hasher: inout Hasher) {
        guard let first = times.min(), let last = times.max() else { return }
        var remaining = Intervals(from: first, to: min(last, historyTimeMax) + 1)
        for (index, period) in [schedule.periods, schedule.windows].joined().enumerated() {
            guard remaining.overlaps(period.interval) else { continue }
            if ruleDigests[index] == nil { ruleDigests[index] = period.rules.encoded(.tagged).digest }
            hasher.combine(ruleDigests[index])
            hasher.combine(remaining.clamped(to: period.interval))
            remaining.remove(period.interval)
        }
    }

    private func decide(_ hits: Vector?, of batch: HitBatch) -> [Decision] {
        var decisions = [Decision](repeating: Decision(), count: hits?.count ?? batch.count)
        var classes = [(periodEnd: Int64, value: PacketClass)?](repeating: nil, count: batch.packets.count)
        let arrivals = batch.datagrams.arrivals.gathered(batch.datagramOfHit.selected(hits))
        let (sources, groups) = (batch.sources.selected(hits), batch.packets.groupOfHit.selected(hits))
        func identity(_ position: Int) -> PacketIdentity {
            batch.packets.identity(hits.map { Int($0[position]) } ?? position)
        }
        batch.forEachAgent(of: hits) { agent, all in
            var remaining = all
            while let first = remaining.first {
                let period = period(at: arrivals[first])
                let (interval, rules) = (
                    period.interval, period.rules(of: batch.datagrams.agents[agent].currentAddress)
                )
                let hasHairpins = rules.hasDoubledHairpins
                let end = remaining.dropFirst().first { !interval.contains(arrivals[$0]) } ?? all.upperBound
                for position in first..<end where !sources[position].isCustomFlow {
                    let (source, group) = (sources[position], Int(groups[position]))
                    if classes[group]?.periodEnd != interval.upperBound {
                        classes[group] = (interval.upperBound, PacketClass(identity(position), period.rules))
                    }
                    guard let packet = classes[group]?.value else { continue }
                    let ingressPort = IngressPort(
                        source: source.dataSource, isIngress: source.isIngress, input: source.input)
                    decisions[position] = Decision(
                        verdict: rules.verdict(for: packet, at: ingressPort) { identity(position) },
                        isSampledTwice: hasHairpins && rules.isSampledTwice(at: ingressPort, output: source.output))
                }
                remaining = end..<all.upperBound
            }
        }
        return decisions
    }

    /// - Returns: the uncertain parts of rates, which go to further cells of their keys.
    private func addMargins(of all: CellTerms, _ decisions: [Decision], _ batch: HitBatch, in table: CellTable)
        -> CellTerms
    {
        let values = table.tallies.function == .rate ? all.magnitudes : Array(repeating: 1, count: decisions.count)
        let (weights, scales) = (batch.weights(of: all.hits), batch.scales.selected(all.hits))
        var sums = InlineArray<2, FixedSum>(repeating: FixedSum())
        var uncertainSums = sums
        // Indices instead of branches, which the verdicts would decide at random.
        func side(_ position: Int) -> Int { decisions[position].verdict.isCounted ? 1 : 0 }
        let uncertain = Vector(indicesBelow: decisions.count) { position in
            sums[side(position)].add(values[position] * Double(scales[position]), times: Int(weights[position]))
            return decisions[position].verdict.uncertainty > 0
        }
        let parts = [Double](count: uncertain.count) { index in
            let position = Int(uncertain[index])
            let (value, share) = (values[position], decisions[position].verdict.uncertainty)
            uncertainSums[side(position)].add(value * Double(scales[position]) * share, times: Int(weights[position]))
            return value * share
        }
        table.summary.margins?.merge(CountingMargins(all: sums, uncertain: uncertainSums))
        let groups = [CellOrigin.Kind.maybeNew, .maybeRepeated].map { table.group(CellOrigin(kind: $0)) }
        return CellTerms(
            hits: all.hits?.gathered(uncertain) ?? uncertain, values: .numbers(parts),
            origins: Array(count: uncertain.count) { OriginCode(group: groups[side(Int(uncertain[$0]))]) })
    }

    /// - Returns: what the lost datagrams of single agents may add to rates.
    private func addLoss(of counted: CellTerms, _ batch: HitBatch, in table: CellTable) -> CellTerms {
        let (values, weights) = (counted.magnitudes, batch.weights(of: counted.hits))
        var (hits, lost) = (Vector(), [Double]())
        batch.forEachAgent(of: counted.hits) { agent, positions in
            guard let loss = schedule.excessLoss[batch.datagrams.agents[agent].address], loss > 0 else { return }
            for position in positions {
                let hit = counted.hits?[position] ?? UInt32(position)
                let amount = min(values[position] * loss, FixedSum.termMax)
                hits.append(hit)
                lost.append(amount)
                // The coordinator allows for the loss of all traffic, but a filter may select mostly this agent's.
                guard isFiltered else { continue }
                table.summary.margins?.add(
                    missing: amount * Double(batch.scales[code: hit]), times: Int(weights[position]))
            }
        }
        let origin = OriginCode(group: table.group(CellOrigin(kind: .maybeNew)))
        return CellTerms(hits: hits, values: .numbers(lost), origins: Array(repeating: origin, count: hits.count))
    }

    private func period(at time: Int64) -> Period {
        if let known = periods.last(where: { $0.interval.contains(time) }) { return known }
        let period = Period(schedule.period(at: time))
        guard !period.interval.isEmpty else { return unknown }
        periods = periods.suffix(Self.periodsMax - 1) + [period]
        return period
    }
}

extension CellTerms {
    fileprivate var magnitudes: [Double] {
        guard case .numbers(let all) = values else { return values.doubles }
        return Array(count: all.count) { min(abs(all[$0]), FixedSum.termMax) }
    }
}

extension HitBatch {
    /// - Parameter hits: nil for all.
    fileprivate func weights(of hits: Vector?) -> Vector {
        isUnweighted
            ? Vector(repeating: 1, count: hits?.count ?? count)
            : datagrams.weights.gathered(datagramOfHit.selected(hits))
    }
}
