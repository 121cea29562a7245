// The protection settings as JSON: `{"groups":{"web":{"prefixes":["192.0.2.0/24"]}},"mode":"ask"}`.

internal import BGP
package import Bytes
package import JSON
internal import Packets
package import Protection

package struct ProtectionDefinition: DefinitionValue {
    /// Nothing is protected.
    package static let none = ProtectionDefinition()
    /// The group that holds the prefixes of `--protect`.
    package static let commandLineGroup = "protect"

    /// Without the groups that come from ``addressGroup``.
    private let policy: Policy
    /// Name of an address group whose labels are protected groups, too.
    package let addressGroup: String?
    /// As it was written.
    private let object: JSONObject

    private static let blackholeMembers = ["blackhole", "blackhole6", "communities", "largecommunities"]
    private static let divertMembers = ["divert", "divert6", "divertCommunities", "divertLargecommunities"]
    private static let members =
        [
            "groups", "group", "mode", "actions", "patience", "limits", "thresholds", "learn", "floor", "prefixFactor",
            "widePrefixFactor",
            "outgoingFactor", "exceptions", "partners", "excludeSources", "hold", "maxRules", "minLength", "minLength6",
            "rate", "dscp",
            "redirect", "upstreams", "neighbors", "aggMode",
        ] + blackholeMembers + divertMembers + ["tunnels", "learnTunnels"]

    private init() {
        policy = Policy()
        addressGroup = nil
        object = JSONObject()
    }

    package init(json: JSONValue, _ warnings: inout [DefinitionWarning]) throws(DefinitionError) {
        let members = try MemberReader(
            json, at: "", what: "an object such as {\"groups\":{\"web\":{\"prefixes\":[\"192.0.2.0/24\"]}}}")
        try members.refuseOthers(than: ProtectionDefinition.members)
        var policy = Policy()
        policy.groups = try ProtectionDefinition.groups(members)
        policy.mode = try members.choice("mode") ?? policy.mode
        if members.value("mode") == nil { try ProtectionDefinition.rejectModes(of: policy.groups) }
        policy.actions = try members.actions("actions") ?? policy.actions
        policy.patience = try members.amount("patience", in: 1...3600) ?? policy.patience
        let thresholds = try ProtectionDefinition.thresholdsMember(members)
        policy.thresholds = try members.thresholds(thresholds)
        policy.actionsByKind = try members.actionsByKind(thresholds)
        policy.learn = try members.amount("learn", in: 0...100)
        policy.floor = try members.amount("floor", in: 0...1) ?? policy.floor
        policy.prefixFactor = try members.amount("prefixFactor", in: 1...1e6) ?? policy.prefixFactor
        policy.widePrefixFactor = try members.amount("widePrefixFactor", in: 1...16) ?? policy.widePrefixFactor
        policy.outgoingFactor = try members.amount("outgoingFactor", in: 0...1e6) ?? policy.outgoingFactor
        policy.exceptions = try members.prefixes("exceptions")
        policy.partners = try members.prefixes("partners")
        policy.excludedSources = try members.prefixes("excludeSources")
        policy.tunnels = try Tunnel.declarations(in: members)
        policy.learnsTunnels = try members.flag("learnTunnels") ?? policy.learnsTunnels
        policy.hold = try members.amount("hold", in: 1...3600) ?? policy.hold
        policy.rulesMax = try members.integer("maxRules", in: 0...1000) ?? policy.rulesMax
        policy.lengthMin = try members.integer("minLength", in: 8...32) ?? policy.lengthMin
        policy.lengthMin6 = try members.integer("minLength6", in: 16...128) ?? policy.lengthMin6
        policy.rate = try members.amount("rate", in: 1...1e12) ?? policy.rate
        policy.marking = try members.text("dscp") ?? policy.marking
        policy.redirect = try ProtectionDefinition.redirect(members)
        var blackhole = try members.routeSettings(ProtectionDefinition.blackholeMembers)
        blackhole.communities = blackhole.communities ?? policy.blackhole.communities
        policy.blackhole = blackhole
        policy.divert = try members.routeSettings(ProtectionDefinition.divertMembers)
        policy.upstreams = try ProtectionDefinition.upstreams(members)
        try members.rejectEmpty("neighbors", selecting: "all neighbors")
        policy.neighbors = try members.list("neighbors", countMax: DefinitionLimits.definitionsPerKind)
        policy.aggregation = try members.choice("aggMode") ?? policy.aggregation
        addressGroup = try members.text("group")
        self.policy = policy
        object = json.object ?? JSONObject()
        try checkMitigations(&warnings)
    }

    /// Without a global mode, `watch` applies and overrides those of groups.
    private static func rejectModes(of groups: [Policy.Group]) throws(DefinitionError) {
        guard let group = groups.first(where: { $0.mode ?? .watch != .watch }), let mode = group.mode else { return }
        let message: String = """
            missing, so the mode \(mode.rawValue) of the group \(shown(group.name)) would have no effect; add a \
            top-level "mode":"ask" or "automatic", and give "mode":"watch" to the groups that should only alert
            """
        throw DefinitionError(.missing, at: "mode", message)
    }

    /// `thresholds` is an alias of `limits`.
    private static func thresholdsMember(_ members: MemberReader) throws(DefinitionError) -> String {
        guard members.value("thresholds") != nil else { return "limits" }
        guard members.value("limits") == nil else {
            throw DefinitionError(
                .badValue, at: members.place(of: "thresholds"), "is another name for limits; use only one of them")
        }
        return "thresholds"
    }

    private static func groups(_ members: MemberReader) throws(DefinitionError) -> [Policy.Group] {
        guard let value = members.value("groups") else { return [] }
        let named = try MemberReader(value, at: "groups", what: "an object with a member for each group")
        var groups: [Policy.Group] = []
        for name in named.names {
            guard let value = named.value(name) else { continue }
            let group = try MemberReader(
                value, at: named.place(of: name), what: "an object such as {\"prefixes\":[\"192.0.2.0/24\"]}")
            try group.refuseOthers(than: [
                "prefixes", "mode", "actions", "limits", "thresholds", "groupThresholds", "learn",
            ])
            var read = Policy.Group(name: name, prefixes: try group.prefixes("prefixes"))
            let thresholds = try thresholdsMember(group)
            read.mode = try group.choice("mode")
            read.actions = try group.actions("actions")
            read.thresholds = try group.thresholds(thresholds)
            read.groupThresholds = try group.thresholds("groupThresholds")
            guard read.groupThresholds["total"] == nil, try group.actionsByKind("groupThresholds").isEmpty else {
                throw DefinitionError(
                    .badValue, at: group.place(of: "groupThresholds"), "supports neither the kind total nor actions")
            }
            read.actionsByKind = try group.actionsByKind(thresholds)
            read.learn = try group.amount("learn", in: 0...100)
            groups.append(read)
        }
        return groups
    }

    private static func upstreams(_ members: MemberReader) throws(DefinitionError) -> [Policy.Upstream] {
        guard let value = members.value("upstreams") else { return [] }
        let named = try MemberReader(value, at: "upstreams", what: "an object with a member for each BGP neighbor")
        var upstreams: [Policy.Upstream] = []
        for name in named.names {
            guard let value = named.value(name) else { continue }
            try DefinitionName.check(name, of: .neighbor)
            let settings = try MemberReader(
                value, at: named.place(of: name), what: "an object such as {\"communities\":\"64500:666\"}")
            try settings.refuseOthers(than: blackholeMembers + divertMembers)
            var upstream = Policy.Upstream(neighbor: name)
            upstream.blackhole = try settings.routeSettings(blackholeMembers)
            upstream.divert = try settings.routeSettings(divertMembers)
            upstreams.append(upstream)
        }
        return upstreams
    }

    /// `{"redirect-as":"65000:100"}`
    private static func redirect(_ members: MemberReader) throws(DefinitionError) -> RuleMember? {
        guard let value = members.value("redirect") else { return nil }
        let actions = PacketAction.allCases.map(\.rawValue).filter { $0.hasPrefix("redirect") }
        let redirect = try MemberReader(
            value, at: "redirect", what: "an object such as {\"redirect-as\":\"65000:100\"}")
        try redirect.refuseOthers(than: actions)
        for action in actions { if let text = try redirect.text(action) { return RuleMember(action, text) } }
        return nil
    }

    /// Finds now what would otherwise fail in the middle of an attack.
    private func checkMitigations(_ warnings: inout [DefinitionWarning]) throws(DefinitionError) {
        var policy = policy
        // Any other neighbor gets the global settings.
        policy.allNeighbors = ["other"]
        let prefixes = policy.groups.flatMap(\.prefixes)
        let used = policy.allActions
        for target in ["192.0.2.0/24", "2001:db8::/48"].compactMap({ AddressPrefix($0) }) {
            let isIPv6 = target.address.isIPv6
            let isProtected = prefixes.isEmpty ? !isIPv6 : prefixes.contains { $0.address.isIPv6 == isIPv6 }
            for action in Policy.Action.allCases where action != .hook {
                let examples = policy.examples(of: action, against: target)
                for example in examples { _ = try ProtectionDefinition.definition(of: example) }
                guard isProtected, used.contains(action) else { continue }
                let member = action.rawValue + (isIPv6 && action != .redirect ? "6" : "")
                let message: String
                if examples.isEmpty {
                    message =
                        """
                        \(action.rawValue) is skipped for IPv\(isIPv6 ? 6 : 4) targets: the member \(member) is \
                        missing
                        """
                } else if action == .blackhole, policy.partners.contains(where: { $0.address.isIPv6 == isIPv6 }) {
                    message =
                        "blackhole is skipped for IPv\(isIPv6 ? 6 : 4) targets: it would drop the packets of partners"
                } else {
                    continue
                }
                warnings.append(DefinitionWarning(DefinitionError(.badValue, at: "actions", message), isRefusal: false))
            }
        }
    }

    /// - Parameter groups: the address groups that are defined.
    package func policy(groups: PersistentDictionary<String, AddressGroupDefinition>) -> Policy {
        var policy = policy
        for label in addressGroup.flatMap({ groups[$0] })?.labels ?? [] {
            if let known = policy.groups.firstIndex(where: { $0.name == label.label }) {
                policy.groups[known].prefixes += label.items
            } else {
                policy.groups.append(Policy.Group(name: label.label, prefixes: label.items))
            }
        }
        return policy
    }

    package func warnings(in scope: NameScope) -> [DefinitionWarning] { scope.set.warnings(aboutProtection: self) }

    package var json: JSONValue { .object(object) }

    /// A copy with a member changed.
    package func setting(_ name: String, to value: JSONValue) throws(DefinitionError) -> ProtectionDefinition {
        var changed = object.without(name)
        var warnings: [DefinitionWarning] = []
        changed.set(name, value)
        return try ProtectionDefinition(json: .object(changed), &warnings)
    }

    /// The global mode `watch` overrides the modes of groups.
    package var mayMitigate: Bool { policy.mode != .watch }

    /// A copy that mitigates nothing.
    package func watching() throws(DefinitionError) -> ProtectionDefinition {
        try setting("mode", to: .string(Policy.Mode.watch.rawValue))
    }

    /// A copy that also protects prefixes under the name of a group.
    package func protecting(_ prefixes: [String], as name: String) throws(DefinitionError) -> ProtectionDefinition {
        var group = JSONObject()
        for member in object["groups"]?.object?[name]?.object?.members ?? [] where member.name != "prefixes" {
            group.set(member.name, member.value)
        }
        group.set("prefixes", .array(prefixes.map(JSONValue.string)))
        var groups = (object["groups"]?.object ?? JSONObject()).without(name)
        groups.set(name, .object(group))
        return try setting("groups", to: .object(groups))
    }

    // MARK: Mitigations

    /// How long the definition of a mitigation lasts unless it is renewed: long enough for a failover. Unit: seconds.
    package static let lifetime = 900.0

    package static func definition(of mitigation: Mitigation) throws(DefinitionError) -> Definition {
        func object(_ members: [RuleMember]) -> JSONObject {
            members.reduce(into: JSONObject()) { $0.set($1.name, .string($1.text)) }
        }
        var definition: JSONObject
        var kind = DefinitionKind.rule
        var warnings: [DefinitionWarning] = []
        switch mitigation.content {
        case .rule(let match, let then):
            definition = JSONObject()
            definition.set("match", .object(object(match)))
            definition.set("then", .object(object(then)))
        case .route(let members):
            definition = object(members)
            kind = .route
        }
        if !mitigation.neighbors.isEmpty {
            definition.set("neighbors", .array(mitigation.neighbors.map(JSONValue.string)))
        }
        definition.set("ttl", .number(lifetime))
        return try Definition(kind, json: .object(definition), &warnings)
    }
}

