// Corrects the two sums of the mode `direction`, so that the larger one has each packet of a switch once. An egress
// sample that no ingress sample repeats counts in both, and a hairpin that is sampled twice counts half.

internal import Bytes
internal import PacketCounting
internal import SFlow
internal import Vectors

extension CountingSchedule {
    /// Only the rules about single switches; nil if there are none.
    var withinSwitches: CountingSchedule? {
        func reduced(_ period: CountingPeriod) -> CountingPeriod {
            var rules = CountingRules()
            rules.egressOnlyPorts = period.rules.egressOnlyPorts
            rules.doubledHairpins = period.rules.doubledHairpins
            return CountingPeriod(period.interval, rules)
        }
        var schedule = CountingSchedule()
        schedule.periods = periods.map(reduced)
        schedule.windows = windows.map(reduced)
        let none = CountingRules()
        return (schedule.periods + schedule.windows).allSatisfy { $0.rules == none } ? nil : schedule
    }

    /// - Parameter ingress: the group of the cells for ingress samples.
    func correctingDirections(of all: CellTerms, in batch: HitBatch, ingress: UInt32) -> [CellTerms] {
        var terms: CellTerms = all
        let sources: SampleSources = batch.sources.selected(terms.hits)
        let arrivals: [Int64] = batch.datagrams.arrivals.gathered(batch.datagramOfHit.selected(terms.hits))
        var hairpins: [Int] = []
        var unrepeated = Vector()
        var current = CountingPeriod(0..<0, CountingRules())
        let hits: Vector? = terms.hits
        batch.forEachAgent(of: hits) { index, positions in
            let agent: IPAddress = batch.datagrams.agents[index].currentAddress
            var (egressOnly, exceptions) = (current.rules.egressOnlyPorts[agent], current.rules.exceptions(of: agent))
            for position in positions {
                if !current.interval.contains(arrivals[position]) {
                    current = period(at: arrivals[position])
                    (egressOnly, exceptions) = (
                        current.rules.egressOnlyPorts[agent], current.rules.exceptions(of: agent)
                    )
                }
                let source: SampleSource = sources[position]
                let port = IngressPort(source: source.dataSource, isIngress: source.isIngress, input: source.input)
                if egressOnly.includes(port) { unrepeated.append(UInt32(position)) }
                if exceptions.isSampledTwice(at: port, output: source.output) { hairpins.append(position) }
            }
        }
        if !hairpins.isEmpty {
            var values: [Double] = terms.values.doubles
            for position in hairpins { values[position] /= 2 }
            terms.values = .numbers(values)
        }
        guard !unrepeated.isEmpty else { return [terms] }
        // They stay in the egress sum too: a row by the output port may have none of the ingress samples.
        var added: CellTerms = terms.subset(unrepeated)
        added.origins = OriginColumns(groups: Vector(repeating: ingress, count: unrepeated.count))
        return [terms, added]
    }
}
