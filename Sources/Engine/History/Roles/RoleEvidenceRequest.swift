// The scan that collects the evidence for port roles in one process.

internal import Bytes
internal import NetworkTopology
internal import Packets
internal import Queries
internal import SFlow
internal import ShardEngine
internal import Wire

struct RoleEvidenceRequest: HistoryRequest {
    let selection: Selection
    /// nil for all data sources of the selected agents.
    let source: SourceName?
    /// See ``FlowObservation/slot``. Unit: nanoseconds.
    let slotLength: Int

    static let number: UInt8 = 6
    static let protocolVersion = 5

    func respond(_ context: ScanContext) -> Scanned<RoleEvidence> {
        var collector = EvidenceCollector(self, context.topology)
        let report = DatagramScan(selection, context, for: .datagrams).run {
            collector.add($0.entry, $1, of: $0.agent, weight: $0.weight)
        }
        return Scanned(report: report, result: collector.evidence)
    }
}

extension RoleEvidenceRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(selection)
        writer.write(source)
        writer.write(slotLength)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            selection: try reader.value(), source: try reader.value(), slotLength: try reader.integer(in: 1...Int.max))
    }
}

private struct EvidenceCollector: DatagramVisitor {
    private(set) var evidence = RoleEvidence()
    private let request: RoleEvidenceRequest
    private let topology: Topology
    private let stack = LayerStack()
    // Of the current datagram.
    private var agent: ScannedAgent?
    private var weight = 1, slot: UInt32 = 0
    private var inferred = InferredSamples()
    private var counted: [FlowObservation] = []
    // Of the current sample.
    private var observation = FlowObservation()

    init(_ request: RoleEvidenceRequest, _ topology: Topology) {
        self.request = request
        self.topology = topology
    }

    mutating func add(_ entry: Entry, _ payload: RawSpan, of agent: ScannedAgent, weight: Int) {
        let bytes = payload.extracting(RecordedDatagram.datagram(in: payload))
        guard !evidence.isOverLimit, let header = try? DatagramHeader(bytes, udpSource: entry.agent) else { return }
        self.agent = agent
        self.weight = weight
        slot = UInt32(truncatingIfNeeded: entry.arrival / Int64(request.slotLength)) % 128
        inferred.read(payload)
        counted.removeAll(keepingCapacity: true)
        decodeSamples(bytes, header, into: &self)
    }

    mutating func beginFlowSample(_ sample: FlowSample) -> Bool {
        let sample = inferred.completed(sample)
        let source = sample.portOrDataSource
        let portClass = request.selection.agents.portClass
        guard let agent, portClass == nil || agent.portClass(source) == portClass,
            request.source.map({ $0 == .numbered(source) }) ?? true
        else { return false }
        let id = ObservationPoint(agent: agent.address, source: source, isIngress: sample.direction == .ingress)
        let scale = Int(sample.samplingRate).multipliedReportingOverflow(by: weight)
        // Where the query selects only some ports, the switch at the other end of a link may not count its packets.
        let hasAllPorts = portClass == nil && request.source == nil
        let topology = topology
        func point() -> RoleEvidence.Point {
            guard hasAllPorts, let node = agent.naming.node else { return RoleEvidence.Point(id: id) }
            let link = source.isInterface ? agent.link(source.index).flatMap(topology.link(named:)) : nil
            // Both ends have the agent's address if they are bridges of one Open vSwitch host.
            return RoleEvidence.Point(id: id, node: node, peer: link.map { $0.end(oppositeTo: node)?.node ?? node })
        }
        observation = FlowObservation(
            point: evidence.index(of: id, scale: scale.overflow ? .max : scale.partialValue, point()), slot: slot)
        if !id.isIngress { observation.input = sample.input.ifIndex ?? 0 }
        return true
    }

    mutating func flowRecord(_ layout: FlowLayoutID, at body: Range<Int>, in datagram: RawSpan) {
        let record = datagram.extracting(body)
        guard layout == .sampledHeader, observation.flow == 0, let header = try? SampledHeader.read(record) else {
            return
        }
        let packet = record.extracting(header.headerRange)
        stack.dissect(packet, headerProtocol: header.protocolNumber, frameLength: header.frameLength)
        try? observation.identify(packet, stack)
    }

    mutating func endFlowSample(in datagram: RawSpan) {
        // Downsampling selects whole datagrams, so a flow's samples in one of them are not independent evidence.
        if weight > 1 {
            guard !counted.suffix(16).contains(observation) else { return }
            counted.append(observation)
        }
        evidence.add(observation)
    }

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
