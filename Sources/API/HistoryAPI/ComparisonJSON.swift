// The comparison of two intervals, as the API shows it.

internal import AgentRecords
internal import APISupport
internal import Bytes
internal import History
internal import HTTPRouter
internal import JSON
internal import NetworkModel
internal import ResponseCodes
internal import TrafficQueries

struct ComparisonJSON {
    let inventory: Inventory
    /// The maximum number of changes in each list.
    let rowCount: Int

    func json(of comparison: TrafficComparison) -> JSONValue {
        var dimensions = JSONObject()
        for (dimension, rates) in comparison.dimensions {
            let changes = rates.significant
            func rows(_ changes: [RateComparison.Change]) -> JSONValue {
                .array(changes.prefix(rowCount).map { json(of: $0, in: dimension) })
            }
            dimensions.set(
                dimension.rawValue,
                .members([
                    "grew": rows(changes.filter { $0.difference > 0 }),
                    "shrank": rows(changes.filter { $0.difference < 0 }), "truncated": .bool(rates.isTruncated),
                ]))
        }
        let warnings = comparison.warnings { inventory.location(agent: $0, ifIndex: nil).description }
        return .members([
            "interval": json(of: comparison.during), "baseline": json(of: comparison.before),
            "aggMode": .string(comparison.during.query.mode.rawValue),
            "comparable": .bool(comparison.total != nil), "complete": .bool(warnings.isEmpty),
            "warnings": warnings.textsJSON, "warningCodes": warnings.codesJSON,
            "total": comparison.total.map { json(of: $0, in: nil) }, "dimensions": .object(dimensions),
        ])
    }

    private func json(of side: TrafficComparison.Side) -> JSONValue {
        let result = side.result
        let gaps = result.gaps.map {
            JSONValue.members(["from": .time($0.interval.lowerBound), "to": .time($0.interval.upperBound)])
        }
        return .members([
            "from": .time(side.query.interval.lowerBound), "to": .time(side.query.interval.upperBound),
            "recordedSeconds": .number(result.seconds),
            "basedOn": result.sources.json, "upperBound": result.upperBound.map(JSONValue.number),
            "oneIn": .count(result.oneIn), "gaps": .array(gaps),
            "lostShare": result.lostShare.map(JSONValue.number) ?? JSONValue.null,
        ])
    }

    /// - Parameter dimension: nil for the total.
    private func json(of change: RateComparison.Change, in dimension: TrafficDimension?) -> JSONValue {
        let subject: ComparedSubject = change.subject
        let location: JSONValue? = subject.agent.map { inventory.location(agent: $0, ifIndex: subject.ifIndex).json }
        return .members([
            "values": dimension == nil ? nil : .array(subject.values.map(JSONValue.string)), "location": location,
            "before": .known(change.before),
            "during": .known(change.during), "change": .known(change.difference), "margin": .known(change.margin),
            "atLeast": change.isLowerBound ? .bool(true) : nil,
            "significant": dimension == nil ? .bool(change.isSignificant) : nil,
        ])
    }
}
