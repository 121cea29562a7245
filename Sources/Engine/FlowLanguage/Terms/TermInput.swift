// The parts of a flow sample on which an expression can depend. The history has a column for each of them.

package import Packets

/// A field that differs between many flows, in one of a packet's headers.
package struct PacketField: Hashable, Sendable {
    /// The history stores its columns in this order.
    package enum Attribute: Int, CaseIterable, Sendable {
        case source, destination, sourceMAC, destinationMAC
        case sourcePort, destinationPort, ttl, flowLabel, vlan

        package var isAddress: Bool { rawValue <= Self.destinationMAC.rawValue }
    }

    package let attribute: Attribute
    package let layer: LayerKind
    /// The number of headers of the same kind that precede the field's, or a `TunnelOccurrence`.
    package let occurrence: Int

    /// nil for any other key or function.
    init?(_ op: Op) {
        guard op.code == .key else { return nil }
        occurrence = Int(op.occurrence)
        switch op.origin {
        case .link(.macSource): (layer, attribute) = (.ethernet, .sourceMAC)
        case .link(.macDestination): (layer, attribute) = (.ethernet, .destinationMAC)
        case .link(.vlan): (layer, attribute) = (.vlan, .vlan)
        case .ipv4(.source): (layer, attribute) = (.ipv4, .source)
        case .ipv4(.destination): (layer, attribute) = (.ipv4, .destination)
        case .ipv4(.ttl): (layer, attribute) = (.ipv4, .ttl)
        case .ipv6(.source): (layer, attribute) = (.ipv6, .source)
        case .ipv6(.destination): (layer, attribute) = (.ipv6, .destination)
        case .ipv6(.hopLimit): (layer, attribute) = (.ipv6, .ttl)
        case .ipv6(.flowLabel): (layer, attribute) = (.ipv6, .flowLabel)
        case .transport(.tcpSourcePort): (layer, attribute) = (.tcp, .sourcePort)
        case .transport(.tcpDestinationPort): (layer, attribute) = (.tcp, .destinationPort)
        case .transport(.udpSourcePort): (layer, attribute) = (.udp, .sourcePort)
        case .transport(.udpDestinationPort): (layer, attribute) = (.udp, .destinationPort)
        default: return nil
        }
    }
}

package enum TermInput: Hashable, Sendable {
    /// The first of these fields that the packet has.
    case field([PacketField])
    /// The packet's headers without their lengths and without any `PacketField`.
    case template
    /// The packet's headers without their lengths.
    case header
    case frameLength, stripped, packetSequence
    /// The type of the sample, its sampling rate, and the formats of its data source and interfaces.
    case kind
    case dataSource, input, output, direction
    /// All records other than the sampled header.
    case records
    /// The agent, with the names that it had at the time.
    case agent
    /// The time, as far as workloads have changed.
    case workloads

    /// What an instruction reads besides its operands. It is no `PacketField` and reads no payload.
    static func all(of op: Op) -> [TermInput] {
        switch op.code {
        case .key: all(of: op.origin)
        case .link, .interfaceName, .node, .host: [.agent]
        case .label: op.isSwitchLabel ? [.agent] : []
        case .workload: [.workloads]
        default: []
        }
    }

    private static func all(of origin: KeyOrigin) -> [TermInput] {
        switch origin {
        case .sample(let attribute): all(of: attribute)
        case .ipv4(.totalLength), .ipv6(.payloadLength), .transport(.udpLength): [.template, .frameLength]
        case .overlay(.ibSequence), .overlay(.ibAckRequest), .fabric(.uetSequence): [.template, .packetSequence]
        case .link(.floodKind), .fabric(.isTrimmed): [.header, .frameLength]
        case .link(.isUnicast), .link(.isBroadcast), .link(.isMulticast), .fabric: [.header]
        case .link, .ipv4, .ipv6, .transport, .overlay: [.template]
        case .routing: [.agent, .header, .records]
        case .socket: [.kind, .dataSource, .input, .output, .records]
        case .record: [.records]
        case .unknown: []
        }
    }

    private static func all(of attribute: SampleAttribute) -> [TermInput] {
        switch attribute {
        case .agent: [.agent]
        case .dataSource: [.kind, .dataSource]
        case .inputIfIndex: [.kind, .input]
        case .outputIfIndex: [.kind, .output]
        case .direction: [.direction]
        case .reason: [.kind, .output]
        case .isHostDrop: [.kind, .output, .records]
        case .stripped: [.stripped]
        case .bytes: [.frameLength]
        case .frames: []
        case .samplingRate: [.kind]
        case .requests, .duration: [.template, .records]
        }
    }
}
