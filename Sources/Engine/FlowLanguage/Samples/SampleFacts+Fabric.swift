// Ultra Ethernet, SRv6, trimming, and the acknowledgements of RoCE.

internal import Bytes
internal import Packets

extension SampleFacts {
    @inline(never)
    func readFabric(_ attribute: FabricAttribute, _ occurrence: Int, _ header: RawSpan, _ text: inout FixedBytes)
        -> Value
    {
        switch attribute {
        case .isTrimmed: .boolean(stack.isTrimmed(in: header))
        case .ibAckType: name(stack.ibAckSyndrome(in: header).map(InfiniBandNames.acknowledgement), &text)
        case .ibNAK: name(stack.ibAckSyndrome(in: header).flatMap(InfiniBandNames.nak), &text)
        case .segments, .segmentCount, .segmentsLeft, .nextSegment, .finalSegment, .segmentTag:
            readSegmentRouting(attribute, occurrence, header, &text)
        default: readUltraEthernet(attribute, header, &text)
        }
    }

    private func name(_ name: String?, _ text: inout FixedBytes) -> Value {
        guard let name else { return .null }
        return text.appendText(name)
    }

    private func readUltraEthernet(_ attribute: FabricAttribute, _ header: RawSpan, _ text: inout FixedBytes) -> Value {
        guard let prologue = stack.uetPrologue(in: header) else { return .null }
        return switch attribute {
        case .uetOffset: number(stack.offset(of: .ultraEthernet))
        case .uetType: .number(prologue.type.rawValue)
        case .uetTypeName: text.appendText(UltraEthernetNames.type(prologue.type))
        case .uetSequence: .number(stack.uetSequenceNumber(in: header))
        case .uetSourceContext: .number(stack.uetSourceContext(in: header))
        case .uetDestinationContext: .number(stack.uetDestinationContext(in: header))
        case .uetRetransmission: .boolean(prologue.isRetransmission)
        case .uetECNEcho: .boolean(prologue.echoesECN)
        case .uetNACKCode: .number(stack.uetNACKCode(in: header))
        case .uetNACKName: name(stack.uetNACKCode(in: header).map(UltraEthernetNames.nack), &text)
        case .uetOpcode: .number(stack.uetOpcode(in: header))
        case .uetOperation:
            name(
                stack.uetOpcode(in: header).map {
                    UltraEthernetNames.operation($0, isRequest: prologue.isSemanticRequest)
                }, &text)
        case .uetReturnCode: .number(stack.uetReturnCode(in: header))
        case .uetJobID: .number(stack.uetJobID(in: header))
        case .uetRequestLength: .number(stack.uetRequestLength(in: header))
        default: .null
        }
    }

    private func readSegmentRouting(
        _ attribute: FabricAttribute, _ occurrence: Int, _ header: RawSpan, _ text: inout FixedBytes
    ) -> Value {
        guard let routing = stack.segmentRoutingHeader(in: header, occurrence: occurrence) else { return .null }
        switch attribute {
        case .segmentCount: return .number(routing.segmentCount)
        case .segmentsLeft: return .number(routing.segmentsLeft)
        case .segmentTag: return .number(routing.tag)
        case .nextSegment: return .address(routing.segment(Int(routing.segmentsLeft) - 1, in: header))
        case .finalSegment: return .address(routing.segment(0, in: header))
        default:
            let start = text.count
            for index in (0..<Int(routing.segmentCount)).reversed() {
                // A partial list would look like another path.
                guard let segment = routing.segment(index, in: header) else { return .null }
                if text.count > start { text.append(UInt8(ascii: "-")) }
                _ = text.appendText(segment.description)
            }
            return .text(from: start, in: text)
        }
    }
}
