// The scan that collects the evidence for counting rules in one process.

internal import AgentRecords
internal import CountingAnalysis
internal import FlowLanguage
package import History
internal import NetworkTopology
internal import PacketCounting
internal import Packets
internal import SFlow
internal import Vectors
internal import Wire

struct CountingEvidenceRequest: HistoryRequest {
    let selection: Selection
    /// nil for all data sources of the selected agents.
    let source: SourceName?
    /// See `FlowObservation.slot`. Unit: nanoseconds.
    let slotLength: Int

    static let number: UInt8 = 6

    func respond(_ context: ScanContext) -> Scanned<EvidencePart> {
        var collector = EvidenceCollector(self, context.topology)
        var report = ScanReport()
        report.summaries = readSummaries(context) { collector.add($0, sample: $1) }
        for part in selection.betweenSummaries {
            let scanned = DatagramScan(part, context, for: .framesOnce).run(
                columns: { try collector.add($0) },
                general: { collector.add($0.entry, $1, of: $0.agent, weight: $0.weight) })
            report.merge(scanned)
        }
        collector.evidence.seal()
        return Scanned(report: report, result: EvidencePart(collector.evidence))
    }
}

extension CountingEvidenceRequest {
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

private struct EvidenceCollector: FlowSampleVisitor {
    var evidence = CountingEvidence()
    private let request: CountingEvidenceRequest
    private let topology: Topology
    private let stack = LayerStack()
    // Of the current datagram.
    private var agent: ScannedAgent?
    private var weight = 1
    private var slot: UInt32 = 0
    private var inferred = InferredSamples()
    private var earlier = DatagramObservations()
    // Of the current sample.
    private var isSelected = false
    private var observation = FlowObservation()
    private var scale = 1
    /// Set if it is from a summary.
    private var row: EvidenceRow?

    init(_ request: CountingEvidenceRequest, _ topology: Topology) {
        self.request = request
        self.topology = topology
    }

    mutating func add(_ entry: Entry, _ payload: RawSpan, of agent: ScannedAgent, weight: Int) {
        guard !evidence.isOverLimit else { return }
        let bytes = payload.extracting(RecordedDatagram.datagram(in: payload))
        guard let header = try? DatagramHeader(bytes, udpSource: entry.agent) else { return }
        begin(agent, at: entry.arrival, weight: weight)
        inferred.read(payload)
        decodeSamples(bytes, header, into: &self)
    }

    mutating func add(_ columns: SampleColumns) throws {
        guard !evidence.isOverLimit else { return }
        let (samples, packets) = (try columns.samples(), try columns.packets())
        columns.forEachDatagram { datagram, rows in
            guard !evidence.isOverLimit else { return }
            begin(datagram.agent, at: datagram.entry.arrival, weight: datagram.weight)
            for row in rows where select(samples[row]) {
                observation.packet = packets[row]
                addObservation()
            }
        }
    }

    mutating func add(_ row: EvidenceRow, sample: RawSpan) {
        begin(row.agent, at: row.arrival, weight: row.weight)
        self.row = row
        decodeSample(sample, at: 0, into: &self)
        self.row = nil
    }

    private mutating func begin(_ agent: ScannedAgent, at arrival: Int64, weight: Int) {
        self.agent = agent
        self.weight = weight
        slot = UInt32(truncatingIfNeeded: arrival / Int64(request.slotLength) % TimeSlots.countMax)
        earlier.removeAll()
    }

    mutating func beginFlowSample(_ sample: FlowSample) -> Bool {
        var sample = inferred.completed(sample)
        if let row { sample.isInferredEgress = row.isInferredEgress }
        isSelected = select(sample)
        return isSelected
    }

