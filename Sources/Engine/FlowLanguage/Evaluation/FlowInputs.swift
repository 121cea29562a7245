// The parts of a sample that a definition reads, apart from the header fields that all packets of a flow share. The
// history evaluates a definition once for all samples that agree in them.

package import SFlow

package struct FlowInputs: Sendable {
    /// The agent, data source, interfaces, sampling rate or discard reason.
    package private(set) var readsSource = false
    /// A length, or the word with an RDMA packet sequence number. A value for which ``bytesFactor`` is set does not
    /// count.
    package private(set) var readsLengths = false
    /// Payload, or a field that changes with every packet, such as the TCP sequence number.
    package private(set) var readsPayload = false
    /// The records that are read even if the sample has a packet header.
    package private(set) var records = FlowLayoutSet()
    /// Set if the value is the frame length times this factor.
    package private(set) var bytesFactor: Double?

    package init(_ flow: CompiledFlow) {
        readsSource = flow.asksNames
        for (index, op) in flow.program.ops.enumerated() where op.code == .key {
            if case .sample(.bytes) = op.origin, index == flow.value.expression, flow.hasOneNumber {
                bytesFactor = flow.value.factor
            } else {
                add(op.origin)
            }
        }
    }

    private mutating func add(_ origin: KeyOrigin) {
        switch origin {
        case .sample(.bytes), .sample(.stripped), .link(.floodKind), .ipv4(.totalLength), .ipv6(.payloadLength),
            .transport(.udpLength),
            .overlay(.ibSequence), .overlay(.ibAckRequest), .fabric(.isTrimmed), .fabric(.uetSequence):
            readsLengths = true
        case .ipv4(.identification), .transport(.tcpWindow), .transport(.tcpSequence), .transport(.tcpAcknowledgment),
            .transport(.icmpSequence), .transport(.icmpUnreachableNet), .transport(.icmpUnreachableHost),
            .transport(.icmpUnreachableProtocol), .transport(.icmpUnreachablePort), .overlay(.dnsName),
            .overlay(.dnsType),
            .overlay(.dnsTypeName), .overlay(.dnsClass):
            readsPayload = true
        case .sample(.frames), .link, .ipv4, .ipv6, .transport, .overlay, .fabric, .unknown: break
        case .sample(.requests), .sample(.duration): records = .all
        case .sample: readsSource = true
        case .routing, .socket: (readsSource, records) = (true, .all)
        case .record(let field): records.insert(field.layout)
        }
    }
}

extension FlowLayoutSet {
    package static var all: FlowLayoutSet {
        var set = FlowLayoutSet()
        (set.low, set.high) = (.max, .max)
        return set
    }
}
