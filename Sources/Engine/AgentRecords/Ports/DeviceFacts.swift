// What one agent shows about its own identity, and about the kinds of its ports.

package import MetricCatalogue
package import Wire

package struct DeviceFacts: Sendable {
    /// The sum of the octet counters of its ports that are up. They continue when only the agent restarts.
    package var octets: UInt64 = 0
    /// The latest time at which the counters of a port began; 0 if unknown. Unit: nanoseconds since the Unix epoch.
    package var countersStart: Int64 = 0
    /// The ifIndexes of the interfaces without a cable of their own.
    package var virtualPorts: [UInt32] = [], aggregates: [UInt32] = []
    /// The LAG members that no longer receive LACP frames.
    package var portsWithoutPartner: [UInt32] = []
    /// Whether it counts the packets that it captures, and knows nothing of the status, errors and discards of ports.
    package var countsCapturedPackets = false
    /// The lowest OpenFlow datapath ID of its bridges; 0 if it reports none.
    package var datapathID: UInt64 = 0
    /// See ``Agent/namesSince``.
    package var namesSince: Int64 = 0
    package var hasPacketSamples = false
    /// The ifIndexes of the busy interfaces that no sample names, if samples name others. It includes LAGs whose
    /// members are sampled, and the reverse; see `Inventory.unsampledPorts(of:)`.
    package var unsampledPorts: [UInt32] = []
    package var samplesOnlyEgress = false
    package var headerDefect: HeaderDefect?

    package init() {}
}

extension DeviceFacts: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(octets)
        writer.write(countersStart)
        writer.write(virtualPorts)
        writer.write(aggregates)
        writer.write(portsWithoutPartner)
        writer.write(countsCapturedPackets)
        writer.write(datapathID)
        writer.write(namesSince)
        writer.write(hasPacketSamples)
        writer.write(unsampledPorts)
        writer.write(samplesOnlyEgress)
        writer.write(headerDefect)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        octets = try reader.value()
        countersStart = try reader.time()
        virtualPorts = try reader.value()
        aggregates = try reader.value()
        portsWithoutPartner = try reader.value()
        countsCapturedPackets = try reader.value()
        datapathID = try reader.value()
        namesSince = try reader.time()
        hasPacketSamples = try reader.value()
        unsampledPorts = try reader.value()
        samplesOnlyEgress = try reader.value()
        headerDefect = try reader.value()
    }
}

package enum InterfaceMedium {
    case cable, virtual, aggregate

    package static let typeMetric = MetricName("iftype")
    /// From IANAifType-MIB.
    private static let virtualTypes: Set = [
        "softwareLoopback", "propVirtual", "tunnel", "l2vlan", "l3ipvlan", "ipForward", "mplsTunnel", "mpls", "bridge",
    ]
    /// Linux reports all interfaces as Ethernet.
    private static let virtualPrefixes = [
        "veth", "vnet", "tap", "tun", "cali", "lxc", "docker", "virbr", "br", "cni", "flannel", "vxlan", "vlan", "Vlan",
    ].map { Array($0.utf8) }
    private static let aggregatePrefixes = ["bond", "PortChannel", "Port-Channel", "port-channel"].map {
        Array($0.utf8)
    }

    /// Whether a prefix begins with each byte.
    private static let isInitial = (0...UInt8.max).map { byte in
        (virtualPrefixes + aggregatePrefixes).contains { $0[0] == byte }
    }

    package init(type: String, name: String) {
        let initial = name.utf8.first
        if type == "ethernetCsmacd", name != "lo", !Self.isInitial[Int(initial ?? 0)] {
            self = .cable
            return
        }
        func hasPrefix(_ prefix: [UInt8]) -> Bool { prefix.first == initial && name.utf8.starts(with: prefix) }
        if type == "ieee8023adLag" || Self.aggregatePrefixes.contains(where: hasPrefix) {
            self = .aggregate
        } else if Self.virtualTypes.contains(type) || name == "lo" || Self.virtualPrefixes.contains(where: hasPrefix) {
            self = .virtual
        } else {
            self = .cable
        }
    }
}

extension PortFrames {
    /// Whether its frames come from one station, which has originated them.
    package var comeFromOneHost: Bool {
        let hasOneSource = changed == 0 || previous.remote == pair.remote
        return hasOneSource && initialTTLScore > 0 && !receivesRoutedPackets
    }
}

extension PortState {
    /// Removes what was observed while the ifIndex belonged to another port.
    /// - Parameter period: in which the ifIndex was first polled for this port.
    package mutating func forgetFormerPort(replacedIn period: ClosedRange<Int64>) {
        if frames.seen < period.lowerBound { frames = PortFrames() }
        if counters.statusSince <= period.upperBound {
            counters.hasChanged = false
            counters.statusSince = min(counters.polled, max(counters.statusSince, period.lowerBound))
        }
        guard let old = details else { return }
        var faults = old.faults
        faults?.transitions.removeAll { $0 <= period.upperBound }
        faults?.active.removeAll { $0.start < period.lowerBound && $0.isFading }
        details = Details(
            link: old.link, node: old.node, aggregation: old.aggregation, faults: faults,
            lldp: old.lldp.filter { $0.seen >= period.lowerBound },
            lacp: old.lacp.filter { $0.seen >= period.lowerBound })
    }
}
