// Keys of GPU fabrics: Ultra Ethernet, SRv6, trimming, and the acknowledgements of RoCE.

enum FabricAttribute: UInt8, BitwiseCopyable {
    case isTrimmed, ibAckType, ibNAK
    case uetOffset, uetType, uetTypeName, uetSequence, uetSourceContext, uetDestinationContext, uetRetransmission,
        uetECNEcho
    case uetNACKCode, uetNACKName, uetOpcode, uetOperation, uetReturnCode, uetJobID, uetRequestLength
    case segments, segmentCount, segmentsLeft, nextSegment, finalSegment, segmentTag
}

extension FlowKeys {
    @_optimize(none) static var fabric: [FlowKey] {
        func uet(_ name: String, _ form: FlowKey.Form, _ attribute: FabricAttribute, _ field: String) -> FlowKey {
            FlowKey(name, form, .fabric(attribute), from: "\(field) (Ultra Ethernet 1.0)")
        }
        func srh(_ name: String, _ form: FlowKey.Form, _ attribute: FabricAttribute, _ field: String) -> FlowKey {
            FlowKey(name, form, .fabric(attribute), numbered: true, from: "SRH \(field) (RFC 8754, 2)")
        }
        return [
            FlowKey(
                "ibbtaethtype", .text, .fabric(.ibAckType),
                from: "AETH syndrome: ACK, RNR_NAK or NAK (InfiniBand 1, 9.3.5)"),
            FlowKey(
                "ibbtnakname", .text, .fabric(.ibNAK),
                from: "AETH syndrome, reason for a NAK or RNR NAK (InfiniBand 1, 9.3.5)"),
            FlowKey(
                "istrimmed", .boolean, .fabric(.isTrimmed),
                from: "UDP length exceeds the unfragmented IP packet (RFC 768)"),
            uet("uet_offset", .number, .uetOffset, "PDS, first byte"),
            uet("uettype", .number, .uetType, "PDS packet type"),
            uet("uettypename", .text, .uetTypeName, "PDS packet type, such as RUD_REQ or ACK_CC"),
            uet("uetpsn", .number, .uetSequence, "PDS PSN, cumulative PSN of an ACK, or RUDI packet ID"),
            uet("uetsourcepdc", .number, .uetSourceContext, "PDS source packet delivery context"),
            uet("uetdestinationpdc", .number, .uetDestinationContext, "PDS destination packet delivery context"),
            uet("uetretransmit", .boolean, .uetRetransmission, "PDS RETX flag of a request or control packet"),
            uet("uetecnecho", .boolean, .uetECNEcho, "PDS M flag of a response: the request had an ECN mark"),
            uet("uetnackcode", .number, .uetNACKCode, "PDS NACK code"),
            uet("uetnackname", .text, .uetNACKName, "PDS NACK code, such as TRIMMED"),
            uet("uetopcode", .number, .uetOpcode, "SES opcode, numbered separately for requests and responses"),
            uet("uetopname", .text, .uetOperation, "SES opcode, such as WRITE or RESPONSE"),
            uet("uetreturncode", .number, .uetReturnCode, "SES return code of a response, 1 for OK"),
            uet("uetjobid", .number, .uetJobID, "SES JobID of a request or response"),
            uet("uetrequestlen", .number, .uetRequestLength, "SES standard request, message length in bytes"),
            srh("srv6segments", .text, .segments, "segment list in path order, joined with -"),
            srh("srv6segmentcount", .number, .segmentCount, "Last Entry plus 1"),
            srh("srv6segmentsleft", .number, .segmentsLeft, "Segments Left"),
            srh("srv6nextsegment", .address, .nextSegment, "segment after the active one"),
            srh("srv6finalsegment", .address, .finalSegment, "last segment of the path"),
            srh("srv6tag", .number, .segmentTag, "Tag"),
        ]
    }
}
