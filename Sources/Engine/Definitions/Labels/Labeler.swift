// Computes the labels of one device at a time: those of the network model, replaced by imported ones, replaced by those
// of the rules in the order of their names.

package import Bytes
internal import FlowLanguage
package import Labels
internal import NetworkTopology

/// A device with what rules can match, and its labels so far.
package struct LabeledDevice: Equatable, Sendable {
    package struct Port: Equatable, Sendable {
        package var names: [String] = []
        package var assignedName: String?
        package var description: String?
        package var labels = LabelSet()

        package init() {}

        /// What `ports` can match, besides the ifIndex.
        fileprivate var namesForRules: [String] { assignedName.map { names + [$0] } ?? names }

        fileprivate func combine(at ifIndex: UInt32, into hasher: inout KeyedHasher) {
            hasher.combine(UInt64(ifIndex))
            for name in names { hasher.combine(text: name) }
            hasher.combine(text: assignedName)
            hasher.combine(text: description)
            let labels = labels.digest { name, value, hasher in
                hasher.combine(text: name)
                hasher.combine(text: value)
            }
            hasher.combine(hash: labels)
        }
    }

    package let agent: IPAddress
    /// The preferred one first.
    package let names: [String]
    let assignedName: String?
    /// What `name` can match. The assigned name is last, so that it changes no label that another name gives.
    let namesForRules: [String]
    /// What `switches` can match: also the names without their domains, and the address.
    let spellings: [String]
    package var labels = LabelSet()
    /// By ifIndex.
    package var ports: [UInt32: Port] = [:]
    /// The members of each LAG.
    package var lags: [UInt32: [UInt32]] = [:]
    /// False while it is silent, or has not reported all of them.
    package var hasAllPorts = true
    /// False while SNMP has yet to respond.
    package var hasDescriptions = true

    package init(agent: IPAddress, names: [String], assignedName: String? = nil) {
        self.agent = agent
        self.names = names
        self.assignedName = assignedName
        namesForRules = assignedName.map { names + [$0] } ?? names
        spellings = Set(namesForRules + namesForRules.map { HostName($0).label }).ordered() + ["\(agent)"]
    }

    /// A hash of all properties, which shows whether the device has changed.
    package var digest: Int {
        var hasher = Hasher()
        hasher.combine(agent)
        hasher.combine(namesForRules)
        hasher.combine(labels)
        hasher.combine(lags)
        hasher.combine(hasAllPorts)
        hasher.combine(hasDescriptions)
        hasher.combine(ports.digest { $1.combine(at: $0, into: &$2) })
        return hasher.finalize()
    }
}

package struct RuleOutcome: Equatable, Sendable {
    package var counts = LabelCounts()
    /// The switches at which it has no match so far, but whose ports are not all known.
    package var unknownSwitches = 0
    /// Why it was not applied in full.
    package var error: String?

    package init() {}
}

