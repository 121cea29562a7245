// The JSON form of a flow definition in requests and responses. The flow language checks its keys and its filter.

package import FlowLanguage
package import JSON

extension FlowDefinition: DefinitionValue {
    static let members = [
        "keys", "value", "values", "filter", "n", "t", "dropped", "fs", "log", "flowStart", "activeTimeout", "ipfixCollectors", "aggMode",
        "match", "customFields",
    ]

    /// Parses a request body. `n`, `t` and `activeTimeout` are clamped to their limits.
    package init(json: JSONValue, _ warnings: inout [DefinitionWarning]) throws(DefinitionError) {
        let members = try MemberReader(
            json, at: "", what: "an object such as {\"keys\":\"ipsource\",\"value\":\"bytes\"}")
        members.warnAboutOthers(than: FlowDefinition.members, knownElsewhere: ThresholdDefinition.members, &warnings)
        // Clients of sFlow-RT send an empty `filter` for none.
        try members.rejectEmpty("match", selecting: "all packets")
        var filter = try members.text("filter") ?? ""
        if let match = try members.text("match") {
            let translated = try MatchExpression(match).filter(&warnings)
            filter = MatchExpression.conjunction(filter, FlowDefinition.expandingShortKeys(of: translated))
        }
        self.init(
            keys: try members.list("keys", countMax: FlowLimits.keys),
            value: try members.requiredText("value", meaning: "the value to measure, such as \"bytes\" or \"frames\""),
            values: try members.list("values", countMax: FlowLimits.values),
            filter: filter.trimmed.isEmpty ? nil : withUniformBlanks(filter: filter),
            n: try FlowDefinition.readCount(members) ?? 5,
            t: try members.number("t") ?? 2,
            dropped: try members.flag("dropped") ?? false,
            fs: try FlowDefinition.readSeparator(members) ?? ",",
            log: try members.flag("log") ?? false,
            flowStart: try members.flag("flowStart") ?? false,
            activeTimeout: try members.number("activeTimeout").map { nearestInt(to: $0.rounded()) } ?? 60,
            ipfixCollectors: try members.list("ipfixCollectors", countMax: DefinitionLimits.ipfixCollectors),
            aggMode: try FlowDefinition.readAggregationMode(members))
        if members.value("customFields") == nil {
            customFields = impliedCustomFields
        } else {
            customFields = endKeyNames.intersection(try members.list("customFields", countMax: FlowLimits.keys))
        }
        try checkSyntax(&warnings)
    }

    /// Compiles the definition as a check, and discards the program: each user of the definition compiles it again.
    private func checkSyntax(_ warnings: inout [DefinitionWarning]) throws(DefinitionError) {
        do throws(FlowSyntaxError) {
            let flow = try CompiledFlow(self, environment: FlowEnvironment(seed: 0))
            warnings += flow.warnings.map { DefinitionWarning(DefinitionError($0.error), isRefusal: true, missing: $0.unknownKey) }
            if let statisticOfRate { warnings.append(DefinitionWarning(statisticOfRate, isRefusal: false)) }
        } catch {
            throw DefinitionError(error)
        }
    }

    private static func readCount(_ members: MemberReader) throws(DefinitionError) -> Int? {
        guard let count = try members.number("n") else { return nil }
        guard count == count.rounded() else {
            throw DefinitionError(.badValue, at: members.place(of: "n"), "expected an integer number of flows")
        }
        return nearestInt(to: count)
    }

    private static func readSeparator(_ members: MemberReader) throws(DefinitionError) -> String? {
        guard let separator = try members.text("fs") else { return nil }
        guard (1...FlowLimits.separatorBytes).contains(separator.utf8.count) else {
            throw DefinitionError(
                .badValue, at: members.place(of: "fs"),
                "expected a separator of 1 to \(FlowLimits.separatorBytes) bytes; omit fs to use a comma")
        }
        return separator
    }

    /// The modes in the spelling of responses.
    private static let aggregationModes = ["AGENT", "edge"]

    private static func readAggregationMode(_ members: MemberReader) throws(DefinitionError) -> String? {
        guard let mode = try members.text("aggMode")?.trimmed, !mode.isEmpty else { return nil }
        let known = aggregationModes.first { $0.lowercased() == mode.lowercased() }
        guard let known else {
            throw DefinitionError(
                .badValue, at: members.place(of: "aggMode"),
                "expected \"AGENT\" or \"edge\" (or omit aggMode), found \(shown(mode))")
        }
        return known
    }

    package func checkConflicts(in set: DefinitionSet, name: String) throws(DefinitionError) {
        try KindDescriptor.Limit(DefinitionLimits.collectorsOfAll, "collectors across all flow definitions").check(
            set.totals.collectors.count)
    }

    /// The form of `GET /flow/NAME/json`: with defaults; optional members only when set.
    package var json: JSONValue {
        var object = JSONObject()
        object.set("keys", .string(keys.joined(separator: ",")))
        object.set("value", .string(value))
        if !values.isEmpty { object.set("values", .string(values.joined(separator: ","))) }
        if let filter { object.set("filter", .string(filter)) }
        object.set("n", .number(Double(n)))
        object.set("t", .number(t))
        object.set("fs", .string(fs))
        object.set("activeTimeout", .number(Double(activeTimeout)))
        if dropped { object.set("dropped", .bool(true)) }
        if log { object.set("log", .bool(true)) }
        if flowStart { object.set("flowStart", .bool(true)) }
        if !ipfixCollectors.isEmpty { object.set("ipfixCollectors", .array(ipfixCollectors.map(JSONValue.string))) }
        if let aggMode { object.set("aggMode", .string(aggMode)) }
        if customFields != impliedCustomFields { object.set("customFields", .array(customFields.sorted().map(JSONValue.string))) }
        return .object(object)
    }
}

extension DefinitionError {
    fileprivate init(_ error: FlowSyntaxError) {
        self.init(.badValue, at: "\(error.part.rawValue), character \(error.position)", error.message)
        expressionError = error
    }
}

/// The nearest integer that an `Int` can hold.
private func nearestInt(to whole: Double) -> Int { Int(exactly: whole) ?? (whole < 0 ? .min : .max) }
