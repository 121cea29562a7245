// The sampling error of live rates. The live tables do not count samples, but the history has the most recent ones.

package import FlowLanguage
package import QueryScope

extension HistoryCoordinator {
    /// The relative half-width of the 95 % confidence interval of each flow's smoothed rate; nil where it is not known.
    ///
    /// Samples that represent x each arrive at random. Smoothed with the time constant t, their rate r has the variance
    /// r·x/(2t) (Campbell's theorem).
    /// - Parameter flows: packed keys, with the sum of the rates that their values come from.
    package func errors(
        of flows: [(key: [UInt8], rate: Double)], _ definition: FlowDefinition, agents: AgentSelector, at now: Int64
    ) async throws -> [Double?] {
        var scan = FlowScan(definition: definition, grouping: .none, isEdge: false, isCore: false, source: nil)
        var keys = CellIndex()
        scan.ignoresDownsampling = true
        let compiled = try scan.compiled(in: FlowEnvironment(seed: 0))
        guard compiled.valueFunction == .rate, !flows.isEmpty else { return flows.map { _ in nil } }
        // Any bytes are valid values.
        let numbers = flows.map { keys.insert(unsafe $0.key.span.bytes, CellOrigin()) }
        let end = min(max(0, now), historyTimeMax - 1) + 1
        let steps = try Steps(max(0, end - Int64(10 * definition.t * 1e9))..<end, step: nil)
        let layout = SeriesLayout(steps: steps, cells: keys, count: keys.count, restHasAll: false)
        let survey = SurveyRequest(
            agents: agents, interval: steps.interval, reading: .datagrams, needsNames: compiled.asksNames)
        let tallies = try await admitted { try await plan(survey, isExact: false).series(scan, layout, .rate).points }
        return zip(flows, numbers).map { flow, number in
            guard flow.rate > 0, tallies.value(number) > 0 else { return nil }
            let sampleSize = tallies[number].variance / tallies.value(number)
            return (1960 * (sampleSize / (2 * definition.t * flow.rate)).squareRoot()).rounded(.up) / 1000
        }
    }
}
