// Reads the members of the protection definition.

internal import Bytes
internal import Packets
internal import Protection

extension MemberReader {
    /// For definitions in which an ignored member would change what routers do.
    func refuseOthers(than known: [String]) throws(DefinitionError) {
        guard let other = names.first(where: { !known.contains($0) && value($0) != nil }) else { return }
        throw DefinitionError(
            .unknownMember, at: place(of: other), "unknown member\(didYouMean(closest(to: other, among: known)))")
    }

    func word(_ name: String, of words: [String]) throws(DefinitionError) -> String? {
        guard let text = try text(name)?.trimmed else { return nil }
        guard words.contains(text) else {
            throw DefinitionError(
                .badValue, at: place(of: name), "expected one of \(words.joined(separator: ", ")), found \(shown(text))"
            )
        }
        return text
    }

    func choice<Choice: RawRepresentable & CaseIterable>(_ name: String) throws(DefinitionError) -> Choice?
    where Choice.RawValue == String {
        try word(name, of: Choice.allCases.map(\.rawValue)).flatMap { Choice(rawValue: $0) }
    }

    func actions(_ name: String) throws(DefinitionError) -> [Policy.Action]? {
        guard value(name) != nil else { return nil }
        var actions: [Policy.Action] = []
        for text in try list(name, countMax: Policy.Action.allCases.count) {
            guard let action = Policy.Action(rawValue: text) else {
                let words = Policy.Action.allCases.map(\.rawValue).joined(separator: ", ")
                throw DefinitionError(
                    .badValue, at: place(of: name), "expected one or more of \(words), found \(shown(text))")
            }
            actions.append(action)
        }
        return actions
    }

    func amount(_ name: String, in range: ClosedRange<Double>) throws(DefinitionError) -> Double? {
        guard let number = try number(name) else { return nil }
        guard range.contains(number) else {
            throw DefinitionError(
                .badValue, at: place(of: name),
                "expected a number from \(Int(range.lowerBound)) to \(Int(range.upperBound))")
        }
        return number
    }

    func prefixes(_ name: String) throws(DefinitionError) -> [AddressPrefix] {
        try prefixes(name, countMax: ProtectionLimits.prefixes)
    }

    func address(_ name: String, isIPv6: Bool) throws(DefinitionError) -> IPAddress? {
        guard let text = try text(name)?.trimmed else { return nil }
        guard let address = IPAddress(text), address.isIPv6 == isIPv6 else {
            throw DefinitionError(
                .badValue, at: place(of: name), "expected an IPv\(isIPv6 ? 6 : 4) address, found \(shown(text))")
        }
        return address
    }

    /// - Parameter names: of the members for the IPv4 and IPv6 next hop, the communities and the large communities.
    func routeSettings(_ names: [String]) throws(DefinitionError) -> Policy.RouteSettings {
        func joined(_ name: String) throws(DefinitionError) -> String? {
            value(name) == nil ? nil : try list(name, countMax: DefinitionLimits.communities).joined(separator: ",")
        }
        var settings = Policy.RouteSettings(communities: try joined(names[2]))
        settings.nextHop = try address(names[0], isIPv6: false)
        settings.nextHop6 = try address(names[1], isIPv6: true)
        settings.largeCommunities = try joined(names[3])
        return settings
    }

    /// `{"ntp":{"packets":20000,"bits":2e8,"actions":["limit"]}}`, without the actions.
    func thresholds(_ name: String) throws(DefinitionError) -> [String: Thresholds] {
        guard let value = value(name) else { return [:] }
        let kinds = try MemberReader(
            value, at: place(of: name), what: "an object such as {\"udp\":{\"packets\":100000}}")
        var thresholds: [String: Thresholds] = [:]
        for kind in kinds.names {
            guard let value = kinds.value(kind) else { continue }
            guard FloodKind(name: kind) != nil else {
                let words = FloodKind.names.joined(separator: ", ")
                throw DefinitionError(
                    .unknownMember, at: kinds.place(of: kind),
                    "unknown attack kind; valid kinds: \(words) and protocol-NUMBER")
            }
            let members = try MemberReader(
                value, at: kinds.place(of: kind), what: "an object such as {\"packets\":100000}")
            try members.refuseOthers(than: ["packets", "bits", "sources", "actions"])
            let read = Thresholds(
                packets: try members.amount("packets", in: 1...1e15), bits: try members.amount("bits", in: 1...1e15),
                sources: try members.amount("sources", in: 1...1e9))
            // Where there are only actions, the default thresholds apply.
            if read != Thresholds() || members.value("actions") == nil { thresholds[kind] = read }
        }
        return thresholds
    }

    /// The actions among the limits of each kind.
    func actionsByKind(_ name: String) throws(DefinitionError) -> [String: [Policy.Action]] {
        guard let value = value(name) else { return [:] }
        let kinds = try MemberReader(value, at: place(of: name), what: "an object")
        var actions: [String: [Policy.Action]] = [:]
        for kind in kinds.names {
            guard let value = kinds.value(kind) else { continue }
            actions[kind] = try MemberReader(value, at: kinds.place(of: kind), what: "an object").actions("actions")
        }
        return actions
    }
}

enum ProtectionLimits {
    /// Prefixes in one list.
    static let prefixes = 1000
}