    /// Begins an observation, unless the request excludes the sample.
    private mutating func select(_ sample: FlowSample) -> Bool {
        let source = sample.portOrDataSource
        let portClass = request.selection.agents.portClass
        guard let agent, agent.admits(source), portClass == nil || agent.portClass(source) == portClass,
            request.source.map({ $0 == .numbered(source) }) ?? true
        else { return false }
        let id = ObservationPoint(agent: agent.currentAddress, source: source, isIngress: sample.direction == .ingress)
        // Where the query selects only some ports, the switch at the other end of a link may not count its packets.
        let hasAllPorts = portClass == nil && request.source == nil && !agent.isRestricted
        let topology = topology
        func point() -> CountingEvidence.Point {
            var point = CountingEvidence.Point(id)
            guard hasAllPorts, let node = agent.naming.node else { return point }
            let link = source.isInterface ? agent.link(source.index).flatMap(topology.link(named:)) : nil
            point.node = node
            // Both ends have the agent's address if they are bridges of one Open vSwitch host.
            point.peer = link.map { $0.end(oppositeTo: node)?.node ?? node }
            return point
        }
        let product = Int(sample.samplingRate).multipliedReportingOverflow(by: weight)
        scale = product.overflow ? .max : product.partialValue
        observation = FlowObservation()
        observation.point = evidence.index(of: id, scale: scale, point())
        observation.slot = slot
        observation.output = sample.output.ifIndex ?? 0
        if !id.isIngress { observation.input = sample.input.ifIndex ?? 0 }
        return true
    }

    mutating func flowRecord(_ layout: FlowLayoutID, at body: Range<Int>, in datagram: RawSpan) {
        guard layout == .sampledHeader, !observation.packet.hasHeader else { return }
        observation.packet = stack.identify(sampledHeader: datagram.extracting(body))
    }

    mutating func endFlowSample(in datagram: RawSpan) {
        // The decoder also ends the samples whose records it has skipped.
        if isSelected { addObservation() }
    }

    private mutating func addObservation() {
        let isIndependent = earlier.insert(observation, weight: weight)
        evidence.add(observation, samples: isIndependent ? 1 : 0, packets: UInt64(scale))
    }
}

/// Downsampling selects whole datagrams, so a flow's samples in one of them are not independent evidence.
struct DatagramObservations {
    private var earlier: [FlowObservation] = []

    mutating func removeAll() { earlier.removeAll(keepingCapacity: true) }

    /// - Parameter weight: that of the datagram.
    /// - Returns: whether it is independent of the earlier ones.
    mutating func insert(_ observation: FlowObservation, weight: Int) -> Bool {
        let isIndependent = weight == 1 || !earlier.suffix(16).contains(observation)
        if weight > 1, isIndependent { earlier.append(observation) }
        return isIndependent
    }
}

extension SampleColumns {
    fileprivate func packets() throws -> [PacketIdentity] {
        let depths = try depths()
        var packets = [PacketIdentity](repeating: PacketIdentity(), count: depths.count)
        for depth in 0...depths.largest {
            let rows = depths.indices(equalTo: depth)
            for (row, packet) in zip(rows, try subset(rows).packets(atDepth: Int(depth))) { packets[Int(row)] = packet }
        }
        // The header of a tunnel without an inner IP header has been cut off.
        for row in try positions(withAnyOf: [.vxlan, .geneve]) where depths[Int(row)] == 0 {
            packets[Int(row)].isTruncated = true
        }
        return packets
    }

    private func packets(atDepth depth: Int) throws -> [PacketIdentity] {
        let addresses = (from: try ipAddresses(.source, depth: depth), to: try ipAddresses(.destination, depth: depth))
        let ports = (from: try numbers(.sourcePort, depth: depth), to: try numbers(.destinationPort, depth: depth))
        let macs = (from: try macAddresses(.sourceMAC), to: try macAddresses(.destinationMAC))
        let (ttls, outerTTLs) = (try numbers(.ttl, depth: depth), try numbers(.ttl))
        return Array(count: ttls.count) { row in
            var packet = PacketIdentity(
                from: addresses.from[row], to: addresses.to[row], ttl: UInt8(clamping: ttls[row]),
                tunnelTTL: depth == 0 ? nil : UInt8(clamping: outerTTLs[row]))
            packet.add(ports: ports.from[row] << 16 | ports.to[row], from: macs.from[row], to: macs.to[row])
            return packet
        }
    }
}

extension RequestTypes {
    package static let counting: [any HistoryRequest.Type] = [
        CountingEvidenceRequest.self, MatchingEvidenceRequest.self, InferenceRequest.self,
    ]
}
