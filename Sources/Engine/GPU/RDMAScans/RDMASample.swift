// Reads the RDMA samples of the history.

internal import Bytes
internal import FlowLanguage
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
    /// The part of `scale` that is due to downsampling.
    var oneIn = 1
    var isIngress = true

    /// A router has replaced the source, but may be sending the packet to the NIC.
    var hasDestinationMAC: Bool { !isIngress && packet.distance > 0 }
}

extension ScanContext {
    /// Calls `body` with a few samples at a time.
    /// - Returns: also about how many datagrams were read, with or without RDMA.
    func readRDMASamples(of selection: Selection, _ body: ([RDMASample]) -> Void) -> (
        report: ScanReport, datagrams: Int
    ) {
        var collector = RDMACollector()
        var ahead = SamplesAhead(count: 64)
        var datagrams = 0
        let report = withoutActuallyEscaping(body) { body in
            DatagramScan(selection, self, for: .framesOnce).run { all in
                datagrams += all.datagramsInPart
                return all.subset(try all.positions(withAnyOf: [.infinibandBTH, .ultraEthernet]))
            } columns: { columns in
                try collector.read(columns)
                body(collector.samples)
            } general: { datagram, payload in
                datagrams += 1
                collector.decode(datagram, payload, &ahead)
                if !collector.samples.isEmpty { body(collector.samples) }
            }
        }
        return (report, datagrams)
    }
}

private struct RDMAFrame {
    let packet: RDMAPacket
    let bytes: UInt32
    var sourceMAC = MACAddress(0), destinationMAC = MACAddress(0)

    /// nil for any other packet.
    /// - Parameter record: the body of a `sampled_header`.
    init?(_ record: RawSpan, _ stack: LayerStack) {
        guard let header = try? SampledHeader.read(record) else { return nil }
        let frame = record.extracting(header.headerRange)
        stack.dissect(frame, headerProtocol: header.protocolNumber, frameLength: header.frameLength)
        guard let packet = try? RDMAPacket(frame, stack) else { return nil }
        let length = frameBytes(
            headerProtocol: header.protocolNumber, frameLength: header.frameLength, stripped: header.stripped,
            capturedLength: frame.byteCount, outermostIP: stack.outermostIP(in: frame))
        self.packet = packet
        bytes = UInt32(clamping: length.bytes)
        guard stack[0].kind == .ethernet else { return }
        destinationMAC = (try? frame.mac(at: 0)) ?? MACAddress(0)
        sourceMAC = (try? frame.mac(at: 6)) ?? MACAddress(0)
    }
}

private struct RDMACollector: FlowSampleVisitor {
    /// The RDMA samples of the latest datagram or batch.
    private(set) var samples: [RDMASample] = []
    private let stack = LayerStack()
    private var inferred = InferredSamples()
    private var current = RDMASample(
        packet: RDMAPacket(source: IPAddress(v4: 0), destination: IPAddress(v4: 0)), agent: IPAddress(v4: 0), arrival: 0
    )
    private var isRDMA = false

    mutating func read(_ columns: SampleColumns) throws {
        samples.removeAll(keepingCapacity: true)
        let flowSamples = try columns.samples()
        let frames = try columns.mapTemplates { [stack] in RDMAFrame($0, stack) }
        let addresses = (
            from: try columns.innermostAddresses(.source), to: try columns.innermostAddresses(.destination)
        )
        let macs = (from: try columns.macAddresses(.sourceMAC), to: try columns.macAddresses(.destinationMAC))
        let highTimes = try columns.words(at: 0, ofRecord: .extendedTimestamp)
        let lowTimes = try columns.words(at: 1, ofRecord: .extendedTimestamp)
        columns.forEachDatagram { datagram, rows in
            begin(datagram)
            for row in rows {
                guard let frame = frames.distinct[Int(frames.ofRow[row])], begin(flowSamples[row]) else { continue }
                current.packet = frame.packet
                current.packet.source = addresses.from[row]
                current.packet.destination = addresses.to[row]
                current.frameBytes = frame.bytes
                current.mac = current.hasDestinationMAC ? macs.to[row] : macs.from[row]
                note(timestamp: UInt64(highTimes[row]) << 32 | UInt64(lowTimes[row]))
                samples.append(current)
            }
        }
    }

    /// - Parameter ahead: scratch space.
    mutating func decode(_ datagram: ScannedDatagram, _ payload: RawSpan, _ ahead: inout SamplesAhead) {
        if !samples.isEmpty { samples.removeAll(keepingCapacity: true) }
        let bytes = payload.extracting(RecordedDatagram.datagram(in: payload))
        guard let header = try? DatagramHeader(bytes, udpSource: datagram.entry.agent) else { return }
        begin(datagram)
        inferred.read(payload)
        // Inferred sampling rates are matched to the samples in order, so none can be skipped then.
        ahead.decodeFlowSamples(bytes, header, into: &self) {
            !$0.inferred.isEmpty || FastPathPacket(bytes.extracting($1.packetRange)) == nil
        }
    }

    private mutating func begin(_ datagram: ScannedDatagram) {
        current.agent = datagram.entry.agent
        current.arrival = datagram.entry.arrival
        current.oneIn = Int(UInt32(clamping: datagram.weight))
    }

    /// - Returns: whether the sample counts.
    private mutating func begin(_ sample: FlowSample) -> Bool {
        (current.input, current.output) = (sample.input.ifIndex ?? 0, sample.output.ifIndex ?? 0)
        current.scale = UInt64(max(1, sample.samplingRate)) * UInt64(current.oneIn)
        current.isIngress = sample.direction == .ingress
        current.timestamp = nil
        return !sample.isACLTriggered
    }

    /// Clocks that are not synchronized would scatter a burst more than the delay of datagrams does.
    /// - Parameter timestamp: 0 if there is none.
    private mutating func note(timestamp: UInt64) {
        let delay = current.arrival - Int64(clamping: timestamp)
        if timestamp > 0, (-second / 4...2 * second).contains(delay) { current.timestamp = current.arrival - delay }
    }

    mutating func beginFlowSample(_ sample: FlowSample) -> Bool {
        isRDMA = false
        return begin(inferred.completed(sample))
    }

    mutating func flowRecord(_ layout: FlowLayoutID, at body: Range<Int>, in datagram: RawSpan) {
        let record = datagram.extracting(body)
        if layout == .extendedTimestamp, let time = try? record.uint64(at: 0) {
            note(timestamp: time)
        } else if layout == .sampledHeader, !isRDMA, let frame = RDMAFrame(record, stack) {
            isRDMA = true
            current.packet = frame.packet
            current.frameBytes = frame.bytes
            current.mac = current.hasDestinationMAC ? frame.destinationMAC : frame.sourceMAC
        }
    }

    mutating func endFlowSample(in datagram: RawSpan) { if isRDMA { samples.append(current) } }
}