package struct Labeler: Sendable {
    private let rules: [(key: String, value: LabelRule)]
    private let index: RuleIndex
    private let imported: ImportedLabels
    private let importedByName: HostNameIndex<Int>
    private var importedByAddress: [IPAddress: Set<Int>] = [:]

    package init(rules: [String: LabelRule] = [:], imported: ImportedLabels = ImportedLabels()) {
        self.rules = rules.ordered { $0.key < $1.key }
        index = RuleIndex(self.rules.map(\.value))
        self.imported = imported
        importedByName = HostNameIndex(imported.devices.enumerated().map { ($1.name, $0) })
        for (index, device) in imported.devices.enumerated() {
            for address in device.addresses { importedByAddress[address, default: []].insert(index) }
        }
    }

    package var prefixes: [AddressPrefix: LabelSet] {
        var all: [AddressPrefix: LabelSet] = [:]
        for (prefix, labels) in imported.prefixes { all[prefix, default: [:]].assign(labels) }
        for (_, rule) in rules {
            for prefix in rule.prefixes { all[prefix, default: [:]].assign(rule.labels) }
        }
        return all
    }

    package var segments: [NetworkSegment: LabelSet] {
        var all: [NetworkSegment: LabelSet] = [:]
        for (_, rule) in rules {
            for segment in rule.segments { all[segment, default: [:]].assign(rule.labels) }
        }
        return all
    }

    /// The outcome of each rule in the entire network.
    /// - Parameter devices: the results of ``label(_:)``.
    package func total(of devices: [(outcomes: [String: RuleOutcome], hasAllPorts: Bool)]) -> [String: RuleOutcome] {
        let incompleteCount: Int = devices.count { !$0.hasAllPorts }
        // These can match a port that any switch has yet to report, also where the index has left them out.
        let atAnySwitch: Set<String> = Set(rules.filter(\.value.hasOnlyPorts).map(\.key))
        var all: [String: RuleOutcome] = [:]
        for (name, rule) in rules {
            var outcome = RuleOutcome()
            outcome.counts = LabelCounts(prefixes: rule.prefixes.count, segments: rule.segments.count)
            if rule.hasOnlyPorts { outcome.unknownSwitches = incompleteCount }
            all[name] = outcome
        }
        for device in devices {
            for (name, outcome) in device.outcomes {
                all[name]?.counts.add(outcome.counts)
                if !device.hasAllPorts, atAnySwitch.contains(name) { all[name]?.unknownSwitches -= 1 }
                all[name]?.unknownSwitches += outcome.unknownSwitches
                if let error = outcome.error { all[name]?.error = error }
            }
        }
        return all
    }

    /// - Returns: the outcomes of the rules that match.
    package func label(_ device: inout LabeledDevice) -> [String: RuleOutcome] {
        let candidates = index.candidates(at: device) { device.ports.mapValues(\.namesForRules) }
        guard !imported.devices.isEmpty || !candidates.isEmpty else { return [:] }
        let modelLabels = device.ports.mapValues(\.labels)
        for ifIndex in modelLabels.keys { device.ports[ifIndex]?.labels = [:] }
        applyImport(to: &device)
        var outcomes: [String: RuleOutcome] = [:]
        var work = 0
        for candidate in candidates {
            let (name, rule) = rules[candidate.index]
            let outcome = apply(rule, as: candidate, to: &device, &work)
            if outcome != RuleOutcome() { outcomes[name] = outcome }
        }
        // Samples name the members, while descriptions are usually on the LAG.
        for (lag, members) in device.lags.ordered(by: { $0.key < $1.key }) {
            let inherited = device.ports[lag]?.labels ?? [:]
            for member in members { device.ports[member]?.labels.merge(inherited) { own, _ in own } }
        }
        for (ifIndex, labels) in modelLabels { device.ports[ifIndex]?.labels.merge(labels) { own, _ in own } }
        return outcomes
    }

    /// The device with only its imported labels.
    package func imported(for device: LabeledDevice) -> LabeledDevice {
        var bare = LabeledDevice(agent: device.agent, names: device.names)
        for (ifIndex, port) in imported.devices.isEmpty ? [:] : device.ports {
            bare.ports[ifIndex, default: LabeledDevice.Port()].names = port.names
        }
        applyImport(to: &bare)
        return bare
    }

    /// An address or a name that several imported devices have identifies none of them.
    private func applyImport(to device: inout LabeledDevice) {
        let byName = device.names.map { Set(importedByName.closest(to: HostName($0))) }
        let candidates = [importedByAddress[device.agent] ?? []] + byName
        guard let index = candidates.first(where: { $0.count == 1 })?.first else { return }
        let source = imported.devices[index]
        device.labels.assign(source.labels)
        for (ifIndex, port) in device.ports where !source.ports.isEmpty {
            guard let labels = port.names.compactMap({ source.ports[$0] }).first else { continue }
            device.ports[ifIndex]?.labels.assign(labels)
        }
    }

    private func apply(
        _ rule: LabelRule, as candidate: RuleIndex.Candidate, to device: inout LabeledDevice, _ work: inout Int
    ) -> RuleOutcome {
        var outcome = RuleOutcome()
        let limit = RuleMatch.workLimit(after: work)
        let match = RuleMatch(rule, at: device, work: &work, limit: limit)
        var hasAllLabels = true
        if let labels = match?.deviceLabels {
            hasAllLabels = device.labels.assign(labels)
            outcome.counts = LabelCounts(switches: 1)
        } else {
            var matches: [UInt32: LabelSet] = [:]
            for (ifIndex, port) in match == nil ? [:] : candidate.select(from: device.ports) where work < limit {
                matches[ifIndex] = match?.labels(
                    ofPort: ifIndex, names: port.namesForRules, description: port.description, work: &work)
            }
            guard work < limit else {
                outcome.error = "the rule is too expensive for \(device.agent), and is not applied there"
                return outcome
            }
            for (ifIndex, labels) in matches where device.ports[ifIndex]?.labels.assign(labels) == false {
                hasAllLabels = false
            }
            outcome.counts = LabelCounts(ports: matches.count)
            if match != nil, matches.isEmpty, rule.mayMatchUnknownPorts(of: device) { outcome.unknownSwitches = 1 }
        }
        if !hasAllLabels { outcome.error = "some labels of \(device.agent) are too long or too many, and are left out" }
        return outcome
    }
}
