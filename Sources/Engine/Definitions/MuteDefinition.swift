// Suppresses the notifications of matching incidents:
// `{"ports":["leaf1:swp3"],"kinds":["discards"],"end":"2027-01-01T06:00:00Z"}`.

package import JSON
package import Labels
internal import Timestamps

package struct MuteDefinition: DefinitionValue {
    /// Where an incident is.
    package struct Location: Hashable, Sendable {
        /// The names and numbers by which a mute can refer to it.
        package var switches: [String]
        package var ports: [String]
        fileprivate let labels: LabelSet?

        /// - Parameter agent: the description of an `IPAddress`.
        package init(agent: String?, node: String?, ifIndex: String?, port: String?, labels: LabelSet? = nil) {
            switches = [agent, node].compactMap(\.self)
            ports = [ifIndex, port].compactMap(\.self)
            self.labels = labels
        }
    }

    /// The kinds of incidents.
    package static let kinds = [
        "switch_silent", "link_down", "link_flapping", "silent_loss", "optical_power", "errors", "discards",
        "pfc_pause", "saturation",
        "subagent_silent", "sampling_stopped", "counter_mismatch",
        "ecmp_imbalance", "lag_imbalance", "miscabling", "sampling_mismatch", "collector_down", "ddos_attack",
        "threshold",
        "hash_collision", "rail_mismatch", "job_stalled", "job_slowed", "workload_source_down",
        "history_storage_failing", "netbox_failing",
        "bridging_loop", "broadcast_storm", "routing_loop", "black_hole",
    ]

    private static let listNames = ["switches", "ports", "kinds"]
    private static let members = listNames + ["filter", "start", "end", "comment"]
    /// From 1973, which in seconds would be the year 5138, to the last time that fits into nanoseconds.
    private static let validTimes = 100_000_000_000...Int64.max / 1_000_000

    /// Unit: milliseconds since the Unix epoch.
    package let start: Int64?, end: Int64?
    package let selector: LabelSelector
    package let comment: String?
    /// As the user wrote them, in the order of `listNames`.
    private let lists: [[String]]
    let switches: Wildcards
    let ports: PortPatterns
    private let kinds: Set<String>

    /// - Parameter now: nanoseconds since the Unix epoch.
    package func matches(kind: String, locations: [Location], at now: Int64) -> Bool {
        if let start, now < start * 1_000_000 { return false }
        if let end, now >= end * 1_000_000 { return false }
        guard kinds.isEmpty || kinds.contains(kind) else { return false }
        return !hasNames && selector.isEmpty || locations.contains(where: covers)
    }

    private var hasNames: Bool { !switches.isEmpty || !ports.isEmpty }

    private func covers(_ location: Location) -> Bool {
        guard location.labels.map({ selector.matches($0) }) ?? selector.isEmpty else { return false }
        if !hasNames || switches.matchesAny(of: location.switches) { return true }
        return ports.patterns(forSwitch: location.switches).contains { $0.matchesAny(of: location.ports) }
    }

    /// Whether its names and patterns can match the switch with these names, or one of its ports.
    package func mayCover(switch names: [String]) -> Bool {
        !hasNames || switches.matchesAny(of: names) || !ports.patterns(forSwitch: names).isEmpty
    }

    package init(json: JSONValue, _ warnings: inout [DefinitionWarning]) throws(DefinitionError) {
        let members = try MemberReader(
            json, at: "", what: #"an object such as {"switches":["leaf1"],"comment":"maintenance"}"#)
        try members.rejectOthers(than: Self.members)
        try members.rejectEmpty("switches", "ports", "filter", selecting: "a mute without this condition")
        try members.rejectEmpty("kinds", selecting: "all kinds")
        var lists: [[String]] = []
        for name in Self.listNames { lists.append(try members.nameList(name)) }
        selector = try LabelSelector(filterOf: json)
        if selector.isEmpty, lists.allSatisfy(\.isEmpty) {
            throw DefinitionError(.missing, at: "", "expected at least one of switches, ports, kinds and filter")
        }
        ports = try PortPatterns(lists[1], requiresSwitch: true)
        if let kind = lists[2].first(where: { !Self.kinds.contains($0) }) {
            throw DefinitionError(
                .badValue, at: "kinds",
                "unknown kind \(shown(kind)); valid kinds: \(Self.kinds.joined(separator: ", "))")
        }
        self.lists = lists
        switches = Wildcards(switches: lists[0])
        kinds = Set(lists[2])
        start = try Self.time("start", in: members)
        end = try Self.time("end", in: members)
        if let start, let end, start >= end { throw DefinitionError(.badValue, at: "end", "must be after start") }
        comment = try members.text("comment")
        try checkLength(comment ?? "", at: "comment", bytesMax: DefinitionLimits.valueBytes)
    }

    package var json: JSONValue {
        var object = JSONObject()
        for (name, list) in zip(Self.listNames, lists) where !list.isEmpty {
            object.set(name, .array(list.map(JSONValue.string)))
        }
        if !selector.isEmpty { object.set("filter", selector.json) }
        if let start { object.set("start", .number(Double(start))) }
        if let end { object.set("end", .number(Double(end))) }
        if let comment { object.set("comment", .string(comment)) }
        return .object(object)
    }

    private static func time(_ name: String, in members: MemberReader) throws(DefinitionError) -> Int64? {
        guard let text = try members.text(name)?.trimmed else { return nil }
        let number = RelaxedJSON.number(in: text).flatMap { Int64(exactly: $0.rounded()) }
        if let time = number ?? Timestamp.milliseconds(rfc3339: text), validTimes.contains(time) { return time }
        let hint = number.map { (1..<validTimes.lowerBound).contains($0) } == true ? ", which looks like seconds" : ""
        throw DefinitionError(
            .badValue, at: name,
            """
            expected epoch milliseconds or an RFC 3339 time such as 2027-01-01T06:00:00Z, before the year 2262; found \
            \(shown(text))\(hint)
            """
        )
    }
}
