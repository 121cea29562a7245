// Attributes of Ultra Ethernet Transport headers. `UETPrologue` says which of them a packet has.
import Bytes

extension LayerStack {
    package func uetPrologue(in header: RawSpan) -> UETPrologue? {
        uint16(.ultraEthernet, 0, at: 0, in: header).flatMap(UETPrologue.init)
    }

    /// The packet sequence number: the cumulative one in an ACK, and the packet ID with idempotent delivery.
    package func uetSequenceNumber(in header: RawSpan) -> UInt32? {
        uetPrologue(in: header)?.hasSequenceNumber == true ? uint32(.ultraEthernet, 0, at: 4, in: header) : nil
    }

    package func uetSourceContext(in header: RawSpan) -> UInt16? {
        uetPrologue(in: header)?.hasSourceContext == true ? uint16(.ultraEthernet, 0, at: 8, in: header) : nil
    }

    package func uetDestinationContext(in header: RawSpan) -> UInt16? {
        uetPrologue(in: header)?.hasDestinationContext == true ? uint16(.ultraEthernet, 0, at: 10, in: header) : nil
    }

    package func uetNACKCode(in header: RawSpan) -> UInt8? {
        uetPrologue(in: header)?.isNACK == true ? uint8(.ultraEthernet, 0, at: 2, in: header) : nil
    }

    /// 6 bits. Requests and responses are numbered separately.
    package func uetOpcode(in header: RawSpan) -> UInt8? {
        guard let offset = uetPrologue(in: header)?.semanticOffset else { return nil }
        return uint8(.ultraEthernet, 0, at: offset, in: header).map { $0 & 0x3F }
    }

    /// 6 bits; nil for requests.
    package func uetReturnCode(in header: RawSpan) -> UInt8? {
        guard let prologue = uetPrologue(in: header), !prologue.isSemanticRequest, let offset = prologue.semanticOffset
        else { return nil }
        return uint8(.ultraEthernet, 0, at: offset + 1, in: header).map { $0 & 0x3F }
    }

    /// 24 bits, in requests and responses.
    package func uetJobID(in header: RawSpan) -> UInt32? {
        guard let offset = uetPrologue(in: header)?.semanticOffset else { return nil }
        return uint32(.ultraEthernet, 0, at: offset + 4, in: header).map { $0 & 0x00FF_FFFF }
    }

    /// Length of the message, which each of its packets repeats. Unit: bytes.
    package func uetRequestLength(in header: RawSpan) -> UInt32? {
        guard let offset = uetPrologue(in: header)?.requestLengthOffset else { return nil }
        return uint32(.ultraEthernet, 0, at: offset, in: header)
    }
}
