// What the history has to read for a definition, apart from packet headers. `FlowTerms` has the details.

package import SFlow

package struct FlowInputs: Sendable {
    /// Payload, or a field that changes with every packet, such as the TCP sequence number.
    package private(set) var readsPayload = false
    /// The records that are read even if the sample has a packet header.
    package private(set) var records = FlowLayoutSet()
    /// Set if the value is the frame length times this factor.
    package private(set) var bytesFactor: Double?

    package init(_ flow: CompiledFlow) {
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
        case .ipv4(.identification), .transport(.tcpWindow), .transport(.tcpSequence), .transport(.tcpAcknowledgment),
            .transport(.icmpSequence), .transport(.icmpUnreachableNet), .transport(.icmpUnreachableHost),
            .transport(.icmpUnreachableProtocol), .transport(.icmpUnreachablePort), .overlay(.dnsName),
            .overlay(.dnsType),
            .overlay(.dnsTypeName), .overlay(.dnsClass):
            readsPayload = true
        case .sample(.requests), .sample(.duration), .sample(.isHostDrop), .routing, .socket: records = .all
        case .sample, .link, .ipv4, .ipv6, .transport, .overlay, .fabric, .unknown: break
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
