// `weir bench decode`: measures reading every record of every sample, and the sampled headers up to the ports.

internal import Bytes
internal import Packets
internal import SFlow

package struct DecodeBench {
    private let load: BenchLoad

    package init(_ load: BenchLoad) { self.load = load }

    package func run(seconds: Double) -> BenchResult {
        var visitor = DecodeVisitor()
        let result = BenchResult.measure(seconds: seconds, datagramsPerRound: load.datagrams.count) {
            visitor.samples = 0
            load.forEach { bytes, source, _ in try? decode(bytes, udpSource: source, into: &visitor) }
            return visitor.samples
        }
        // Uses the sum, because otherwise the compiler would remove the reading.
        if visitor.sum == 1 { print("the sum of everything is 1") }
        return result
    }
}

/// Reads every value, and adds them up.
private struct DecodeVisitor: DatagramVisitor, ~Copyable {
    var samples: UInt64 = 0
    var sum: UInt64 = 0
    private let stack = LayerStack()

    mutating func beginDatagram(_ header: DatagramHeader) -> Bool { true }

    mutating func beginFlowSample(_ sample: FlowSample) -> Bool {
        samples &+= 1
        sum &+= UInt64(sample.samplingRate)
        return true
    }

    mutating func flowRecord(_ layout: FlowLayoutID, at body: Range<Int>, in datagram: RawSpan) {
        let body = datagram.extracting(body)
        guard layout == .sampledHeader else { return readWords(body) }
        guard let record = try? SampledHeader.read(body) else { return }
        let header = body.extracting(record.headerRange)
        stack.dissect(header, headerProtocol: record.protocolNumber)
        sum &+= UInt64(stack.tcpSourcePort(in: header) ?? stack.udpSourcePort(in: header) ?? 0)
        sum &+= UInt64(stack.tcpDestinationPort(in: header) ?? stack.udpDestinationPort(in: header) ?? 0)
        sum &+= UInt64(stack.ipv4Source(in: header) ?? 0) &+ UInt64(stack.ipv4Destination(in: header) ?? 0)
        sum &+= UInt64(record.frameLength)
    }

    mutating func endFlowSample(in datagram: RawSpan) {}

    mutating func beginCounterSample(_ sample: CounterSample) -> Bool { true }
    mutating func counterRecord(_ layout: CounterLayoutID, _ body: RawSpan) { readWords(body) }
    mutating func endCounterSample() {}

    mutating func beginDiscardedPacket(_ sample: DiscardedPacket) -> Bool { true }
    mutating func endDiscardedPacket(in datagram: RawSpan) {}

    mutating func namedMetrics(_ body: RawSpan) { readWords(body) }
    mutating func namedFlow(_ body: RawSpan) { readWords(body) }
    mutating func unknownSample(_ tag: Tag) {}
    mutating func unknownRecord(_ kind: RecordKind, _ tag: Tag) {}
    mutating func fault(_ error: DecodeError) {}

    private mutating func readWords(_ body: RawSpan) {
        var offset = 0
        while let word = try? body.uint32(at: offset) {
            sum &+= UInt64(word)
            offset += 4
        }
    }
}
