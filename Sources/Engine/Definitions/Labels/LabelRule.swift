// Assigns labels to switches, ports, prefixes, VLANs or VNIs:
// `{"description":"^TRANSIT: (\\S+)","labels":{"provider":"$1"}}`.

package import Bytes
internal import FlowLanguage
package import JSON
package import Labels

package struct LabelRule: DefinitionValue {
    package let json: JSONValue
    /// Values may refer to the groups of `name`, followed by those of `description`.
    package let labels: LabelSet
    let switches: Wildcards
    let ports: PortPatterns
    let name: CapturingPattern?
    let description: CapturingPattern?
    package let prefixes: [AddressPrefix]
    package let segments: [NetworkSegment]

    static let countMax = 10_000
    static let itemsMax = 200_000
    private static let statesMax = 512
    private static let conditions = ["switches", "name", "ports", "description"]

    package static func == (a: LabelRule, b: LabelRule) -> Bool { a.json == b.json }

    var isForDevices: Bool { prefixes.isEmpty && segments.isEmpty }
    /// Whether `ports` is its only condition.
    var hasOnlyPorts: Bool { !ports.isEmpty && switches.isEmpty && name == nil && description == nil }
    var isForPorts: Bool { !ports.isEmpty || description != nil }
    package var itemCount: Int { switches.texts.count + ports.texts.count + prefixes.count + segments.count }

    package init(json: JSONValue, _ warnings: inout [DefinitionWarning]) throws(DefinitionError) {
        let members = try MemberReader(
            json, at: "", what: #"an object such as {"switches":["ams1-*"],"labels":{"site":"ams1"}}"#)
        try members.rejectOthers(than: Self.conditions + ["prefixes", "vlans", "vnis", "labels", "state"])
        try members.rejectEmpty("switches", selecting: "any switch")
        try members.rejectEmpty("ports", selecting: "a rule without this condition")
        try members.rejectEmpty("prefixes", "vlans", "vnis", selecting: "a rule that labels none of these")
        switches = Wildcards(switches: try members.nameList("switches"))
        ports = try PortPatterns(members.nameList("ports"), requiresSwitch: false)
        name = try Self.pattern("name", in: members)
        description = try Self.pattern("description", in: members)
        prefixes = try members.prefixes("prefixes", countMax: DefinitionLimits.muteItems)
        let segmentLists = [try SegmentList(.vlan, in: members), try SegmentList(.vni, in: members)]
        segments = segmentLists.flatMap(\.segments)
        let groupCount = [name, description].reduce(0) { $0 + ($1?.groupCount ?? 0) }
        labels = try Self.labels(in: members, groupCount: groupCount)

        var object = JSONObject()
        let lists = [("switches", switches.texts), ("ports", ports.texts), ("prefixes", prefixes.map(\.description))]
        for (member, list) in lists where !list.isEmpty { object.set(member, .array(list.map(JSONValue.string))) }
        for member in ["name", "description"] {
            if let text = try members.text(member) { object.set(member, .string(text)) }
        }
        let hasCondition = Self.conditions.contains { object[$0] != nil }
        for list in segmentLists { list.add(to: &object) }
        guard hasCondition == (prefixes.isEmpty && segments.isEmpty) else {
            throw DefinitionError(
                .badValue, at: "",
                "expected either prefixes, vlans and vnis, or at least one of switches, name, ports and description")
        }
        let ordered = labels.ordered { $0.key < $1.key }
        object.set("labels", .object(ordered.reduce(into: JSONObject()) { $0.set($1.key, .string($1.value)) }))
        self.json = .object(object)
    }

    /// Without those whose value would be empty.
    func labels(with groups: [String]) -> LabelSet {
        guard !groups.isEmpty else { return labels }
        return labels.compactMapValues { Self.expand($0, with: groups) }.filter { !$0.value.isEmpty }
    }

    func listsSwitch(_ device: LabeledDevice) -> Bool {
        isForDevices && (switches.isEmpty || switches.matchesAny(of: device.spellings))
    }

    /// Whether its conditions on the switch hold.
    func applies(to device: LabeledDevice) -> Bool {
        guard listsSwitch(device) else { return false }
        guard let name else { return true }
        var work = 0
        return device.namesForRules.contains { name.groups(in: $0, work: &work) != nil }
    }

    func mayMatchUnknownPorts(of device: LabeledDevice) -> Bool {
        let lacksDescriptions = description != nil && !device.hasDescriptions
        guard lacksDescriptions || !device.hasAllPorts else { return false }
        return ports.isEmpty || !ports.patterns(forSwitch: device.spellings).isEmpty
    }

    func canAssign(_ label: LabelSet.Element) -> Bool {
        let anyGroups = Array(repeating: "*", count: 9)
        let template = labels[label.key].map(Wildcards.escaped)
        guard let pattern = template.flatMap({ Self.expand($0, with: anyGroups) }) else { return false }
        return Wildcards([LabelSyntax.trimmed(pattern)]).matches(label.value)
    }

    /// Replaces `$1` to `$9`; nil if there is no such group.
    private static func expand(_ template: String, with groups: [String]) -> String? {
        var expanded = ""
        var rest = template.unicodeScalars[...]
        while let scalar = rest.popFirst() {
            guard scalar == "$", let number = rest.first.flatMap({ Int(String($0)) }) else {
                expanded.unicodeScalars.append(scalar)
                continue
            }
            guard groups.indices.contains(number - 1) else { return nil }
            expanded += groups[number - 1]
            rest.removeFirst()
        }
        return expanded
    }

    private static func pattern(_ member: String, in members: MemberReader) throws(DefinitionError) -> CapturingPattern?
    {
        guard let text = try members.expression(member, selecting: "any \(member)") else { return nil }
        let pattern: CapturingPattern
        do throws(Pattern.SyntaxError) {
            pattern = try CapturingPattern(text)
        } catch {
            throw DefinitionError(
                .badValue, at: member,
                "invalid regular expression at character \(error.position + 1): expected \(error.expected)")
        }
        guard pattern.stateCount <= statesMax else {
            throw DefinitionError(.limitExceeded, at: member, "the regular expression is too complex")
        }
        return pattern
    }

    private static func labels(in members: MemberReader, groupCount: Int) throws(DefinitionError) -> LabelSet {
        guard let object = members.value("labels")?.object, (1...LabelSyntax.countMax).contains(object.count) else {
            throw DefinitionError(
                .badValue, at: "labels", #"expected 1 to \#(LabelSyntax.countMax) labels, such as {"site":"ams1"}"#)
        }
        var labels = LabelSet()
        for member in object.members {
            let place = memberPlace("labels", member.name)
            let value = try readText(member.value, at: place, bytesMax: LabelSyntax.valueBytesMax)
            guard LabelSyntax.isName(member.name) else {
                throw DefinitionError(.badName, at: place, "expected \(LabelSyntax.expectedName)")
            }
            guard LabelSyntax.isValue(value) else {
                throw DefinitionError(.badValue, at: place, "must not be empty or contain control characters")
            }
            guard expand(value, with: Array(repeating: "", count: groupCount)) != nil else {
                throw DefinitionError(.badValue, at: place, "refers to a group that neither name nor description has")
            }
            labels[member.name] = value
        }
        return labels
    }
}
