// A sampled packet reduced to what the packets of its flow have in common: all headers, those in tunnels too, without
// the payload and with zeros in the fields that change with every packet. `FlowInputs.readsPayload` lists the keys that
// are lost.
//
//     0   header protocol
//     1   half the offset of a RoCE or UET packet sequence number, which is stored with the sample; 0 for none
//     2   half the offsets of up to six length fields, which hold their difference from the frame length; then zeros
//     8   the headers

internal import Bytes
internal import Packets
internal import SFlow

struct StableHeader: ~Copyable {
    /// Several headers, of which the last begins at `origin`.
    var bytes = Buffer()
    private var origin = 0
    /// Where the last header has its fields, and a number that is equal for headers of the same structure.
    private(set) var shape = HeaderShape()
    private var kind: UInt32 = 0
    private let stack = LayerStack()
    private var prefix: UInt64 = 0, lengthCount = 0

    static let prefixBytes = 8
    private static let lengthsMax = 6

    /// Begins an empty header.
    mutating func begin() { (origin, shape, kind) = (bytes.count, HeaderShape(), 0) }

    @inline(always)
    mutating func finish() -> PendingString { PendingString(from: origin, of: &bytes, kind: kind) }

    mutating func removeAll() { bytes.removeAll() }

    /// Fills the empty header, and sets the fields of the sample that come from its packet.
    @inline(always)
    mutating func set(_ packet: RawSpan, _ header: SampledHeader, of sample: inout CompactSample) {
        sample.flags.insert(.hasHeader)
        sample.frameLength = header.frameLength
        sample.stripped = header.stripped
        (prefix, lengthCount) = (UInt64(min(header.protocolNumber, 255)), 0)
        bytes.append(prefix)
        if header.protocolNumber == 1, let common = FastPathPacket(packet),
            common.frameBytes(frameLength: header.frameLength, capturedLength: packet.byteCount) == header.frameLength
        {
            let shape = common.shape
            let transport = shape.transportOffset
            self.shape = HeaderShape(shape)
            kind = UInt32(shape.number) &+ 1
            let length = shape.isUDP ? 8 : 4 * Int(((try? packet.uint8(at: transport + 12)) ?? 0) >> 4)
            bytes.append(bytes: packet.extracting(0..<transport + length))
            if shape.isIPv6 {
                mask(.ipv6, at: shape.networkOffset, 40, &sample)
            } else {
                mask(.ipv4, at: shape.networkOffset, 20, &sample)
            }
            if shape.isUDP {
                mask(.udp, at: transport, 8, &sample)
            } else {
                mask(.tcp, at: transport, max(20, length), &sample)
            }
        } else {
            dissect(packet, header, &sample)
        }
        bytes[origin] = prefix
    }

    @inline(never)
    private mutating func dissect(_ packet: RawSpan, _ header: SampledHeader, _ sample: inout CompactSample) {
        stack.dissect(packet, headerProtocol: header.protocolNumber, frameLength: header.frameLength)
        if let found = HeaderShape(stack) { shape = found } else { sample.flags.insert(.hasUnusualHeader) }
        var end = 0
        for index in 0..<stack.count {
            // These layers include their whole message.
            let layer = stack[index]
            let isMessage = layer.kind == .dns || layer.kind == .icmp || layer.kind == .icmp6
            let length = Int(isMessage ? min(layer.length, 4) : layer.length)
            let next = max(end, Int(layer.offset) + length)
            bytes.append(bytes: packet.extracting(end..<next))
            end = next
            mask(layer.kind, at: Int(layer.offset), length, &sample)
        }
        let outermostIP = stack.outermostIP(in: packet)
        func length(captured: Int) -> FrameLength {
            frameBytes(
                headerProtocol: header.protocolNumber, frameLength: header.frameLength, stripped: header.stripped,
                capturedLength: captured,
                outermostIP: outermostIP)
        }
        let original = length(captured: packet.byteCount)
        guard original.isCorrected else { return }
        sample.flags.insert(.hasWrongLength)
        if length(captured: end).bytes != original.bytes { bytes.append(zeros: packet.byteCount - end) }
    }

