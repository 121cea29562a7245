// Rules that routers apply to packets (FlowSpec), as users and sFlow-RT's scripts write them:
// `{"match":{"destination":"203.0.113.7","protocol":"=17"},"then":{"traffic-rate":"0"}}`.

package import BGP
internal import Bytes
internal import FlowLanguage
package import JSON

package struct RuleDefinition: DefinitionValue, Hashable {
    package internal(set) var terms: OfferTerms
    private let announcement: Announcement
    /// As they were written.
    private let match: [Member]
    private let then: [Member]
    private let discards: Bool

    private struct Member: Hashable {
        let name: String
        let text: String
    }

    package var offer: RoutingPlan.Offer { .init(announcement, neighbors: terms.neighbors) }

    package init(json: JSONValue, _ warnings: inout [DefinitionWarning]) throws(DefinitionError) {
        let members = try MemberReader(
            json, at: "",
            what: "an object such as {\"match\":{\"destination\":\"203.0.113.7\"},\"then\":{\"traffic-rate\":\"0\"}}")
        members.warnAboutOthers(than: ["match", "then"] + OfferTerms.members, knownElsewhere: ["state"], &warnings)
        terms = try OfferTerms(members)
        let match = try MemberReader(
            members.value("match") ?? .null, at: "match", what: "an object such as {\"destination\":\"203.0.113.7\"}")
        let then = try MemberReader(
            members.value("then") ?? .null, at: "then", what: "an object such as {\"traffic-rate\":\"0\"}")
        let (packets, matched) = try RuleDefinition.read(match, &warnings)
        let (attributes, done) = try RuleDefinition.readActions(then)
        // Ignoring a misspelt condition would widen the rule.
        try match.refuseOthers(than: matched.map(\.name))
        try then.refuseOthers(than: done.map(\.name))
        guard !packets.isEverything || terms.isForced else {
            throw DefinitionError(
                .badValue, at: "match", "matches all packets; if that is intended, add \"force\":true")
        }
        self.match = matched
        self.then = done
        discards = attributes.extendedCommunities.contains(where: Self.isDiscard)
        announcement = Announcement(rule: packets, attributes)
        guard announcement.fitsMessage else {
            throw DefinitionError(.limitExceeded, at: "", "the rule is too large for one UPDATE message")
        }
        if isWithheld, let missingAddress { warnings.append(DefinitionWarning(missingAddress, isRefusal: true)) }
    }

    /// Releases up to 0.7 stored `"destination":null` like an omitted member, so only `force` or a prefix shows that
    /// all addresses are meant.
    private var lacksAddress: Bool {
        !terms.isForced && !match.contains { ["destination", "source"].contains($0.name) }
    }

    /// The action `traffic-rate` with a rate of 0, which a rule can also have among its `communities`.
    private static func isDiscard(_ community: UInt64) -> Bool {
        community >> 48 == 0x8006 && Float(bitPattern: UInt32(truncatingIfNeeded: community)) == 0
    }

    /// Whether it lacks an address and would discard all TCP, which includes the sessions that could undo it.
    package var isWithheld: Bool {
        guard lacksAddress, match.allSatisfy({ ["protocol", "version"].contains($0.name) }) else { return false }
        guard discards else { return false }
        var packets = PacketMatch(isIPv6: false)
        for member in match where member.name == "protocol" { try? packets.set(.protocol, to: member.text) }
        return packets.admits(protocol: 6)
    }

    /// nil unless the rule may apply to more addresses than its author meant.
    package var missingAddress: DefinitionError? {
        guard lacksAddress else { return nil }
        let advice: String = "add a destination or source, or \"force\":true if all addresses are intended"
        return isWithheld
            ? DefinitionError(.missing, at: "force", "a rule that discards all TCP is not advertised; \(advice)")
            : DefinitionError(.missing, at: "match", "the rule applies to all addresses; \(advice)")
    }

    private static func read(_ members: MemberReader, _ warnings: inout [DefinitionWarning]) throws(DefinitionError)
        -> (
            PacketMatch, [Member]
        )
    {
        for name in members.names where name != "version" { try members.rejectEmpty(name, selecting: "any value") }
        var found: [(component: PacketMatch.Component, text: String)] = []
        for component in PacketMatch.Component.allCases {
            if let text = try members.conditionText(component.name) { found.append((component, text)) }
        }
        let version = try members.text("version")
        guard version == nil || version == "4" || version == "6" else {
            throw DefinitionError(.badValue, at: members.place(of: "version"), "expected 4 or 6")
        }
        let hasColon = found.contains { [.destination, .source].contains($0.component) && $0.text.contains(":") }
        var match = PacketMatch(isIPv6: version.map { $0 == "6" } ?? hasColon)
        for (component, text) in found {
            try explain(members.place(of: component.name)) { () throws(RuleError) in try match.set(component, to: text)
            }
            if [.destination, .source].contains(component) {
                try rejectHostBits(in: text, at: members.place(of: component.name))
            }
        }
        for component in match.tautologies {
            let message =
                """
                its alternatives together match every packet; join comparisons that must all hold with &, as in \
                >=1024&<2048
                """
            warnings.append(
                DefinitionWarning(
                    DefinitionError(.ambiguous, at: members.place(of: component.name), message), isRefusal: true))
        }
        for component in match.overlongComponents {
            let message =
                "needs more than \(PacketMatch.portableComparisonsMax) comparisons (each != takes two), at which FRR "
                + "resets the session; split the rule if a neighbor runs FRR"
            warnings.append(
                DefinitionWarning(
                    DefinitionError(.badValue, at: members.place(of: component.name), message), isRefusal: false))
        }
        return (
            match,
            found.map { Member(name: $0.component.name, text: $0.text) }
                + (version.map { [Member(name: "version", text: $0)] } ?? [])
        )
    }

    /// Scripts write actions that have no name here as communities, too.
    private enum Mark: Hashable {
        case standard(UInt32)
        case extended(UInt64)

        var text: String {
            switch self {
            case .standard(let community): Community.text(community)
            case .extended(let community): Community.typedText(community)
            }
        }
    }

    private static func readActions(_ members: MemberReader) throws(DefinitionError) -> (RouteAttributes, [Member]) {
        var attributes = RouteAttributes()
        var done: [Member] = []
        for action in PacketAction.allCases {
            guard let text = try members.text(action.rawValue)?.trimmed else { continue }
            try explain(members.place(of: action.rawValue)) { () throws(RuleError) in
                try action.add(text, to: &attributes) { DSCP.codePoint(named: $0) }
            }
            done.append(Member(name: action.rawValue, text: text))
        }
        let marks = try Community.read(members, "communities", expected: "65000:666, blackhole or 128:6:0") {
            Community.standard($0).map { Mark.standard($0) } ?? Community.typed($0).map { Mark.extended($0) }
        }
        for mark in marks {
            switch mark {
            case .standard(let community): attributes.communities.insert(community)
            case .extended(let community): attributes.extendedCommunities.insert(community)
            }
        }
        if !marks.isEmpty {
            done.append(Member(name: "communities", text: marks.map(\.text).ordered().joined(separator: "-")))
        }
        guard !done.isEmpty else {
            let actions = PacketAction.allCases.map(\.rawValue).joined(separator: ", ")
            throw DefinitionError(.missing, at: "then", "no action; expected one of \(actions), communities")
        }
        return (attributes, done)
    }

    private static func explain(_ place: String, _ body: () throws(RuleError) -> Void) throws(DefinitionError) {
        do throws(RuleError) { try body() } catch { throw DefinitionError(.badValue, at: place, error.message) }
    }

    package func warnings(in scope: NameScope) -> [DefinitionWarning] {
        let ofAddresses: [DefinitionWarning] = missingAddress.map { [DefinitionWarning($0, isRefusal: false)] } ?? []
        return ofAddresses + scope.set.absentNeighbors(terms.neighbors)
    }

    package var json: JSONValue {
        var object = JSONObject()
        for (name, members) in [("match", match), ("then", then)] {
            var inner = JSONObject()
            for member in members { inner.set(member.name, .string(member.text)) }
            object.set(name, .object(inner))
        }
        terms.addJSON(to: &object)
        return .object(object)
    }
}

extension MemberReader {
    /// A text, a number, or a list of them of which any may hold.
    fileprivate func conditionText(_ name: String) throws(DefinitionError) -> String? {
        guard case .array(let elements) = value(name) else { return try text(name)?.trimmed }
        var texts: [String] = []
        for element in elements.prefix(DefinitionLimits.filterItems) {
            let text: String = try readText(element, at: place(of: name))
            guard !text.trimmed.isEmpty else {
                throw DefinitionError(.ambiguous, at: place(of: name), "is empty in part; remove the empty element")
            }
            texts.append(text)
        }
        return texts.joined(separator: "|")
    }
}
