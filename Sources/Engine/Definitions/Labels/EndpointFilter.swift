// The traffic from or to what a selector matches, as a filter of the flow language. A selector itself chooses the ports
// that sample packets, which on ingress is only what the selection sends.

package import Bytes
package import FlowLanguage
package import Labels

package struct EndpointFilter {
    package enum Endpoint: String, CaseIterable, Sendable { case source, destination, either }

    /// The kinds of objects that have a label.
    private struct Carriers {
        var hasSwitches = false, hasPorts = false, hasPrefixes = false
        var segments: Set<NetworkSegment.Kind> = []

        var areOnlyVNIs: Bool { segments == [.vni] && !hasSwitches && !hasPorts && !hasPrefixes }
        var areOnlyPorts: Bool { hasPorts && segments.isEmpty && !hasSwitches && !hasPrefixes }
    }

    private let selector: LabelSelector
    private let table: LabelTable
    private var carriers: [String: Carriers] = [:]

    /// Keeps the filter well below its size limit.
    private static let sharedAddressesMax = 500
    /// So do these: pretests repeat the values of a condition. They are for selectors up to this size.
    private static let pretestedBytesMax = 512, pretestedConditionsMax = 3
    /// Values of the label `kind`. The members of a LAG have its labels, and the kind of what it leads to.
    private static let hostKind = "host"
    private static let kindsWithoutEndpoint: Set = ["fabric", "lag", "unused"]
    private static let exitKinds: Set = ["external", "unknown", ""]

    package init(_ selector: LabelSelector, in table: LabelTable) {
        self.selector = selector
        self.table = table
        let devices = table.devices.values
        for name in selector.conditions.map(\.name) {
            carriers[name] = Carriers(
                hasSwitches: devices.contains { $0.labels[name] != nil },
                hasPorts: devices.contains { $0.portSets.contains { $0[name] != nil } },
                hasPrefixes: table.prefixes.all.contains { $0.labels[name] != nil },
                segments: Set(table.segments.lazy.filter { $0.value[name] != nil }.map(\.key.kind)))
        }
    }

    package func filter(for endpoint: Endpoint) -> SampleFilter {
        filter(for: endpoint, to: condition(at: .destination))
    }

    /// Finds the destination only by the port through which a packet leaves, so it needs no host's location. nil unless
    /// the labels are those of ports alone.
    package func filterByOutputPort(for endpoint: Endpoint) -> SampleFilter? {
        guard endpoint != .source, carriers.values.allSatisfy(\.areOnlyPorts) else { return nil }
        let conditions: [SampleFilter] = selector.conditions.map {
            Self.comparison(of: SampleKey.outputPort.label($0.name), with: $0.values)
        }
        let acceptsAnyPort: Bool = selector.conditions.allSatisfy(\.acceptsNoLabel)
        return acceptsAnyPort ? nil : filter(for: endpoint, to: .all(conditions))
    }

    private func filter(for endpoint: Endpoint, to destination: SampleFilter) -> SampleFilter {
        let from = condition(at: .source)
        var to = destination
        // No label identifies such a destination, but tenants do not reach each other's private addresses.
        let shared = sharedAddressesInSelectedVLANs.prefix(Self.sharedAddressesMax).map(\.description)
        if !shared.isEmpty { to = to.or(from.and(.has(shared, at: .destination))) }
        return switch endpoint {
        case .source: from
        case .destination: to
        case .either: from == to ? from : from.or(to)
        }
    }

    /// Whether a packet may match only at a later port than its first. That port shows the source. The labels of a
    /// switch are those of its hosts, whose addresses show them. But what is behind another port has no address label.
    package func mayMatchLater(at endpoint: Endpoint) -> Bool {
        endpoint != .source && carriers.values.contains { !$0.hasSwitches && ($0.hasPorts || !$0.segments.isEmpty) }
    }

    /// Whether it selects a port to another network, whose destinations only the samples of that switch can show.
    package func selectsExit(_ ifIndex: UInt32, of agent: IPAddress) -> Bool {
        let labels: LabelSet = table.labels(of: agent, port: ifIndex)
        let kind: String = labels[ModelLabel.kind.rawValue] ?? ""
        return Self.exitKinds.contains(kind) && selector.matches(labels)
    }

    /// Whether the selector matches switches or ports, but none at which the filter finds an end of a packet.
    package var selectsOnlyTransit: Bool {
        let ofPorts = selector.conditions.filter { !Self.matchesPrefixOrSegment($0, in: table) }
        guard !ofPorts.isEmpty else { return false }
        let needsHostPort = ofPorts.contains { carriers[$0.name]?.hasSwitches == true }
        var hasMatch = false
        for device in table.devices.values {
            // A port that is not known has only the labels of its device.
            for own in device.portSets + [[:]] {
                let matches = ofPorts.allSatisfy { $0.values.matches(own[$0.name] ?? device.labels[$0.name]) }
                guard matches else { continue }
                let kind = own[ModelLabel.kind.rawValue] ?? ""
                let hasEndpoint = needsHostPort ? kind == Self.hostKind : !Self.kindsWithoutEndpoint.contains(kind)
                if hasEndpoint { return false }
                hasMatch = true
            }
        }
        return hasMatch
    }

    /// Whether a condition matches prefixes, VLANs or VNIs, but no switch. The ports that sample their traffic lack
    /// that label, so the selector can only mean the ends of packets.
    package static func selectsAddresses(_ selector: LabelSelector, in table: LabelTable) -> Bool {
        selector.conditions.contains { condition in
            guard !condition.values.matches(nil), matchesPrefixOrSegment(condition, in: table) else { return false }
            return !table.devices.values.contains { condition.values.matches($0.labels[condition.name]) }
        }
    }

    private static func matchesPrefixOrSegment(_ condition: LabelSelector.Condition, in table: LabelTable) -> Bool {
        func matches(_ labels: LabelSet) -> Bool { condition.values.matches(labels[condition.name]) }
        return table.segments.values.contains(where: matches) || table.prefixes.all.contains { matches($0.labels) }
    }

    /// Whether the selector's labels differ between hosts that share an address.
    package var hasAmbiguousAddresses: Bool {
        table.sharedAddresses.keys.contains { address in
            selector.conditions.contains { table.isAmbiguous($0.name, at: address) }
        }
    }

    private var sharedAddressesInSelectedVLANs: [IPAddress] {
        guard carriers.values.contains(where: { $0.segments.contains(.vlan) }) else { return [] }
        let selected = table.sharedAddresses.filter { _, hosts in
            hosts.contains { host in
                let ofPort = table.labels(of: host.port.agent, port: host.port.ifIndex)
                return selector.matches(ofPort, inheriting: table.segments[host.vlan] ?? [:])
            }
        }
        return selected.map(\.key).ordered()
    }

    private func condition(at end: PacketEnd) -> SampleFilter {
        let comparisons: [SampleFilter] = selector.conditions.map {
            Self.comparison(of: keys(of: $0.name, at: end).label, with: $0.values)
        }
        return .all(pretests(at: end) + comparisons)
    }

    /// Conditions that follow from the selector's, and reject most samples sooner. A scan evaluates a comparison once
    /// for each combination of its inputs. The label of an end depends on the port and two addresses, so nearly every
    /// sample has another combination. Each source of that label has a single input.
    private func pretests(at end: PacketEnd) -> [SampleFilter] {
        let byteCount: Int = selector.conditions.flatMap(\.values.texts).reduce(0) { $0 + $1.utf8.count + 1 }
        guard byteCount <= Self.pretestedBytesMax else { return [] }
        guard !selector.conditions.contains(where: \.acceptsNoLabel) else { return [] }
        let literal = selector.conditions.filter { $0.values.patternCount == 0 }
        return literal.prefix(Self.pretestedConditionsMax).compactMap { condition in
            // The default shows `hasChangingFilter` that a sample without labels is rejected.
            let tests: [SampleFilter] = keys(of: condition.name, at: end).sources.map {
                Self.comparison(of: $0.defaulting(to: FlowKeys.absent), with: condition.values)
            }
            return tests.isEmpty ? nil : .any(tests)
        }
    }

    /// The key for the label of one end of a packet, and the keys among whose values it chooses.
    private func keys(of name: String, at end: PacketEnd) -> (label: SampleKey<String>, sources: [SampleKey<String>]) {
        typealias Label = SampleKey<String>
        let carriers = carriers[name] ?? Carriers()
        // Without a default, the packets count at the first port that has their tunnel.
        guard !carriers.areOnlyVNIs else { return (SampleKey.vni.label(name), []) }

        let ofOuterAddress: Label = SampleKey.address(of: end, in: .first).label(name)
        let ofAddresses: [Label] = [ofOuterAddress, SampleKey.address(of: end, in: .inner).label(name)]
        let port: SampleKey<SampledPort> = .port(isOutput: end == .destination)
        // The uplinks of a switch inherit its labels, but what is behind them does not.
        let kind: Label = port.label(ModelLabel.kind.rawValue)
        let ofHostPort: Label = .when(kind, is: Self.hostKind, port.label(name), otherwise: ofOuterAddress)
        let ofPort: [Label] = [carriers.hasSwitches ? ofHostPort : port.label(name)]
        let reportedVLAN: SampleKey<Int> = .reportedVLAN(of: end)
        let vlan: SampleKey<Int> = end == .source ? .first(of: [.vlanTag, reportedVLAN]) : reportedVLAN
        let ofVLAN: [Label] = carriers.segments.contains(.vlan) ? [vlan.label(name)] : []
        let ofVNI: [Label] = carriers.segments.contains(.vni) ? [SampleKey.vni.label(name)] : []
        // A packet's first port shows the port and the VLAN of its source, but rarely those of its destination.
        let labels: [Label] = end == .source ? ofPort + ofVLAN + ofAddresses : ofAddresses + ofPort + ofVLAN
        let sources: [Label] = [port.label(name)] + ofAddresses + ofVLAN + ofVNI
        return (Label.first(of: labels + ofVNI).defaulting(to: FlowKeys.absent), sources)
    }

    private static func comparison(of label: SampleKey<String>, with values: Wildcards) -> SampleFilter {
        func hasWildcard(_ text: String) -> Bool { text.utf8.contains(UInt8(ascii: "*")) }
        var alternatives: [SampleFilter] = values.texts.filter(hasWildcard).flatMap(Wildcards.readings(of:)).map {
            label.matches(parts: $0).and(label.isNotIn([FlowKeys.absent]))
        }
        // One list, because the key is long and each comparison evaluates it. The empty text means no label.
        let literals: [String] = values.texts.filter { !hasWildcard($0) }.map { $0.isEmpty ? FlowKeys.absent : $0 }
        if !literals.isEmpty { alternatives.append(label.isIn(literals, orMissing: values.texts.contains(""))) }
        return .any(alternatives)
    }
}

extension LabelSelector.Condition {
    fileprivate var acceptsNoLabel: Bool { values.matches(nil) || values.texts.contains(FlowKeys.absent) }
}
