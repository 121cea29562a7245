// The labels of all devices, ports and addresses. Versions share their structure, so a copy costs nothing, and the
// difference between two is found in proportion to its size.

package import Bytes

package struct LabelTable: Equatable, Sendable {
    package struct AccessPort: Hashable, Sendable {
        package let agent: IPAddress
        package let ifIndex: UInt32

        package init(agent: IPAddress, ifIndex: UInt32) {
            self.agent = agent
            self.ifIndex = ifIndex
        }
    }

    package var devices = PersistentDictionary<IPAddress, DeviceLabels>()
    package var hosts = AccessPorts()
    package var prefixes = PrefixLabels()
    package var segments: [NetworkSegment: LabelSet] = [:]
    /// The VLAN of each host whose VLAN has labels.
    package var hostVLANs = PersistentDictionary<IPAddress, NetworkSegment>()
    /// The addresses that hosts in several VLANs use at the same time.
    package var sharedAddresses = PersistentDictionary<IPAddress, [VLANHost]>()

    package init() {}

    package func label(_ name: String, of agent: IPAddress, port ifIndex: UInt32?) -> String? {
        guard let device = devices[agent] else { return nil }
        return ifIndex.flatMap(device.ownLabels)?[name] ?? device.labels[name]
    }

    package func labels(of agent: IPAddress, port ifIndex: UInt32? = nil) -> LabelSet {
        guard let device = devices[agent] else { return [:] }
        return ifIndex.flatMap(device.ownLabels)?.inheriting(device.labels) ?? device.labels
    }

    /// That of the agent with this address, or else of the host's access port, its VLAN, or a prefix.
    /// ``labeledPrefixes(past:)`` must list the keys of all tables that this and its dated form read.
    package func label(_ name: String, ofAddress address: IPAddress) -> String? {
        if let value = devices[address]?.labels[name] { return value }
        guard !isAmbiguous(name, at: address) else { return nil }
        if let port = hosts[address], let value = label(name, of: port.agent, port: port.ifIndex) { return value }
        return hostVLANs[address].flatMap { segments[$0]?[name] } ?? prefixes.label(name, of: address)
    }

    /// Whether the hosts that share an address differ in a label. The address then has no value for it.
    package func isAmbiguous(_ name: String, at address: IPAddress) -> Bool {
        sharedAddresses[address].map { isAmbiguous(name, among: $0) } ?? false
    }

    func isAmbiguous(_ name: String, among sharing: [VLANHost]) -> Bool {
        let values = sharing.map { label(name, of: $0.port.agent, port: $0.port.ifIndex) ?? segments[$0.vlan]?[name] }
        return values.contains { $0 != values[0] }
    }

    package func labels(ofAddress address: IPAddress) -> LabelSet {
        let ofPort = hosts[address].map { labels(of: $0.agent, port: $0.ifIndex) } ?? [:]
        let ofVLAN = hostVLANs[address].flatMap { segments[$0] } ?? [:]
        let inherited = ofPort.inheriting(ofVLAN).inheriting(prefixes.labels(of: address))
        return (devices[address]?.labels ?? [:]).inheriting(inherited.filter { !isAmbiguous($0.key, at: address) })
    }

    /// The ports that have a label, by its value.
    /// - Parameter selection: the ports of an agent that are wanted; nil for none.
    package func ports(by name: String, among selection: (IPAddress) -> PortSet?) -> [String: [IPAddress: PortSet]] {
        var groups: [String: [IPAddress: PortSet]] = [:]
        for (agent, device) in devices {
            guard let wanted = selection(agent) else { continue }
            for (value, all) in device.ports(by: name) {
                let selected = all.intersection(wanted)
                if !selected.isEmpty { groups[value, default: [:]][agent] = selected }
            }
        }
        return groups
    }

    /// How often each value occurs among the selected objects, by the name of its label.
    package func counts(matching selector: LabelSelector) -> [String: [String: LabelCounts]] {
        var counts: [String: [String: LabelCounts]] = [:]
        func add(_ labels: LabelSet, _ amount: LabelCounts) {
            guard selector.matches(labels) else { return }
            for (name, value) in labels { counts[name, default: [:]][value, default: LabelCounts()].add(amount) }
        }
        // Most devices of a pod have the same labels.
        var groups: [LabelSet: (switches: Int, ports: [LabelSet: Int])] = [:]
        for device in devices.values {
            func add(to group: inout (switches: Int, ports: [LabelSet: Int])) {
                group.switches += 1
                for (own, count) in zip(device.portSets, device.portCounts) { group.ports[own, default: 0] += count }
            }
            add(to: &groups[device.labels, default: (0, [:])])
        }
        for (labels, group) in groups {
            add(labels, LabelCounts(switches: group.switches))
            for (own, count) in group.ports { add(own.inheriting(labels), LabelCounts(ports: count)) }
        }
        for entry in prefixes.all { add(entry.labels, LabelCounts(prefixes: 1)) }
        for labels in segments.values { add(labels, LabelCounts(segments: 1)) }
        return counts
    }
}

package struct LabelCounts: Equatable, Sendable {
    package private(set) var switches: Int, ports: Int, prefixes: Int, segments: Int

    package init(switches: Int = 0, ports: Int = 0, prefixes: Int = 0, segments: Int = 0) {
        self.switches = switches
        self.ports = ports
        self.prefixes = prefixes
        self.segments = segments
    }

    package mutating func add(_ other: LabelCounts) {
        switches += other.switches
        ports += other.ports
        prefixes += other.prefixes
        segments += other.segments
    }
}
