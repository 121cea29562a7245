// The scan for RDMA samples, from which GPU jobs are inferred.

package import Bytes
package import Packets
internal import Queries
internal import SFlow
package import Wire

package struct RDMASample: Sendable {
    package var packet: RDMAPacket
    package var agent: IPAddress
    /// Unit: nanoseconds since the Unix epoch.
    package var arrival: Int64
    /// The time at which the switch sampled the packet, if it reports one that is plausible.
    package var timestamp: Int64?
    /// The source of the outermost Ethernet header, or its destination if `hasDestinationMAC`; 0 if there is none.
    package var mac = MACAddress(0)
    /// 0 if unknown.
    package var input: UInt32 = 0, output: UInt32 = 0
    package var frameBytes: UInt32 = 0
    /// The number of packets that it represents.
    package var scale: UInt64 = 1
    package var isIngress = true
    /// Orders the datagrams of an agent that have the same arrival.
    fileprivate var sequenceNumber: UInt32 = 0

    /// A router has replaced the source, but may be sending the packet to the NIC.
    package var hasDestinationMAC: Bool { !isIngress && packet.distance > 0 }
}

package struct RDMASamples: Sendable {
    /// In order of arrival, whichever hosts have recorded them.
    package let samples: [RDMASample]
    package let gaps: [HistoryGap]
    /// The coarsest downsampling.
    package let oneIn: Int
}

extension HistoryCoordinator {
    private static let bytesPerSample = 200
    private static let otherTrafficFactor = 16

    /// - Parameter countMax: a coarser tier is read if the interval has more RDMA samples.
    package func rdmaSamples(in interval: Range<Int64>, countMax: Int) async throws -> RDMASamples {
        let budget = countMax * Self.bytesPerSample
        // Several scans bound the size of each response.
        let scanCount = (budget - 1) / ScanPlan.costMax + 1
        let length = interval.count / scanCount + 1
        var parts: [RDMASamples] = []
        for start in stride(from: interval.lowerBound, to: interval.upperBound, by: length) {
            let slice = start..<min(start + Int64(length), interval.upperBound)
            parts.append(try await scanRDMASamples(in: slice, costMax: budget / scanCount))
        }
        guard parts.count != 1 else { return parts[0] }
        return RDMASamples(
            samples: parts.flatMap(\.samples), gaps: parts.flatMap(\.gaps), oneIn: parts.map(\.oneIn).max() ?? 1)
    }

    private func scanRDMASamples(in interval: Range<Int64>, costMax: Int) async throws -> RDMASamples {
        let survey = SurveyRequest(agents: .all, interval: interval, reading: .datagrams)
        let steps = try Steps(interval, step: nil)
        return try await admitted {
            let plan = try await plan(survey, isExact: false, costMax: costMax)
            var all: [RDMASample] = []
            var report = try await plan.scan(RDMARequest.init(selection:)) { all += $0 }
            // Other traffic costs only the workers' time, so it should not cause downsampling.
            let bytes = all.count * Self.bytesPerSample
            let levels = Layer.ranks.dropFirst().count { bytes * Layer.oneIn(level: $0, rarity: 0) <= costMax }
            if !all.isEmpty, let finer = plan.refined(by: levels, costMax: Self.otherTrafficFactor * costMax) {
                all = []
                report = try await finer.scan(RDMARequest.init(selection:)) { all += $0 }
            }
            let keys = all.indices.map { (arrival: all[$0].arrival, index: $0) }.sorted { a, b in
                if a.arrival != b.arrival { return a.arrival < b.arrival }
                return (all[a.index].agent, all[a.index].sequenceNumber) < (
                    all[b.index].agent, all[b.index].sequenceNumber
                )
            }
            let gaps = plan.coverage(steps, unreadable: report.isTruncated ? Intervals(interval) : report.unreadable)
                .gaps
            return RDMASamples(samples: keys.map { all[$0.index] }, gaps: gaps, oneIn: max(1, report.coarsest))
        }
    }
}

struct RDMARequest: HistoryRequest {
    let selection: Selection

    static let number: UInt8 = 20
    static let protocolVersion = 5
    /// More than the plan's budget holds, so only datagrams that are exempt from downsampling can exceed it.
    private static let samplesMax = 1 << 20