extension DefinitionSet {
    /// The protection policy with the labels of its address group, and with neighbors by their names.
    package var protectionPolicy: Policy { policy(of: protection) }

    /// The policy of other settings for a trial against the history, in which no mitigation has any effect.
    package func trialPolicy(of protection: ProtectionDefinition) -> Policy {
        var policy = policy(of: protection)
        policy.mode = .watch
        for index in policy.groups.indices { policy.groups[index].mode = .watch }
        return policy
    }

    private func policy(of protection: ProtectionDefinition) -> Policy {
        var policy = protection.policy(groups: groups)
        policy.neighbors = policy.neighbors.map(neighborName)
        for index in policy.upstreams.indices {
            policy.upstreams[index].neighbor = neighborName(policy.upstreams[index].neighbor)
        }
        if !policy.upstreams.isEmpty { policy.allNeighbors = names(of: .neighbor) }
        return policy
    }

    /// Warnings about a new protection definition: names that do not exist, and prefixes of `--protect` that it drops.
    func warnings(aboutProtection new: ProtectionDefinition) -> [DefinitionWarning] {
        var found: [(place: String, message: String)] = []
        let policy = new.policy(groups: groups)
        for (place, names) in [("neighbors", policy.neighbors), ("upstreams", policy.upstreams.map(\.neighbor))] {
            for name in names.filter({ neighbors[neighborName($0)] == nil }).prefix(DefinitionWarning.countMax) {
                found.append(
                    (
                        place,
                        """
                        unknown neighbor \
                        \(shown(name))\(didYouMean(closest(to: name, among: self.names(of: .neighbor))))
                        """
                    ))
            }
        }
        if let name = new.addressGroup, groups[name] == nil {
            found.append(
                (
                    "group",
                    "unknown address group \(shown(name))\(didYouMean(closest(to: name, among: names(of: .group))))"
                ))
        }
        for group in policy.groups.filter({ $0.prefixes.isEmpty }).prefix(DefinitionWarning.countMax) {
            let labels = new.addressGroup.flatMap { groups[$0] }?.labels.map(\.label) ?? []
            found.append(
                ("groups", "\(shown(group.name)) has no prefixes\(didYouMean(closest(to: group.name, among: labels)))"))
        }
        let before =
            protection.policy(groups: [:]).groups.first { $0.name == ProtectionDefinition.commandLineGroup }?.prefixes
            ?? []
        let dropped = before.filter { policy.group(of: $0) == nil }.prefix(8).map(\.description)
        if !dropped.isEmpty {
            found.append(
                (
                    "groups",
                    """
                    no longer protected: \(dropped.joined(separator: ", ")) of the group protect, which holds \
                    --protect
                    """
                ))
        }
        return found.map { DefinitionWarning(DefinitionError(.badValue, at: $0.place, $0.message), isRefusal: false) }
    }
}
