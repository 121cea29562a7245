// What a result of flows is based on, in responses.

internal import History
internal import JSON

extension FlowSources {
    var json: JSONValue {
        let names = (hasSamples ? ["samples"] : []) + (hasSummaries ? ["summaries"] : [])
        return .array(names.map(JSONValue.string))
    }
}
