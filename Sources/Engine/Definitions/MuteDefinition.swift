// Suppresses the notifications of matching incidents:
// `{"ports":["leaf1:swp3"],"kinds":["discards"],"end":"2027-01-01T06:00:00Z"}`.

internal import Bytes
package import JSON
internal import Timestamps

package struct MuteDefinition: DefinitionValue {
    /// Where an incident is.
    package struct Location: Hashable, Sendable {
        fileprivate let switches: [String]
        fileprivate let ports: [Port]

        /// - Parameter agent: the description of an `IPAddress`.
        package init(agent: String?, node: String?, ifIndex: String?, port: String?) {
            switches = [agent, node].compactMap(\.self)
            ports = switches.flatMap { device in
                [ifIndex, port].compactMap { $0.map { Port(device: device, name: $0) } }
            }
        }
    }

    fileprivate struct Port: Hashable {
        let device: String
        let name: String
    }

    /// The kinds of incidents.
    package static let kinds = [
        "switch_silent", "link_down", "link_flapping", "silent_loss", "optical_power", "errors", "discards",
        "pfc_pause", "saturation",
        "subagent_silent", "sampling_stopped", "counter_mismatch",
        "ecmp_imbalance", "lag_imbalance", "miscabling", "sampling_mismatch", "collector_down", "ddos_attack",
        "threshold",
        "hash_collision", "rail_mismatch", "job_stalled", "job_slowed", "workload_source_down",
        "history_storage_failing",
    ]
    /// For kinds that are newer than mutes: the first version of the node protocol whose coordinators accept them.
    private static let protocolVersions = [
        "workload_source_down": 6, "subagent_silent": 6, "sampling_stopped": 6, "counter_mismatch": 6,
        "history_storage_failing": 6,
    ]

    private static let listNames = ["switches", "ports", "kinds"], members = listNames + ["end", "comment"]
    /// From 1973, which in seconds would be the year 5138, to the last time that fits into nanoseconds.
    private static let validEnds = 100_000_000_000...Int64.max / 1_000_000

    /// Unit: milliseconds since the Unix epoch.
    package let end: Int64?
    package let comment: String?
    /// As the user wrote them, in the order of `listNames`.
    private let lists: [[String]]
    private let switches: Set<String>, ports: Set<Port>, kinds: Set<String>
    /// Those that end in `*`.
    private let switchPatterns: [String], portPatterns: Set<Port>

    /// - Parameter now: nanoseconds since the Unix epoch.
    package func matches(kind: String, locations: [Location], at now: Int64) -> Bool {
        if let end, now >= end * 1_000_000 { return false }
        guard kinds.isEmpty || kinds.contains(kind) else { return false }
        return switches.isEmpty && ports.isEmpty || locations.contains(where: covers)
    }

    private func covers(_ location: Location) -> Bool {
        func fits(_ name: String, _ pattern: String) -> Bool {
            pattern.hasSuffix("*") ? name.utf8.starts(with: pattern.utf8.dropLast()) : name == pattern
        }
        func coversSwitch(_ name: String) -> Bool {
            switches.contains(name) || switchPatterns.contains { fits(name, $0) }
        }
        func coversPort(_ port: Port) -> Bool {
            ports.contains(port) || portPatterns.contains { fits(port.device, $0.device) && fits(port.name, $0.name) }
        }
        return location.switches.contains(where: coversSwitch) || location.ports.contains(where: coversPort)
    }

    /// One of its kinds that coordinators before this version of the node protocol reject.
    package func kind(addedSince protocolVersion: Int) -> String? {
        kinds.filter { Self.protocolVersions[$0, default: 0] >= protocolVersion }.min()
    }

    package init(json: JSONValue, _ warnings: inout [DefinitionWarning]) throws(DefinitionError) {
        let members = try MemberReader(
            json, at: "", what: #"an object such as {"switches":["leaf1"],"comment":"maintenance"}"#)
        // Ignoring a misspelt member would widen the mute.
        if let name = members.names.first(where: { !Self.members.contains($0) }) {
            throw DefinitionError(
                .unknownMember, at: members.place(of: name),
                "unknown member; valid members: \(Self.members.joined(separator: ", "))")
        }
        var lists: [[String]] = []
        var ports: Set<Port> = []
        for name in Self.listNames {
            let items = try members.list(name, countMax: DefinitionLimits.muteItems)
            for item in items { try checkLength(item, at: name, bytesMax: DefinitionLimits.valueBytes) }
            lists.append(items)
        }
        guard lists.contains(where: { !$0.isEmpty }) else {
            throw DefinitionError(.missing, at: "", "expected at least one of switches, ports and kinds")
        }
        for text in lists[1] { ports.formUnion(try Self.readings(ofPort: text)) }
        if let kind = lists[2].first(where: { !Self.kinds.contains($0) }) {
            throw DefinitionError(
                .badValue, at: "kinds",
                "unknown kind \(shown(kind)); valid kinds: \(Self.kinds.joined(separator: ", "))")
        }
        self.lists = lists
        self.ports = ports
        switches = Set(lists[0].map { Self.address($0[...]) ?? $0 })
        kinds = Set(lists[2])
        switchPatterns = lists[0].filter { $0.hasSuffix("*") }
        portPatterns = ports.filter { $0.device.hasSuffix("*") || $0.name.hasSuffix("*") }
        end = try Self.end(in: members)
        comment = try members.text("comment")
        try checkLength(comment ?? "", at: "comment", bytesMax: DefinitionLimits.valueBytes)
    }

    package var json: JSONValue {
        var object = JSONObject()
        for (name, list) in zip(Self.listNames, lists) where !list.isEmpty {
            object.set(name, .array(list.map(JSONValue.string)))
        }
        if let end { object.set("end", .number(Double(end))) }
        if let comment { object.set("comment", .string(comment)) }
        return .object(object)
    }

    /// The canonical form of an address, which may be in brackets.
    private static func address(_ text: Substring) -> String? {
        IPAddress(String(text.hasPrefix("[") && text.hasSuffix("]") ? text.dropFirst().dropLast() : text))?.unmapped
            .description
    }

    /// Names of switches and of ports may contain both separators, so each separator gives a reading, unless one
    /// follows an address.
    private static func readings(ofPort text: String) throws(DefinitionError) -> [Port] {
        let scalars = text.unicodeScalars
        var named: [Port] = []
        var addressed: [Port] = []
        // An IPv6 address has up to eight colons.
        for index in scalars.indices.filter({ scalars[$0] == ":" || scalars[$0] == " " }).prefix(9) {
            let device = String(scalars[..<index]).trimmed
            let name = String(scalars[index...].dropFirst()).trimmed
            guard !device.isEmpty, !name.isEmpty else { continue }
            guard let address = address(device[...]) else {
                named.append(Port(device: device, name: name))
                continue
            }
            if scalars[index] == " " { return [Port(device: address, name: name)] }
            addressed.append(Port(device: address, name: name))
        }
        guard addressed.count <= 1 else {
            throw DefinitionError(.ambiguous, at: "ports", "\(shown(text)) is ambiguous; write [ADDRESS]:PORT")
        }
        guard addressed.isEmpty else { return addressed }
        guard !named.isEmpty, address(text[...]) == nil else {
            throw DefinitionError(
                .badValue, at: "ports", "expected SWITCH:PORT, such as leaf1:swp3 or 10.0.0.1:3, found \(shown(text))")
        }
        return named
    }

    private static func end(in members: MemberReader) throws(DefinitionError) -> Int64? {
        guard let text = try members.text("end")?.trimmed else { return nil }
        let number = RelaxedJSON.number(in: text).flatMap { Int64(exactly: $0.rounded()) }
        if let end = number ?? Timestamp.milliseconds(rfc3339: text), validEnds.contains(end) { return end }
        let hint = number.map { (1..<validEnds.lowerBound).contains($0) } == true ? ", which looks like seconds" : ""
        throw DefinitionError(
            .badValue, at: "end",
            """
            expected epoch milliseconds or an RFC 3339 time such as 2027-01-01T06:00:00Z, before the year 2262; found \
            \(shown(text))\(hint)
            """
        )
    }
}
