// Reduces a sample to what the samples of a summary's row have in common. The result is again an sFlow sample with the
// same layers, so keys and counting rules read it like any other. `SummaryInputs` lists the keys that remain valid.

internal import Bytes
internal import FlowLanguage
package import Packets
internal import SFlow

package enum SummaryHeader {
    /// Offsets in an expanded flow sample whose first record is its header.
    private static let recordCountOffset = 48
    static let recordOffset = 60
    private static let packetOffset = 76
    private static let dataSourceOffset = 12
    /// The sample pool, which no key reads, has the rounded sampling rate.
    private static let roundedRateOffset = 24
    private static let inputOffset = 32

    /// Every length field gets this value, which exceeds all headers.
    private static let packetLength: UInt16 = 1_024
    private static let frameLength: UInt32 = 2_048

    /// Layers that no other follows, and that have no summarized field.
    private static let omittedLayers: LayerKindSet = {
        let kinds: [LayerKind] = [.arp, .esp, .icmp, .icmp6, .igmp, .ospf, .dns, .infinibandBTH, .ultraEthernet]
        return kinds.reduce([]) { $0.union(LayerKindSet($1)) }
    }()

    /// - Parameters:
    ///   - stack: has dissected the packet.
    ///   - output: is replaced.
    static func reduce(
        _ sample: CompactSample, packet: RawSpan, headerProtocol: UInt32, _ stack: LayerStack, to output: inout Buffer
    ) {
        output.removeAll()
        output.append(zeros: packetOffset)
        appendLayers(of: packet, stack, to: &output)
        finish(sample, headerProtocol: headerProtocol, in: &output)
    }

    /// What the reduction needs to know about a common ``HeaderShape``. Offsets are those in the packet.
    struct Layout {
        fileprivate let layers: [(kind: LayerKind, offset: Int)]
        fileprivate let portsOffset: Int, lengthMax: Int

        init?(_ shape: HeaderShape) {
            layers = shape.ipAndTransportHeaders.map { ($0.kind, $0.offset - StableHeader.prefixBytes) }
            guard shape.isCommon, let transport = layers.last, layers.allSatisfy({ $0.offset >= 0 }) else { return nil }
            portsOffset = transport.offset
            if transport.kind == .tcp {
                lengthMax = transport.offset + 20
            } else {
                let hasOmittedLayer = LayerKind.allCases.contains { shape.has($0) && omittedLayers.contains($0) }
                lengthMax = hasOmittedLayer ? transport.offset + 8 : .max
            }
        }
    }

    /// Reduces a sample by the shape of its ``StableHeader``, which saves restoring and dissecting it.
    /// - Returns: the ephemeral port, or 0.
    static func reduce(_ sample: CompactSample, stable: RawSpan, _ layout: Layout, to output: inout Buffer) -> UInt16 {
        let packet = stable.extracting(droppingFirst: StableHeader.prefixBytes).extracting(first: layout.lengthMax)
        output.removeAll()
        output.append(zeros: packetOffset)
        output.append(bytes: packet)
        for (kind, offset) in layout.layers {
            mask(kind, at: packetOffset + offset, length: packet.byteCount - offset, in: &output)
        }
        finish(sample, headerProtocol: UInt32((try? stable.uint8(at: 0)) ?? 0), in: &output)
        return ephemeralPort(of: packet, at: clientPortOffset(in: packet, portsOffset: layout.portsOffset))
    }

    /// Four bits separate a wrong sampling rate from its correction, and a rate that drifts still has few rows.
    static func rounded(rate: UInt32) -> UInt32 {
        let shift: Int = max(0, UInt32.bitWidth - rate.leadingZeroBitCount - 4)
        return (rate >> shift) << shift
    }

    /// That with which a row's samples were recorded; 0 in the summaries of release 0.7.
    static func roundedRate(of reduced: RawSpan) -> UInt32 { (try? reduced.uint32(at: roundedRateOffset)) ?? 0 }

    /// Writes the fields that precede the packet.
    private static func finish(_ sample: CompactSample, headerProtocol: UInt32, in output: inout Buffer) {
        let length = output.count - packetOffset
        output.pad(to: 4)
        func put(_ word: UInt32, at offset: Int) { output[offset] = word.bigEndian }
        put(Tag.expandedFlowSample, at: 0)
        put(UInt32(output.count - 8), at: 4)
        put(sample.sourceClass, at: dataSourceOffset)
        put(sample.sourceIndex, at: dataSourceOffset + 4)
        put(1, at: dataSourceOffset + 8)  // sampling rate
        put(rounded(rate: sample.scale), at: roundedRateOffset)
        put(UInt32(sample.inputFormat), at: inputOffset)
        put(sample.input, at: inputOffset + 4)
        put(UInt32(sample.outputFormat), at: inputOffset + 8)
        put(sample.output, at: inputOffset + 12)
        put(1, at: recordCountOffset)
        put(1, at: recordOffset - 8)  // the tag of a sampled header
        put(UInt32(output.count - recordOffset), at: recordOffset - 4)
        put(headerProtocol, at: recordOffset)
        put(frameLength, at: recordOffset + 4)
        put(UInt32(length), at: packetOffset - 4)
    }

    private static func appendLayers(of packet: RawSpan, _ stack: LayerStack, to output: inout Buffer) {
        var end = 0
        for index in 0..<stack.count where !omittedLayers.contains(stack[index].kind) {
            let layer = stack[index]
            let length = Int(layer.kind == .tcp ? min(layer.length, 20) : layer.length)
            let next = max(end, Int(layer.offset) + length)
            guard next <= packet.byteCount else { break }
            output.append(bytes: packet.extracting(end..<next))
            end = next
            mask(layer.kind, at: packetOffset + Int(layer.offset), length: length, in: &output)
        }
    }

    private static func mask(_ kind: LayerKind, at start: Int, length: Int, in bytes: inout Buffer) {
        @inline(always) func update(_ field: Int, _ change: (UInt16) -> UInt16) {
            guard field + 2 <= length else { return }
            bytes[start + field] = change(UInt16(bigEndian: bytes[start + field])).bigEndian
        }
        switch kind {
        case .ipv4:
            update(0) { $0 & ~3 }  // ECN
            update(2) { _ in packetLength }
            update(6) { min($0 & 0x1FFF, 1) }  // flags and fragment offset
        case .ipv6:
            update(0) { $0 & ~0x3F }  // ECN and flow label
            update(2) { _ in 0 }
            update(4) { _ in packetLength }
        case .tcp: update(12) { _ in 0x5000 }  // data offset and flags
        case .udp, .udpLite, .pppoe: update(4) { _ in packetLength }
        case .gtp: update(2) { _ in packetLength }
        default: break
        }
        guard LayerKindSet.withPorts.contains(kind), length >= 4 else { return }
        let ephemeral = SummaryInputs.ephemeralPortMin
        let isToService = UInt16(bigEndian: bytes[start + 2]) < ephemeral
        update(isToService ? 0 : 2) { min($0, ephemeral) }
    }

    /// The offset of the innermost port that is masked if it is ephemeral. Masking does not change the result.
    /// - Parameter stack: has dissected the packet.
    private static func clientPortOffset(in packet: RawSpan, _ stack: LayerStack) -> Int? {
        guard let index = (0..<stack.count).last(where: { LayerKindSet.withPorts.contains(stack[$0].kind) }) else {
            return nil
        }
        return stack[index].length >= 4 ? clientPortOffset(in: packet, portsOffset: Int(stack[index].offset)) : nil
    }

    private static func clientPortOffset(in packet: RawSpan, portsOffset start: Int) -> Int? {
        guard let destination = try? packet.uint16(at: start + 2) else { return nil }
        return destination < SummaryInputs.ephemeralPortMin ? start : start + 2
    }

    /// 0 if the packet has none.
    static func ephemeralPort(of packet: RawSpan, _ stack: LayerStack) -> UInt16 {
        ephemeralPort(of: packet, at: clientPortOffset(in: packet, stack))
    }

    private static func ephemeralPort(of packet: RawSpan, at offset: Int?) -> UInt16 {
        let port = offset.flatMap { try? packet.uint16(at: $0) } ?? 0
        return port >= SummaryInputs.ephemeralPortMin ? port : 0
    }

    /// - Parameter output: is replaced by the reduced sample with this port.
    package static func restore(
        ephemeralPort port: UInt16, in sample: RawSpan, _ stack: LayerStack, to output: inout Buffer
    ) {
        output.removeAll()
        output.append(bytes: sample)
        guard port > 0, let packet = dissect(sample, stack) else { return }
        guard let offset = clientPortOffset(in: sample.extracting(packet), stack) else { return }
        output[packet.lowerBound + offset] = port.bigEndian
    }

    /// - Returns: the position of the packet in a reduced sample.
    private static func dissect(_ sample: RawSpan, _ stack: LayerStack) -> Range<Int>? {
        guard let header = try? SampledHeader.read(sample.extracting(droppingFirst: recordOffset)) else { return nil }
        let packet = packetOffset..<packetOffset + header.headerRange.count
        stack.dissect(sample.extracting(packet), headerProtocol: header.protocolNumber, frameLength: header.frameLength)
        return packet
    }

    /// Calls `body` with the addresses and the TTL of each IP header of a reduced sample, the outermost first.
    @inline(always)
    static func forEachIPHeader(
        in sample: RawSpan, _ stack: LayerStack, _ body: (_ from: IPAddress, _ to: IPAddress, _ ttl: UInt8) -> Void
    ) {
        guard let range = dissect(sample, stack) else { return }
        let packet = sample.extracting(range)
        for index in 0..<stack.count where stack.hasAddresses(at: index) {
            let start = Int(stack[index].offset)
            if stack[index].kind == .ipv4 {
                try? body(packet.ipv4(at: start + 12), packet.ipv4(at: start + 16), packet.uint8(at: start + 8))
            } else {
                try? body(packet.ipv6(at: start + 8), packet.ipv6(at: start + 24), packet.uint8(at: start + 7))
            }
        }
    }

    /// The source is that at one input and TTL, so all its packets have the same counting rule.
    static func endpoints(of sample: RawSpan, agent: IPAddress, _ stack: LayerStack) -> RowEndpoints {
        func mix(_ a: UInt64, _ b: UInt64) -> UInt64 { IPAddress(v6High: a, low: b).stableHash }
        let ingressPort = mix(sample.bigEndianWord(at: dataSourceOffset), sample.bigEndianWord(at: inputOffset))
        var source = mix(agent.stableHash, ingressPort)
        var destination: UInt64 = 0
        var headerCount = 0
        var isFirstHop = false
        forEachIPHeader(in: sample, stack) { from, to, ttl in
            source = mix(source &+ UInt64(ttl), from.stableHash)
            destination = to.stableHash
            headerCount += 1
            isFirstHop = headerCount == 1 && InitialTTL.contains(ttl)
        }
        guard headerCount > 0 else { return RowEndpoints() }
        return RowEndpoints(source: source, destination: mix(destination, isFirstHop ? 1 : 0), isFirstHop: isFirstHop)
    }
}