    func respond(_ context: ScanContext) -> Scanned<[RDMASample]> {
        var collector = RDMACollector()
        var report = DatagramScan(selection, context, for: .datagrams).run {
            if collector.samples.count < RDMARequest.samplesMax { collector.add($0.entry, $1, weight: $0.weight) }
        }
        report.isTruncated = collector.samples.count >= RDMARequest.samplesMax
        return Scanned(report: report, result: collector.samples)
    }
}

private struct RDMACollector: DatagramVisitor {
    private(set) var samples: [RDMASample] = []
    private let stack = LayerStack()
    private var inferred = InferredSamples()
    private var weight: UInt64 = 1
    private var current = RDMASample(
        packet: RDMAPacket(source: IPAddress(v4: 0), destination: IPAddress(v4: 0)), agent: IPAddress(v4: 0), arrival: 0
    )
    private var isRDMA = false

    private static let ethernet: UInt32 = 1

    mutating func add(_ entry: Entry, _ payload: RawSpan, weight: Int) {
        let bytes = payload.extracting(RecordedDatagram.datagram(in: payload))
        guard let header = try? DatagramHeader(bytes, udpSource: entry.agent) else { return }
        (current.agent, current.arrival, current.sequenceNumber) = (entry.agent, entry.arrival, header.sequenceNumber)
        self.weight = UInt64(UInt32(clamping: weight))
        inferred.read(payload)
        decodeSamples(bytes, header, into: &self)
    }

    mutating func beginFlowSample(_ sample: FlowSample) -> Bool {
        let sample = inferred.completed(sample)
        (current.input, current.output) = (sample.input.ifIndex ?? 0, sample.output.ifIndex ?? 0)
        current.scale = UInt64(max(1, sample.samplingRate)) * weight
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

    mutating func beginDiscardedPacket(_ sample: DiscardedPacket) -> Bool { false }
    mutating func endDiscardedPacket(in datagram: RawSpan) {}
    mutating func beginCounterSample(_ sample: CounterSample) -> Bool { false }
    mutating func counterRecord(_ layout: CounterLayoutID, _ body: RawSpan) {}
    mutating func endCounterSample() {}
    mutating func namedMetrics(_ body: RawSpan) {}
    mutating func namedFlow(_ body: RawSpan) {}
    mutating func unknownSample(_ tag: Tag) {}
    mutating func unknownRecord(_ kind: RecordKind, _ tag: Tag) {}
    mutating func fault(_ error: DecodeError) {}
}

extension RDMARequest {
    func encode(into writer: inout WireWriter) { writer.write(selection) }
    init(from reader: inout WireReader) throws(WireError) { selection = try reader.value() }
}

extension RDMASample: WireCodable {
    package func encode(into writer: inout WireWriter) {
        packet.source.encode(into: &writer)
        packet.destination.encode(into: &writer)
        agent.encode(into: &writer)
        writer.write(signed: arrival)
        writer.write(
            byte: packet.kind.rawValue | (packet.isMarked ? 4 : 0) | (isIngress ? 8 : 0) | (timestamp != nil ? 16 : 0))
        if let timestamp { writer.write(signed: arrival - timestamp) }
        writer.write(word: mac.bits << 16 | UInt64(packet.distance))
        writer.write(unsigned: scale)
        for number in [packet.queuePair, input, output, frameBytes, sequenceNumber] {
            writer.write(unsigned: UInt64(number))
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        func number() throws(WireError) -> UInt32 { UInt32(truncatingIfNeeded: try reader.unsigned()) }
        packet = RDMAPacket(source: try IPAddress(from: &reader), destination: try IPAddress(from: &reader))
        agent = try IPAddress(from: &reader)
        arrival = try reader.signed()
        let flags = try reader.byte()
        (packet.kind, packet.isMarked, isIngress) = (
            RDMAPacket.Kind(rawValue: flags & 3) ?? .data, flags & 4 != 0, flags & 8 != 0
        )
        if flags & 16 != 0 { timestamp = try arrival &- reader.signed() }
        let word = try reader.word()
        (mac, packet.distance, scale) = (
            MACAddress(word >> 16), UInt16(truncatingIfNeeded: word), try reader.unsigned()
        )
        (packet.queuePair, input, output, frameBytes, sequenceNumber) = try (
            number(), number(), number(), number(), number()
        )
    }
}
