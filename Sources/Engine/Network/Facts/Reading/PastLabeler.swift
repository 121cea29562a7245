// Derives the values of one label from the facts and the rules of each time. The precedence is that of `Labeler`.
// Labels themselves are not recorded, because a new rule also applies to the past.

internal import Bytes
internal import Definitions
internal import Labels

struct PastLabeler: Sendable {
    private let name: String
    private let rules: [DatedRule]
    private let index: RuleIndex

    /// The limit for the work of rules is meant for the ports of one time. An ordinary rule takes fewer steps than this
    /// per port, and must not reach the limit only because a device has had many ports.
    private static let freeWorkPerPort = 1_000

    init(_ name: String, rules: [DatedRule]) {
        self.name = name
        self.rules = rules.filter { $0.assigns(name) }
        index = RuleIndex(self.rules.map(\.rule))
    }

    // MARK: Prefixes

    func prefixes(imported: Series) -> [AddressPrefix: Dated<String?>] {
        assignments(toPrefixes: imported).mapValues { $0.map { $0?.value } }.filter { $0.value != Dated(nil) }
    }

    func assignments(toPrefixes imported: Series) -> [AddressPrefix: Dated<Assignment?>] {
        var ofImport = ValueSource<AddressPrefix>(order: Self.order(ofImportAt: imported.start), values: [:])
        for (item, facts) in imported.items {
            if let prefix = AddressPrefix(item) { ofImport.values[prefix] = Dated(value(in: facts.timeline), by: "") }
        }
        let ofRules = rules.map { dated -> ValueSource<AddressPrefix> in
            let assigned = Dated(dated.isActive.map { $0 ? value(in: dated.rule.labels) : nil }, by: dated.name)
            let values = Dictionary(dated.rule.prefixes.map { ($0, assigned) }) { first, _ in first }
            return ValueSource(order: dated.order, fillsUntil: dated.fillsUntil, values: values)
        }
        return assignedValues(of: [ofImport] + ofRules, effective: Self.value(of:in:))
    }

    /// The longest prefix that has a value wins.
    static func value(of prefix: AddressPrefix, in assigned: [AddressPrefix: Dated<Assignment?>]) -> Dated<Assignment?>
    {
        guard !assigned.isEmpty else { return Dated(nil) }
        return (0...prefix.length).reduce(Dated(nil)) { shorter, length in
            AddressPrefix(prefix.address, length: length).flatMap { assigned[$0] }?.inheriting(shorter) ?? shorter
        }
    }

    /// An import precedes the rules of the same instant.
    private static func order(ofImportAt start: Int64?) -> Int64 { (start ?? 0) - 1 }

    // MARK: VLANs and VNIs

    var segmentAssignments: [NetworkSegment: Dated<Assignment?>] {
        let sources = rules.filter { !$0.rule.segments.isEmpty }.map { dated -> ValueSource<NetworkSegment> in
            let assigned = Dated(dated.isActive.map { $0 ? value(in: dated.rule.labels) : nil }, by: dated.name)
            let values = Dictionary(dated.rule.segments.map { ($0, assigned) }) { first, _ in first }
            return ValueSource(order: dated.order, fillsUntil: dated.fillsUntil, values: values)
        }
        return assignedValues(of: sources) { segment, assigned in assigned[segment] ?? Dated(nil) }
    }

    // MARK: Devices and ports

    /// - Parameter current: supplies the labels whose inputs were never recorded, as for a switch that has been silent
    ///   since before an upgrade.
    func label(_ device: DeviceHistory, current: DeviceLabels?) -> PortTimelines<String?> {
        let placement = value(in: device.ofDevice(.placement).settledTimeline)
        var ofPorts: [UInt32: Dated<String?>] = assignments(to: device).mapValues { $0.map { $0?.value } }
        var ofDevice = ofPorts.removeValue(forKey: 0)?.inheriting(placement) ?? placement

        func inherit(_ inherited: Dated<String?>, at ifIndex: UInt32) {
            ofPorts[ifIndex] = ofPorts[ifIndex]?.inheriting(inherited) ?? inherited
        }

        let own = ofPorts
        for (member, membership) in own.isEmpty ? [:] : device.lags {
            inherit(membership.flatMap { lag in lag.flatMap { own[$0] } ?? Dated(nil) }, at: member)
        }
        for (ifIndex, kind) in name == ModelLabel.kind.rawValue ? device.kinds : [:] {
            inherit(kind.map(\.nonEmpty), at: ifIndex)
        }

        var fallback = device.retainedLabels.compactMapValues { $0.label(name) }
        // Most labels are those of devices, whose ports need not be listed.
        if let current, !fallback.isEmpty || current.portSets.contains(where: { $0[name] != nil }) {
            for (ifIndex, labels) in current.ports { fallback[ifIndex] = labels[name] }
        }
        if let current { fallback[0] = current.labels[name] }
        if let value = fallback.removeValue(forKey: 0), ofDevice == Dated(nil) { ofDevice = Dated(value) }
        for (ifIndex, value) in fallback where ofPorts[ifIndex, default: Dated(nil)] == Dated(nil) {
            ofPorts[ifIndex] = Dated(value)
        }
        let all = PortTimelines(device: ofDevice, ports: ofPorts.mapValues { $0.inheriting(ofDevice) })
        guard let end = device.end else { return all }
        return all.mapTimelines { timeline in
            var ended = timeline
            ended.set(nil, from: end)
            return ended
        }
    }

