// A selector, applied to the labels that devices, ports and addresses had during an interval.

package import Bytes

package struct DatedScope: Sendable {
    package let interval: Range<Int64>
    private let selector: LabelSelector
    private let selection: DatedSelection
    private let facts: PastFacts
    private let current: LabelTable
    /// The former addresses of switches, by their current ones.
    private let predecessors: [IPAddress: [IPAddress]]

    /// - Parameters:
    ///   - selection: the ports that match the selector.
    ///   - facts: with the selector's labels, and all others that will be read.
    package init(
        _ selector: LabelSelector, during interval: Range<Int64>, selection: DatedSelection, facts: PastFacts,
        current: LabelTable, moves: [(former: IPAddress, current: IPAddress)]
    ) {
        self.selector = selector
        self.interval = interval
        self.selection = selection
        self.facts = facts
        self.current = current
        predecessors = Dictionary(grouping: moves, by: \.current).mapValues { $0.map(\.former) }
    }

    /// What was selected at any time. A switch that has moved is listed under its current address too.
    package var atAnyTime: LabelScope {
        guard !selector.isEmpty else { return LabelScope(in: current) }
        var ports: [IPAddress: PortSet] = selection.ports
        for (agent, formers) in predecessors {
            for selected in formers.compactMap({ selection.ports[$0] }) {
                ports[agent, default: PortSet()].formUnion(selected)
            }
        }
        return LabelScope(selector, ports: ports, in: current)
    }

    /// A device's label at the end of the interval.
    package func label(_ name: String, of agent: IPAddress) -> String? {
        timeline(of: name, at: agent)[interval.upperBound - 1]
    }

    /// The ports that were selected at any of these times.
    package func ports(of agent: IPAddress, during times: Range<Int64>) -> PortSet {
        addresses(of: agent).reduce(into: PortSet()) { $0.formUnion(selection[$1].clamped(to: times).ports) }
    }

    /// Whether the address of a host was selected at any of these times.
    package func contains(address: IPAddress, during times: Range<Int64>) -> Bool {
        matches(during: times) { facts.label($0, ofAddress: address, current: current) ?? Dated(nil) }
    }

    /// Whether some labels matched at any of these times, together with those that they inherit from a device.
    package func contains(_ own: LabelSet, inheritingFrom agent: IPAddress?, during times: Range<Int64>) -> Bool {
        matches(during: times) { name in
            Dated(own[name]).inheriting(agent.map { timeline(of: name, at: $0) } ?? Dated(nil))
        }
    }

    private func matches(during times: Range<Int64>, values: (_ name: String) -> Dated<String?>) -> Bool {
        let isSelected: Dated<Bool> = selector.conditions.reduce(Dated(true)) { all, condition in
            all.combined(with: values(condition.name)) { $0 && condition.values.matches($1) }
        }
        return isSelected.clamped(to: times).isEverTrue
    }

    private func addresses(of agent: IPAddress) -> [IPAddress] { [agent] + predecessors[agent, default: []] }

    private func timeline(of name: String, at agent: IPAddress) -> Dated<String?> {
        addresses(of: agent).compactMap { facts.labels[name]?.devices[$0]?.device }.reduce(Dated(nil)) {
            $0.inheriting($1)
        }
    }
}
