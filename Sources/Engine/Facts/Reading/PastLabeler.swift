// Derives the values of one label from the facts and the rules of each time. The precedence is that of `Labeler`.
// Labels themselves are not recorded, because a new rule also applies to the past.

internal import Bytes
internal import Definitions
internal import Labels

struct PastLabeler: Equatable, Sendable {
    private let name: String
    private let rules: [DatedRule]

    /// The limit for the work of rules is meant for the ports of one time. An ordinary rule takes fewer steps than this
    /// per port, and must not reach the limit only because a device has had many ports.
    private static let freeWorkPerPort = 1_000

    init(_ name: String, rules: [DatedRule]) {
        self.name = name
        self.rules = rules.filter { $0.rule.labels[name] != nil }
    }

    func prefixes(imported: Series) -> [AddressPrefix: Dated<String?>] {
        var all: [AddressPrefix: Dated<String?>] = [:]
        for (item, facts) in imported.items {
            if let prefix = AddressPrefix(item) { all[prefix] = value(in: facts.timeline) }
        }
        for dated in rules {
            let assigned = dated.isActive.map { $0 ? value(in: dated.rule.labels) : nil }
            for prefix in dated.rule.prefixes { all[prefix] = assigned.inheriting(all[prefix] ?? Dated(nil)) }
        }
        return all.filter { $0.value != Dated(nil) }
    }

    /// - Parameter current: supplies the labels whose inputs were never recorded, as for a switch that has been silent
    ///   since before an upgrade.
    func label(_ device: DeviceHistory, current: DeviceLabels?) -> PortTimelines<String?> {
        let placement = value(in: device.ofDevice(.placement).settledTimeline)
        var ofDevice = value(in: device.ofDevice(.importedLabels).timeline).inheriting(placement)
        var ofPorts = device.ofPorts(.importedLabels).mapValues(value(in:))
        applyRules(to: device, &ofDevice, &ofPorts)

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

    private func applyRules(
        to device: DeviceHistory, _ ofDevice: inout Dated<String?>, _ ofPorts: inout [UInt32: Dated<String?>]
    ) {
        guard !rules.isEmpty else { return }
        let names = device.deviceNames
        lazy var descriptions = device.ofPorts(.description)
        for identity in Set(names.values).map({ LabeledDevice(agent: device.agent, names: $0) }) {
            var work = 0
            for dated in rules {
                let limit = RuleMatch.workLimit(after: work)
                guard let match = RuleMatch(dated.rule, at: identity, work: &work, limit: limit) else { continue }
                let applies = dated.isActive.combined(with: names) { $0 && $1 == identity.names }
                if let labels = match.deviceLabels {
                    ofDevice = applies.map { $0 ? value(in: labels) : nil }.inheriting(ofDevice)
                    continue
                }
                for (ifIndex, matched) in ports(of: device, descriptions, matching: match, &work, limit: limit) {
                    let assigned = matched.combined(with: applies) { $1 ? $0 : nil }
                    ofPorts[ifIndex] = assigned.inheriting(ofPorts[ifIndex] ?? Dated(nil))
                }
            }
        }
    }

    /// A rule that is too expensive matches no port.
    private func ports(
        of device: DeviceHistory, _ descriptions: [UInt32: Dated<String>], matching match: RuleMatch, _ work: inout Int,
        limit: Int
    ) -> [UInt32: Dated<String?>] {
        var matches: [UInt32: Dated<String?>] = [:]
        for (ifIndex, names) in device.portNames where work < limit {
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
