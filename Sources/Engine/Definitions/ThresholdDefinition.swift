// Thresholds as users define them.

internal import FlowLanguage
package import JSON
internal import Labels

/// A level that a metric should not exceed, as configured. The shards have its states.
package struct ThresholdDefinition: DefinitionValue, Hashable {
    /// One condition of a filter: the row must have this metric, and its value must match one of the patterns.
    package struct FilterTerm: Hashable, Sendable {
        package let name: String
        /// `*` stands for any text, and the empty pattern for no value. Numbers are compared as numbers.
        package let patterns: [String]

        package init(name: String, patterns: [String]) {
            self.name = name
            self.patterns = patterns
        }
    }

    /// The name of a counter or flow metric, without a statistic as prefix.
    package let metric: String
    /// An event is due when the metric exceeds this value. Unit: that of the metric.
    package let value: Double
    /// The conditions in the given order; all must hold.
    package let filter: [FilterTerm]
    /// Whether each flow key has a state of its own, instead of one per data source; for flow metrics only.
    package let byFlow: Bool
    /// How long the metric must stay at or below `value` before another event is possible; nil: no minimum. Unit: seconds,
    /// always above 0.
    package let timeout: Double?
    /// Names of the destinations of its alerts.
    package private(set) var notify: [String] = []
    /// How long the metric must exceed `value` before an alert fires; events are not delayed. Unit: seconds.
    package private(set) var duration = 0.0
    package private(set) var severity = AlertSeverity.warning
    /// nil if it applies to each data source.
    package private(set) var aggregation: Aggregation?

    /// One year: ample, and far below the limit of 64-bit nanoseconds.
    static let timeoutSecondsMax = 31_536_000.0

    package init(
        metric: String, value: Double, filter: [FilterTerm] = [], byFlow: Bool = false, timeout: Double? = nil
    ) {
        self.metric = metric
        self.value = value
        self.filter = filter
        self.byFlow = byFlow
        self.timeout = timeout
    }
}

extension ThresholdDefinition {
    static let members = ["metric", "value", "filter", "byFlow", "timeout", "notify", "duration", "severity", "aggMode"]

    /// Parses a request body.
    package init(json: JSONValue, _ warnings: inout [DefinitionWarning]) throws(DefinitionError) {
        let members = try MemberReader(json, at: "", what: "an object such as {\"metric\":\"load_one\",\"value\":4}")
        members.warnAboutOthers(than: ThresholdDefinition.members, knownElsewhere: FlowDefinition.members, &warnings)
        let metric = try members.requiredText("metric", meaning: "the name of a metric or of a flow definition")
        if let prefix = ThresholdDefinition.statistics.first(where: { metric.hasPrefix($0 + ":") }) {
            throw DefinitionError(
                .badValue, at: "metric", "a threshold applies to each data source individually; remove \"\(prefix):\"")
        }
        guard let value = try members.number("value") else {
            throw DefinitionError(.missing, at: "value", "missing; expected the threshold value, a number")
        }
        let timeout = try members.number("timeout") ?? 0
        guard (0...ThresholdDefinition.timeoutSecondsMax).contains(timeout) else {
            throw DefinitionError(
                .badValue, at: "timeout",
                "expected 0 to \(Int(ThresholdDefinition.timeoutSecondsMax)) seconds")
        }
        self.init(
            metric: metric, value: value, filter: try ThresholdDefinition.readFilter(members),
            byFlow: try members.flag("byFlow") ?? false, timeout: timeout > 0 ? timeout : nil)
        aggregation = try members.choice("aggMode")
        notify = try members.list("notify", countMax: 16, allowsNumbers: true)
        // sFlow-RT ignores the remaining members, so its scripts may use them for their own purposes.
        guard !notify.isEmpty else { return }
        for name in notify {
            do throws(DefinitionError) { try DefinitionName.check(name, of: .notification) } catch {
                throw DefinitionError(.badName, at: "notify", "expected names of destinations, as in /notification/NAME/json")
            }
        }
        duration = try members.number("duration") ?? 0
        severity = try members.choice("severity") ?? .warning
        guard (0...ThresholdDefinition.timeoutSecondsMax).contains(duration) else {
            throw DefinitionError(.badValue, at: "duration", "expected 0 to \(Int(ThresholdDefinition.timeoutSecondsMax)) seconds")
        }
    }

