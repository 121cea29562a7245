// A scrape of flows: parses its query, and writes the answer.

internal import APISupport
internal import Definitions
internal import FlowLanguage
internal import HTTPRouter
internal import JSON
internal import Queries
internal import QueryDistribution
internal import QueryScope

struct FlowScrape {
    /// The metric's name in the output.
    let metric: String
    /// Label names of the keys, in their order.
    let labels: [String]
    let definition: FlowDefinition
    private let agents: AgentSelector
    private let mode: ActiveFlowsQuery.Mode
    private let maxFlows: Int
    private let minValue: Double
    private let scale: Double

    /// Separator between the keys of a flow.
    private static let separator = "_SEP_"

    init(_ request: RouteRequest, agents: AgentSelector) throws {
        self.agents = agents
        metric = PrometheusText.name(try FlowScrape.required("metric", request))
        definition = try FlowScrape.definition(request)
        labels = try FlowScrape.labels(request, of: definition.keys)
        mode = try request.aggregationMode ?? (definition.dropped ? .sum : .max)
        maxFlows = Int(try request.number("maxFlows") ?? 20)
        minValue = try request.number("minValue") ?? 0.1
        scale = try request.number("scale") ?? 1
    }

    private static func required(_ name: String, _ request: RouteRequest) throws -> String {
        guard let text = request.values(name).first, !text.isEmpty else {
            throw HTTPProblem.missingParameter(name, "missing parameter \(name): add \(name)=…")
        }
        return text
    }

    /// Applies the same rules and limits as to the body of a PUT.
    private static func definition(_ request: RouteRequest) throws -> FlowDefinition {
        _ = try required("key", request)
        var body = JSONObject()
        body.set("keys", .array(request.values("key").map(JSONValue.string)))
        body.set("value", .string(try required("value", request)))
        if let filter = request.values("filter").first { body.set("filter", .string(filter)) }
        body.set("n", request.text("n").map(JSONValue.string) ?? .number(10))
        body.set("t", request.text("t").map(JSONValue.string) ?? .number(15))
        body.set("dropped", .bool(request.values("dropped").first == "true"))
        body.set("fs", .string(separator))
        body.set("customFields", .array([]))
        do throws(DefinitionError) {
            return try FlowDefinition(json: .object(body))
        } catch {
            throw HTTPProblem(refusing: error)
        }
    }

    /// Label names by position; a key without one is named after itself. Names that begin with `__` are reserved, and
    /// Prometheus rejects a scrape with two equal labels as a whole.
    private static func labels(_ request: RouteRequest, of keys: [String]) throws -> [String] {
        let given = request.values("label").flatMap { $0.split(separator: ",", omittingEmptySubsequences: false) }
        let labels = keys.enumerated().map { place, key in
            PrometheusText.name(place < given.count && !given[place].isEmpty ? String(given[place]) : key)
        }
        for (place, label) in labels.enumerated() {
            guard !labels[..<place].contains(label), !label.hasPrefix("__") else {
                throw HTTPProblem.badRequest(
                    "invalid or duplicate label '\(label)' for key '\(keys[place])': give each key a unique name with label=…")
            }
        }
        return labels
    }

    func query(_ flow: String) -> ActiveFlowsQuery {
        ActiveFlowsQuery(agents: agents, flow: flow, maxFlows: maxFlows, minValue: minValue, mode: mode)
    }

    /// One line per flow, the largest first.
    func text(_ found: ActiveFlows, showsType: Bool) -> String {
        var text = ""
        var series: Set<String> = []
        for answer in found.flows {
            // From the packed key: its text is ambiguous when a sampled value contains the separator.
            let labels = PrometheusText.labels(zip(labels, PackedKey.texts(answer.key.span.bytes)).map { ($0, $1) })
            let value = answer.value * scale
            // Keys of different types may have the same text; then only the larger flow is shown.
            guard value.isFinite, series.insert(labels).inserted else { continue }
            text += "\(metric){\(labels)} \(value.decimalText)\n"
        }
        guard showsType, !text.isEmpty else { return text }
        let help = "Top flows: \(definition.value) by \(definition.keys.joined(separator: ","))."
        return PrometheusText.family(metric, help: help, type: "gauge") + text
    }
}
