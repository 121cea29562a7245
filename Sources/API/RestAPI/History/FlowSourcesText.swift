// What a result of flows is based on, in responses and their warnings.

internal import History
internal import JSON

extension FlowSources {
    var json: JSONValue {
        let names = (hasSamples ? ["samples"] : []) + (hasSummaries ? ["summaries"] : [])
        return .array(names.map(JSONValue.string))
    }

    /// Such as "1h".
    var periodText: String { "\(resolution / 3_600_000_000_000)h" }
}

extension HistoryFlows {
    func sourceWarnings(for query: HistoryFlowsQuery) -> [String] {
        var warnings: [String] = []
        if sources.hasSummaries, query.isStepFixed, !query.hasSteps(resolvedBy: sources.resolution) {
            warnings.append(
                """
                the step cannot be honored: some points are means of \(sources.periodText) summaries, so peaks are \
                too low; use a shorter interval, exact=true, basedOn=samples, or a step and a start that are \
                multiples of \(sources.periodText)
                """)
        }
        if sources.isProrated {
            warnings.append("a part of a summary's period is estimated, at an end of the interval or a shard's move")
        }
        if let bound = omittedTotalMax(for: query) {
            warnings.append("summaries may omit flows with a total below \(Int(min(bound, 9e18)))")
        }
        if isInconclusive {
            let bound = upperBound.map { "is below \(Int(min($0, 9e18))) with 95 % confidence" } ?? "is unknown"
            warnings.append("nothing was found, but the data is incomplete: the total \(bound)")
        }
        return warnings
    }
}