    @inline(always)
    private mutating func mask(_ kind: LayerKind, at offset: Int, _ length: Int, _ sample: inout CompactSample) {
        let start = origin &+ StableHeader.prefixBytes &+ offset
        @inline(always) func zero(_ first: Int, _ count: Int) {
            if first < length { bytes.zero(at: start &+ first, count: min(count, length &- first)) }
        }
        @inline(always) func makeRelative(_ field: Int) {
            guard field + 2 <= length, offset & 1 == 0, lengthCount < StableHeader.lengthsMax else { return }
            bytes.subtractLength(at: start &+ field, from: sample.frameLength)
            prefix |= UInt64((offset &+ field) / 2) &<< UInt64(16 + 8 * lengthCount)
            lengthCount += 1
        }
        @inline(__always) func extractSequenceNumber(_ field: Int) {
            sample.packetSequence = UInt32(bigEndian: bytes[start + field])
            prefix |= UInt64((offset + field) / 2) << 8
            zero(field, 4)
        }
        switch kind {
        case .ipv4:
            makeRelative(2)
            zero(4, 2)  // identification
            zero(10, 2)  // checksum
        case .ipv6, .pppoe: makeRelative(4)
        case .gtp: makeRelative(2)
        case .tcp:
            zero(4, 8)  // sequence and acknowledgment numbers
            zero(14, 6)  // window, checksum, urgent pointer
            zero(20, .max)  // options
        case .udp, .udpLite:
            makeRelative(4)
            zero(6, 2)  // checksum
        case .icmp, .icmp6, .igmp: zero(2, 2)  // checksum
        case .dns: zero(0, 2)  // identifier
        case .sctp, .dccp, .esp, .ipv6Fragment: zero(4, .max)  // all after the ports, the SPI or the fragment offset
        case .ah: zero(8, .max)  // sequence number, integrity check value
        case .geneve: zero(8, .max)  // options, or the payload of whatever else uses the port
        case .ospf: zero(12, .max)  // checksum, authentication
        case .gre where length > 4:
            let flags: UInt8 = bytes[start]
            let key = flags & 0xC0 != 0 ? 8 : 4
            zero(4, key - 4)  // checksum
            zero(flags & 0x20 != 0 ? key + 4 : key, .max)  // sequence number
        case .infinibandBTH where length >= 12 && offset & 1 == 0:
            let opcode = InfiniBandOpcode(rawValue: bytes[start])
            extractSequenceNumber(8)
            if let reth = opcode.rethOffset { zero(reth, 12) }  // remote address and key
            if let aeth = opcode.aethOffset { zero(aeth + 1, 3) }  // message sequence number
        case .ultraEthernet:
            guard let prologue = UETPrologue(UInt16(bigEndian: bytes[start])) else { break }
            if prologue.isNACK { zero(3, 1) } else { zero(2, 2) }  // vendor code, or sequence number offset
            if prologue.hasSequenceNumber, length >= 8, offset & 1 == 0 { extractSequenceNumber(4) }
            let stable = prologue.hasDestinationContext ? 12 : 10
            // The rest is the selective ACK and the congestion state.
            if prologue.deliveryLength > stable { zero(stable, prologue.deliveryLength - stable) }
            guard let semantic = prologue.semanticOffset else { break }
            if prologue.isSemanticRequest { zero(semantic + 1, 1) }  // flags
            zero(semantic + 2, 3)  // message ID, generation
            zero(semantic + 8, 32)  // buffer address, memory key, header data
        default: break
        }
    }

    /// Appends a sample's `sampled_header` record.
    /// - Parameter stored: the position of its stable header in `headers`.
    @inline(__always)
    static func restore(
        _ stored: Range<Int>, of headers: borrowing Buffer, for sample: CompactSample, to output: inout Buffer
    ) {
        let prefix: UInt64 = headers[stored.lowerBound]
        let count = stored.count &- prefixBytes
        output.append(word: 1)
        output.append(word: UInt32(truncatingIfNeeded: 16 &+ (count &+ 3) & -4))
        output.append(word: UInt32(prefix & 0xFF))
        output.append(word: sample.frameLength)
        output.append(word: sample.stripped)
        output.append(word: UInt32(truncatingIfNeeded: count))
        let start = output.count
        let sequence = 2 * Int(prefix >> 8 & 0xFF)
        output.append(stored.dropFirst(prefixBytes), of: headers)
        output.pad(to: 4)
        if sequence > 0, sequence + 4 <= count { output[start + sequence] = sample.packetSequence.bigEndian }
        var lengths = prefix >> 16
        while lengths != 0, 2 * Int(lengths & 0xFF) + 2 <= count {
            output.subtractLength(at: start &+ 2 * Int(lengths & 0xFF), from: sample.frameLength)
            lengths >>= 8
        }
    }
}

extension Buffer {
    /// Its own inverse.
    @inline(__always)
    fileprivate mutating func subtractLength(at offset: Int, from frameLength: UInt32) {
        self[offset] = (UInt16(truncatingIfNeeded: frameLength) &- UInt16(bigEndian: self[offset])).bigEndian
    }
}
