// Reads the RDMA samples of the history.

internal import Bytes
internal import History
internal import Packets
internal import SFlow

struct RDMASample: Sendable {
    var packet: RDMAPacket
    var agent: IPAddress
    /// Unit: nanoseconds since the Unix epoch.
    var arrival: Int64
    /// The time at which the switch sampled the packet, if it reports one that is plausible.
    var timestamp: Int64?
    /// The source of the outermost Ethernet header, or its destination if `hasDestinationMAC`; 0 if there is none.
    var mac = MACAddress(0)
    /// 0 if unknown.
    var input: UInt32 = 0, output: UInt32 = 0
    var frameBytes: UInt32 = 0
    /// The number of packets that it represents.
    var scale: UInt64 = 1
    /// The part of `scale` that is due to downsampling. It is not encoded.
    var oneIn = 1
    var isIngress = true
    /// Orders the datagrams of an agent that have the same arrival.
    var sequenceNumber: UInt32 = 0

    /// A router has replaced the source, but may be sending the packet to the NIC.
    var hasDestinationMAC: Bool { !isIngress && packet.distance > 0 }
}

extension ScanContext {
    /// Calls `body` for each datagram with flow samples, also if none is of RDMA.
    func readRDMASamples(of selection: Selection, _ body: ([RDMASample]) -> Void) -> ScanReport {
        var collector = RDMACollector()
        return withoutActuallyEscaping(body) { body in
            DatagramScan(selection, self, for: .datagrams).run(decoding: [.infinibandBTH, .ultraEthernet]) { others in
                others.forEachDatagram { _, _ in body([]) }
            } general: { datagram, payload in
                collector.decode(datagram.entry, payload, weight: datagram.weight)
                body(collector.samples)
            }
        }
    }
}

private struct RDMACollector: FlowSampleVisitor {
    /// The RDMA samples of the latest datagram.
    private(set) var samples: [RDMASample] = []
    private let stack = LayerStack()
    private var inferred = InferredSamples()
    private var current = RDMASample(
        packet: RDMAPacket(source: IPAddress(v4: 0), destination: IPAddress(v4: 0)), agent: IPAddress(v4: 0), arrival: 0
    )
    private var isRDMA = false

    private static let ethernet: UInt32 = 1

    mutating func decode(_ entry: Entry, _ payload: RawSpan, weight: Int) {
        samples.removeAll(keepingCapacity: true)
        let bytes = payload.extracting(RecordedDatagram.datagram(in: payload))
        guard let header = try? DatagramHeader(bytes, udpSource: entry.agent) else { return }
        (current.agent, current.arrival, current.sequenceNumber) = (entry.agent, entry.arrival, header.sequenceNumber)
        current.oneIn = Int(UInt32(clamping: weight))
        inferred.read(payload)
        decodeSamples(bytes, header, into: &self)
    }

    mutating func beginFlowSample(_ sample: FlowSample) -> Bool {
        let sample = inferred.completed(sample)
        (current.input, current.output) = (sample.input.ifIndex ?? 0, sample.output.ifIndex ?? 0)
        current.scale = UInt64(max(1, sample.samplingRate)) * UInt64(current.oneIn)
        current.isIngress = sample.direction == .ingress
        current.timestamp = nil
        isRDMA = false
        return !sample.isACLTriggered
    }

    mutating func flowRecord(_ layout: FlowLayoutID, at body: Range<Int>, in datagram: RawSpan) {
        let record = datagram.extracting(body)
        if layout == .extendedTimestamp, let time = try? record.uint64(at: 0) {
            // Clocks that are not synchronized would scatter a burst more than the delay of datagrams does.
            let delay = current.arrival - Int64(clamping: time)
            if (-second / 4...2 * second).contains(delay) { current.timestamp = current.arrival - delay }
        } else if layout == .sampledHeader, !isRDMA, let header = try? SampledHeader.read(record) {
            let bytes = record.extracting(header.headerRange)
            let isOrdinary = header.protocolNumber == Self.ethernet && FastPathPacket(bytes) != nil
            guard !isOrdinary else { return }
            stack.dissect(bytes, headerProtocol: header.protocolNumber, frameLength: header.frameLength)
            guard let packet = try? RDMAPacket(bytes, stack) else { return }
            let length = frameBytes(
                headerProtocol: header.protocolNumber, frameLength: header.frameLength, stripped: header.stripped,
                capturedLength: bytes.byteCount, outermostIP: stack.outermostIP(in: bytes))
            (current.packet, current.frameBytes, isRDMA) = (packet, UInt32(clamping: length.bytes), true)
            current.mac =
                (stack[0].kind == .ethernet ? try? bytes.mac(at: current.hasDestinationMAC ? 0 : 6) : nil)
                ?? MACAddress(0)
        }
    }

    mutating func endFlowSample(in datagram: RawSpan) { if isRDMA { samples.append(current) } }
}