    private static let statistics = [
        "max", "min", "any", "sum", "avg", "var", "sdev", "med", "q1", "q2", "q3", "iqr", "sort", "null",
    ]

    static func readFilter(_ members: MemberReader) throws(DefinitionError) -> [FilterTerm] {
        guard let value = members.value("filter") else { return [] }
        let place = members.place(of: "filter")
        guard case .object(let object) = value else {
            throw .wrongType(at: place, expected: "an object such as {\"ifspeed\":[\"1000000000\"]}", found: value)
        }
        guard object.count <= DefinitionLimits.filterItems else {
            throw DefinitionError(
                .limitExceeded, at: place, "at most \(DefinitionLimits.filterItems) names are allowed")
        }
        var terms: [FilterTerm] = []
        for member in object.members {
            let place = memberPlace(place, member.name)
            try checkLength(member.name, at: place, bytesMax: DefinitionLimits.valueBytes)
            let patterns = try readPatterns(member.value, of: member.name, at: place)
            terms.append(FilterTerm(name: member.name, patterns: patterns))
        }
        _ = try LabelSelector(terms: terms.filter(\.isOfLabel))
        return terms
    }

    /// Parses a list of patterns, or a single pattern.
    private static func readPatterns(_ value: JSONValue, of name: String, at place: String) throws(DefinitionError) -> [String] {
        guard case .array(let elements) = value else { return [try readPattern(value, of: name, at: place)] }
        guard !elements.isEmpty else {
            throw DefinitionError(.badValue, at: place, "expected at least one pattern; \"*\" matches every value")
        }
        guard elements.count <= DefinitionLimits.filterItems else {
            throw DefinitionError(
                .limitExceeded, at: place, "at most \(DefinitionLimits.filterItems) patterns are allowed")
        }
        var patterns: [String] = []
        for (index, element) in elements.enumerated() {
            patterns.append(try readPattern(element, of: name, at: "\(place)[\(index)]"))
        }
        return patterns
    }

    private static func readPattern(_ value: JSONValue, of name: String, at place: String) throws(DefinitionError) -> String {
        if value == .emptyPattern { return "" }
        let pattern: String = try readText(value, at: place, bytesMax: DefinitionLimits.valueBytes)
        // Labels are compared without white space at their ends.
        let compared: String = LabelSelector.labelName(in: name) == nil ? pattern : pattern.trimmed
        guard !compared.isEmpty else {
            throw DefinitionError(.ambiguous, at: place, #"is empty; give it a value, or write {"empty":true} to match what has none"#)
        }
        return pattern
    }

    package var itemCount: Int { filter.reduce(0) { $0 + $1.patterns.count } }

    /// The form of `GET /threshold/NAME/json`. `timeout` is always present; 0 means none.
    package var json: JSONValue {
        var object = JSONObject()
        object.set("metric", .string(metric))
        object.set("value", .number(value))
        object.set("byFlow", .bool(byFlow))
        object.set("timeout", .number(timeout ?? 0))
        if let aggregation { object.set("aggMode", .string(aggregation.rawValue)) }
        if !notify.isEmpty {
            object.set("notify", .array(notify.map(JSONValue.string)))
            object.set("duration", .number(duration))
            object.set("severity", .string(severity.rawValue))
        }
        if !filter.isEmpty {
            var names = JSONObject()
            for term in filter { names.set(term.name, JSONValue(patterns: term.patterns)) }
            object.set("filter", .object(names))
        }
        return .object(object)
    }
}
