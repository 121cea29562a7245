// The network during the interval of one query. Devices and ports have the agent address and the ifIndex of each time.

package import Bytes
package import Labels

package struct PastNetwork: Sendable {
    package let interval: Range<Int64>
    /// The switches that have had another address, oldest first.
    package let moves: [(former: IPAddress, current: IPAddress)]
    private let successors: [IPAddress: IPAddress]
    private let facts: FactRecorder
    private let current: LabelTable
    private let cache: DerivedFacts

    package init(
        _ facts: FactRecorder, during interval: Range<Int64>, current: LabelTable = LabelTable(),
        moves: [(former: IPAddress, current: IPAddress)] = [], cache: DerivedFacts = DerivedFacts()
    ) {
        self.facts = facts
        self.interval = interval
        self.current = current
        self.moves = moves
        successors = Dictionary(moves) { first, _ in first }
        self.cache = cache
    }

    package func precedes(_ milestone: Milestone) -> Bool { interval.lowerBound < facts.log.time(of: milestone) }

    package var agents: Set<IPAddress> { Set(facts.log.devices).union(current.devices.keys).union(successors.keys) }

    private func input(of agent: IPAddress) -> DerivedFacts.DeviceInput {
        let subject = facts.log[agent]
        return DerivedFacts.DeviceInput(
            subject: subject, successor: subject.has(.kind) ? nil : successors[agent].map { facts.log[$0] })
    }

    // MARK: Labels

    private func label(_ name: String) -> DerivedFacts.Label {
        let rules = cache.rules.value(for: .network, facts.log[.network].only(.rule)) { DatedRule.all(in: $0[.rule]) }
        return cache.labels.value(for: name, rules.filter { $0.assigns(name) }) {
            DerivedFacts.Label(PastLabeler(name, rules: $0))
        }
    }

    private func values(of label: DerivedFacts.Label, at agent: IPAddress) -> PortTimelines<String?> {
        var input = input(of: agent)
        input.current = current.devices[agent]
        let all = label.devices.value(for: agent, input) {
            label.labeler.label(DeviceHistory(agent, $0.subject, successor: $0.successor), current: $0.current)
        }
        return all.clamped(to: interval)
    }

    package func values(of name: String) -> DatedLabel {
        let label = label(name)
        let devices = agents.map { ($0, values(of: label, at: $0)) }.filter { $1 != PortTimelines(device: Dated(nil)) }
        let prefixes = label.prefixes.value(for: .network, facts.log[.network].only(.importedPrefixLabels)) {
            label.labeler.prefixes(imported: $0[.importedPrefixLabels])
        }
        let hasChanged = prefixes.values.contains { $0.changes.last?.time ?? 0 > interval.lowerBound }
        let segments = label.labeler.segmentAssignments.mapValues { $0.map { $0?.value } }
        let haveSegmentsChanged = segments.values.contains { $0.changes.last?.time ?? 0 > interval.lowerBound }
        return DatedLabel(
            devices: Dictionary(uniqueKeysWithValues: devices),
            prefixes: hasChanged ? prefixes.mapValues { $0.clamped(to: interval) } : nil,
            segments: haveSegmentsChanged ? segments.mapValues { $0.clamped(to: interval) } : nil)
    }

    package func ports(matching selector: LabelSelector) -> DatedSelection {
        let conditions = selector.conditions.map { (label: label($0.name), values: $0.values) }
        return agents.reduce(into: DatedSelection()) { selected, agent in
            var ports = PortTimelines(device: Dated(true))
            for condition in conditions where ports != .never {
                ports = values(of: condition.label, at: agent).mapTimelines { $0.map(condition.values.matches) }
                    .intersection(ports)
            }
            selected[agent] = ports
        }
    }

    /// Divides some ports by the values of a label.
    package func groups(by name: String, among selection: DatedSelection) -> [String: DatedSelection] {
        let label = label(name)
        var groups: [String: DatedSelection] = [:]
        for agent in selection.ports.keys {
            let selected = values(of: label, at: agent).combined(with: selection[agent]) { $1 ? $0 : nil }
            for case (let value?, let ports) in selected.byValue {
                groups[value, default: DatedSelection()][agent] = ports
            }
        }
        return groups
    }

    // MARK: Devices and ports

    /// The name that a device had at the end of the interval.
    package func name(of agent: IPAddress) -> String? {
        assignedNames(of: agent).name
            ?? DeviceHistory(agent, facts.log[agent]).deviceNames[interval.upperBound - 1].first
    }

    /// The names that were assigned to a device and its ports at the end of the interval.
    package func assignedNames(of agent: IPAddress) -> AssignedNames {
        DeviceHistory(agent, facts.log[agent]).assignedNames[interval.upperBound - 1]
    }

    package func lags(of agents: some Sequence<IPAddress>) -> DatedLAGs {
        var all: [IPAddress: PortTimelines<LAGRole?>] = [:]
        for agent in agents {
            let roles = cache.roles.value(for: agent, input(of: agent)) {
                DeviceHistory(agent, $0.subject, successor: $0.successor).lagRoles
            }
            all[agent] = roles?.clamped(to: interval)
        }
        return DatedLAGs(all)
    }

    /// Whether each port existed; nil where that is unknown.
    package func presence(at agent: IPAddress) -> PortTimelines<Bool?> {
        cache.presence.value(for: agent, input(of: agent)) { DeviceHistory(agent, $0.subject).presence }.clamped(
            to: interval)
    }

    // MARK: Differences from the present

    /// The assigned names that each device had at any time of the interval.
    package var allAssignedNames: [IPAddress: [AssignedNames]] {
        facts.log.subjects.filter { $0.value.has(.assignedName) }.mapValues { subject in
            AssignedNames.timeline(of: subject[.assignedName]).clamped(to: interval).values
        }
    }

    package var links: [IPAddress: [UInt32: Dated<String?>]] {
        facts.log.subjects.filter { $0.value.has(.link) }.reduce(into: [:]) { all, device in
            let links = cache.links.value(for: device.key, device.value.only(.link)) {
                DeviceHistory(device.key, $0).changedLinks
            }
            let changed = links.filter { $0.value.changes.last?.time ?? 0 > interval.lowerBound }
            if !changed.isEmpty { all[device.key] = changed.mapValues { $0.clamped(to: interval) } }
        }
    }

    /// The discovered links that have ended since the interval began; see `Attribute.formerLink`.
    package var formerLinks: [IPAddress: [String]] {
        facts.log.subjects.filter { $0.value.has(.formerLink) }.mapValues { subject in
            subject[.formerLink].items.filter { $0.value.end ?? 0 >= interval.lowerBound }.map(\.key)
        }
    }

    package var accessPorts: [IPAddress: Dated<LabelTable.AccessPort?>] {
        facts.accessPorts.differences(during: interval) { facts.currentPorts[$0] }
    }

    package var primaryAddresses: [IPAddress: Dated<IPAddress?>] {
        facts.primaryAddresses.differences(during: interval) { facts.currentPrimaries[$0] }
    }

    package var sharedAddresses: [IPAddress: [VLANHost]] { facts.sharedAddresses(during: interval) }
}

extension FactRecorder {
    /// The hosts that have shared an address at any time of an interval, where they differ from the current ones. A
    /// sample's MAC address selects among them, so a host has one name for the entire interval: its latest.
    package func sharedAddresses(during interval: Range<Int64>) -> [IPAddress: [VLANHost]] {
        sharingHosts.differences(during: interval) { currentSharing[$0] }.compactMapValues { timeline in
            var listed: Set<MACAddress> = []
            let hosts = timeline.values.reversed().flatMap { $0 ?? [] }.filter { listed.insert($0.mac).inserted }
            return hosts.isEmpty ? nil : hosts
        }
    }
}
