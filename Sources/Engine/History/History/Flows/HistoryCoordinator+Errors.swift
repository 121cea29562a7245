// The sampling error of live rates and percentiles. The live tables do not count samples, but the history has the most
// recent ones.

internal import AgentRecords
package import FlowLanguage
package import QueryScope
internal import SFlow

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

    /// The larger side of the 95 % confidence interval of each flow's live percentile, relative to it; nil where it is
    /// not known, as when the samples are too few.
    /// - Parameter flows: packed keys, with the data sources that their values come from.
    package func errors(
        ofPercentiles flows: [(key: [UInt8], place: Place?)], _ definition: FlowDefinition, agents: AgentSelector,
        at now: Int64
    ) async throws -> [Double?] {
        let scan = FlowScan(definition: definition, grouping: .source, isEdge: false, isCore: false, source: nil)
        let compiled = try scan.compiled(in: FlowEnvironment(seed: 0))
        var keys = CellIndex()
        let numbers: [Int?] = flows.map { flow in
            guard keys.count < Steps.percentilePointsMax else { return nil }
            guard let origin = flow.place.flatMap(CellOrigin.init(numbered:)) else { return nil }
            // Any bytes are valid values.
            return keys.insert(unsafe flow.key.span.bytes, origin)
        }
        guard keys.count > 0 else { return flows.map { _ in nil } }
        // The current window of the live tables, and the one before.
        let end = min(max(0, now), historyTimeMax - 1) + 1
        let window = max(1, Int64(definition.t * 1e9))
        let steps = try Steps(max(0, ((end - 1) / window - 1) * window)..<end, step: nil)
        let layout = SeriesLayout(steps: steps, cells: keys, count: keys.count, restHasAll: false)
        let survey = SurveyRequest(
            agents: agents, interval: steps.interval, reading: .datagrams, needsNames: compiled.asksNames)
        let function: ValueFunction = compiled.valueFunction
        let tallies = try await admitted {
            try await plan(survey, isExact: false).series(scan, layout, function).points
        }
        return numbers.map { $0.flatMap(tallies.errorOfPercentile) }
    }
}

extension CellOrigin {
    fileprivate init?(numbered place: Place) {
        guard case .numbered(let source) = place.source else { return nil }
        self.init(agent: place.agent, kind: .numbered, source: UInt64(source.classNumber) << 32 | UInt64(source.index))
    }
}
