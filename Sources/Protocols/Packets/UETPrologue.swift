// The first 16 bits of an Ultra Ethernet Transport packet, which determine its layout: a header of the packet delivery
// sublayer (PDS), often followed by one of the semantic sublayer (SES). Ultra Ethernet specification 1.0.

package struct UETPrologue: Sendable, BitwiseCopyable {
    package enum PacketType: UInt8, Sendable, BitwiseCopyable {
        case encrypted = 1
        case unorderedRequest, orderedRequest, idempotentRequest, idempotentResponse, datagram
        case ack, ackCC, ackCCX, nack, control, nackCCX, unorderedRequestCC, orderedRequestCC
    }

    package let type: PacketType
    private let nextHeader: UInt8, flags: UInt8

    /// nil for a reserved type.
    package init?(_ bits: UInt16) {
        guard let type = PacketType(rawValue: UInt8(bits >> 11)) else { return nil }
        (self.type, nextHeader, flags) = (type, UInt8(bits >> 7 & 0x0F), UInt8(bits & 0x7F))
    }

    private var isACK: Bool { type == .ack || type == .ackCC || type == .ackCCX }
    package var isNACK: Bool { type == .nack || type == .nackCCX }

    /// A request or control packet of a packet delivery context (PDC).
    private var isSequenced: Bool {
        switch type {
        case .unorderedRequest, .orderedRequest, .unorderedRequestCC, .orderedRequestCC, .control: true
        default: false
        }
    }

    /// nil for responses, in which the flag describes the request.
    package var isRetransmission: Bool? { isSequenced || type == .idempotentRequest ? flags & 0x10 != 0 : nil }
    /// Whether the request arrived with an ECN mark; nil unless this is a response.
    package var echoesECN: Bool? { isACK || isNACK || type == .idempotentResponse ? flags & 0x20 != 0 : nil }

    package var hasSequenceNumber: Bool { type != .encrypted && type != .datagram }
    /// The NACK of an idempotent request has no context.
    package var hasSourceContext: Bool { isSequenced || isACK || isNACK && flags & 0x08 == 0 }
    /// With the SYN flag, the source does not know it yet.
    package var hasDestinationContext: Bool { hasSourceContext && !(isSequenced && flags & 0x04 != 0) }

    /// Offset of the SES header; nil if there is none or its position is uncertain.
    package var semanticOffset: Int? {
        guard (1...6).contains(nextHeader) else { return nil }
        return switch type {
        // Implementations disagree about the size of the extended congestion state.
        case .encrypted, .control, .ackCCX, .nackCCX: nil
        default: deliveryLength
        }
    }

    /// Whether the SES header, if any, is a request.
    package var isSemanticRequest: Bool { nextHeader <= 3 }
    /// Only the standard request has the length of its message in a field of its own.
    package var requestLengthOffset: Int? { nextHeader == 3 ? semanticOffset.map { $0 + 40 } : nil }

    /// Length of the PDS header, or of its part with keys if nothing is read after it.
    package var deliveryLength: Int {
        switch type {
        case .encrypted: 2
        case .datagram: 4
        case .idempotentRequest, .idempotentResponse: 8
        case .unorderedRequest, .orderedRequest, .ack, .ackCCX, .nackCCX, .control: 12
        case .unorderedRequestCC, .orderedRequestCC, .nack: 16
        case .ackCC: 32
        }
    }

    /// Length up to the end of the last field with a key.
    var headerLength: Int { requestLengthOffset.map { $0 + 4 } ?? semanticOffset.map { $0 + 8 } ?? deliveryLength }
}