    /// False if no rule can ever have matched the switch or one of its ports.
    func mayApply(to device: DeviceHistory) -> Bool {
        identities(of: device).contains { identity in
            var work = 0
            return candidates(at: identity, of: device).contains {
                let limit = RuleMatch.workLimit(after: work)
                return RuleMatch(rules[$0.index].rule, at: identity, work: &work, limit: limit) != nil
            }
        }
    }

    /// The values from the import and the rules, without inherited ones: by ifIndex, and 0 for the device.
    func assignments(to device: DeviceHistory) -> [UInt32: Dated<Assignment?>] {
        var imported = device.ofPorts(.importedLabels)
        imported[0] = device.ofDevice(.importedLabels).timeline
        let values = imported.mapValues { Dated<Assignment?>(value(in: $0), by: "") }.filter { $0.value != Dated(nil) }
        var sources = ruleSources(at: device)
        if !values.isEmpty {
            sources.append(
                ValueSource(order: Self.order(ofImportAt: device.start(of: .importedLabels)), values: values))
        }
        return assignedValues(of: sources, effective: device.value(of:in:))
    }

    private func identities(of device: DeviceHistory) -> [LabeledDevice] {
        Set(device.deviceNamesForRules.values).map { LabeledDevice(agent: device.agent, names: $0) }
    }

    private func candidates(at identity: LabeledDevice, of device: DeviceHistory) -> [RuleIndex.Candidate] {
        index.candidates(at: identity) { device.portNamesForRules.mapValues { $0.values.flatMap(\.self) } }
    }

    private func ruleSources(at device: DeviceHistory) -> [ValueSource<UInt32>] {
        guard !rules.isEmpty else { return [] }
        let names = device.deviceNamesForRules
        lazy var descriptions = device.ofPorts(.description)
        // These values of a departed device came from rules and imports whose inputs are unknown.
        let retained = device.retainedLabels.filter { $0.value.label(name) != nil }
        let departure = retained.isEmpty ? nil : device.end
        var sources: [ValueSource<UInt32>] = []
        for identity in identities(of: device) {
            var work = 0
            for candidate in candidates(at: identity, of: device) {
                let dated: DatedRule = rules[candidate.index]
                let limit = RuleMatch.workLimit(after: work)
                guard let match = RuleMatch(dated.rule, at: identity, work: &work, limit: limit) else { continue }
                var matches =
                    match.deviceLabels.map { [0: Dated(value(in: $0))] }
                    ?? ports(
                        candidate.select(from: device.portNamesForRules), descriptions, matching: match, &work,
                        limit: limit)
                if let departure, let fillsUntil = dated.fillsUntil, departure <= fillsUntil {
                    matches = matches.filter { retained[$0.key] == nil && retained[0] == nil }
                }
                let applies = dated.isActive.combined(with: names) { $0 && $1 == identity.names }
                let values = matches.mapValues { matched in
                    Dated<Assignment?>(matched.combined(with: applies) { $1 ? $0 : nil }, by: dated.name)
                }
                sources.append(ValueSource(order: dated.order, fillsUntil: dated.fillsUntil, values: values))
            }
        }
        return sources
    }

    /// A rule that is too expensive matches no port.
    private func ports(
        _ portNames: [UInt32: Dated<[String]>], _ descriptions: [UInt32: Dated<String>], matching match: RuleMatch,
        _ work: inout Int, limit: Int
    ) -> [UInt32: Dated<String?>] {
        var matches: [UInt32: Dated<String?>] = [:]
        for (ifIndex, names) in portNames where work < limit {
            let matched = names.combined(with: descriptions[ifIndex] ?? Dated("")) { names, description in
                var steps = 0
                let labels = match.labels(
                    ofPort: ifIndex, names: names, description: description.nonEmpty, work: &steps)
                work += max(0, steps - Self.freeWorkPerPort)
                return labels.flatMap(value(in:))
            }
            if matched != Dated(nil) { matches[ifIndex] = matched }
        }
        return work < limit ? matches : [:]
    }

    private func value(in labels: LabelSet) -> String? { labels[name].flatMap(LabelSyntax.value) }

    private func value(in sets: Dated<String>) -> Dated<String?> {
        sets.map { $0.label(name).flatMap(LabelSyntax.value) }
    }
}
