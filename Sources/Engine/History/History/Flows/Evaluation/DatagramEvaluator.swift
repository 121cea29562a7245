// Evaluates a definition for the samples of recorded datagrams, in batches, with the results that live ingest had or
// would have had. This is the general path: it reads any sample and any key, and is the reference for `PartEvaluator`.

internal import AgentCoverage
internal import Bytes
internal import FlowLanguage
internal import Labels
internal import PacketCounting
internal import Packets
internal import SFlow

/// A sample that matches the definition.
struct SampleHit {
    let source: SampleSource
    /// The data source of a custom flow.
    let sourceName: String?
    var operand: FlowOperand
    /// The sampling rate.
    let scale: UInt32
    /// Only for a consumer that reads packets.
    let packet: PacketIdentity
}

protocol HitConsumer: AnyObject {
    var readsPackets: Bool { get }
    /// Called before the first hit of each datagram.
    func begin(_ datagram: ScannedDatagram)
    /// - Parameter label: that with which a single sample was added.
    func consume(_ hit: SampleHit, key: RawSpan, label: Int)
}

struct DatagramEvaluator<Consumer: HitConsumer>: DatagramVisitor, ~Copyable {
    /// Where the sample of a row was taken.
    /// Not private: that crashes Swift 6.3 in builds without whole-module optimization.
    struct Origin: BitwiseCopyable {
        /// Indices into `datagrams`, and into `sourceNames` for a custom flow.
        var datagram = 0, name: Int?
        var source = SampleSource()
        var packet = PacketIdentity()
        var label = 0
    }

    private let consumer: Consumer
    /// nil unless the consumer reads packets.
    private let stack: LayerStack?
    private let names: ScannedNames
    private let definition: CompiledFlow
    private let rows = SampleRows(), hits = FlowHits()
    private let evaluator: BatchEvaluator
    private var ahead = SamplesAhead(count: SampleRows.capacity)
    private var origins = Slab(repeating: Origin(), count: SampleRows.capacity)
    private var datagrams: [ScannedDatagram] = []
    private var sourceNames: [String] = []
    /// The index of the datagram that the consumer has been given, if any.
    private var counted: Int?
    // Of the current datagram and sample.
    private var agent = IPAddress(v4: 0)
    private var renumbering: PortRenumbering?
    private var inferred = InferredSamples()
    private var origin = Origin()
    private var label = 0, isInferredEgress = false
    private var facts: Uncounted<SampleFacts>

    init(
        _ definition: CompiledFlow, _ context: ScanContext, facts past: PastFacts?, consumer: Consumer,
        usesCurrentPorts: Bool = false
    ) {
        let names = ScannedNames(context.topology, usesCurrentPorts: usesCurrentPorts)
        let bound = definition.bound(to: names)
        self.consumer = consumer
        stack = consumer.readsPackets ? LayerStack() : nil
        self.names = names
        self.definition = bound
        evaluator = BatchEvaluator([bound], samples: rows)
        facts = rows.nextFacts
        rows.setRoutes(context.routes)
        rows.setWorkloads(context.workloads)
        rows.setLabels(context.labels ?? LabelTable())
        rows.setPast(past)
    }

    /// Samples may wait for ``flush()``.
    /// - Parameter payload: see ``RecordedDatagram``.
    mutating func add(_ datagram: ScannedDatagram, _ payload: RawSpan) {
        let entry = datagram.entry
        let bytes = payload.extracting(RecordedDatagram.datagram(in: payload))
        guard let header = try? DatagramHeader(bytes, udpSource: entry.agent) else { return }
        if !rows.hasRoom(forSamples: header.sampleCount, byteCount: bytes.byteCount) { flush() }
        begin(datagram)
        rows.beginDatagram(of: agent, weight: 1, byteCount: bytes.byteCount, arrival: entry.arrival)
        inferred.read(payload)
        isInferredEgress = false
        ahead.removeAll()
        guard inferred.isEmpty, let indices = ahead.read(bytes, header) else {
            return decodeSamples(bytes, header, into: &self)
        }
        for index in indices where ahead[index].kind != .counter {
            if ahead[index].kind == .plainFlow, addCommon(ahead.flow(index), at: ahead[index].offset, in: bytes) {
                continue
            }
            decodeSample(bytes, at: Int(ahead[index].offset), into: &self)
        }
    }

    /// Begins a datagram whose samples are added one by one.
    mutating func begin(_ datagram: ScannedDatagram) {
        if datagrams.count >= SampleRows.capacity { flush() }
        datagrams.append(datagram)
        agent = names.address(of: datagram.agent)
        if names.usesCurrentPorts { renumbering = datagram.agent.renumbering }
    }

    /// - Parameter bytes: an expanded sample with its tag and length.
    mutating func add(sample bytes: RawSpan, isInferredEgress: Bool, label: Int) {
        if !rows.hasRoom(forSamples: 1, byteCount: bytes.byteCount) { flush() }
        let entry = datagrams[datagrams.count - 1].entry
        rows.beginDatagram(of: agent, weight: 1, byteCount: bytes.byteCount, arrival: entry.arrival)
        if !inferred.isEmpty { inferred = InferredSamples() }
        (self.label, self.isInferredEgress) = (label, isInferredEgress)
        let isFlowSample = (try? bytes.uint32(at: 0)) == Tag.expandedFlowSample
        if isFlowSample, !isInferredEgress, let sample = FastPathSample(bytes, at: 0),
            addCommon(sample, at: 0, in: bytes)
        {
            return
        }
        decodeSample(bytes, at: 0, into: &self)
    }

    /// - Returns: false if the sample has to be decoded.
    @inline(__always)
    private mutating func addCommon(_ sample: FastPathSample, at offset: Int32, in datagram: RawSpan) -> Bool {
        guard renumbering == nil, !rows.prepare(sample, at: offset, in: datagram).isEmpty else { return false }
        let source =
            sample.dataSource.isInterface || sample.input == 0
            ? sample.dataSource : DataSource(classNumber: 0, index: sample.input)
        origin = Origin(
            source: SampleSource(
                dataSource: source, input: sample.input, output: sample.output, isIngress: sample.direction == .ingress)
        )
        if let stack, let record = try? sample.records(in: datagram).header {
            origin.packet = stack.identify(sampledHeader: datagram.extracting(record))
        }
        rows.appendPrepared(in: datagram)
        completeRow()
        return true
    }

    private mutating func completeRow() {
        origin.datagram = datagrams.count - 1
        origin.label = label
        origins[rows.count - 1] = origin
        if rows.isFull { flush() }
    }

    /// Counts all waiting samples.
    mutating func flush() {
        evaluator.begin()
        evaluator.match(0, into: hits) { row in
            names.current = datagrams[origins[row].datagram].agent
            return definition
        }
        hits.withKeys { keys in
            for index in 0..<hits.count {
                let hit = hits.items[index]
                let origin = origins[Int(hit.row)]
                let start = Int(hit.keyOffset)
                if origin.datagram != counted {
                    counted = origin.datagram
                    consumer.begin(datagrams[origin.datagram])
                }
                let sample = SampleHit(
                    source: origin.source, sourceName: origin.name.map { sourceNames[$0] },
                    operand: hits.operand(at: index, of: definition), scale: hit.scale, packet: origin.packet)
                consumer.consume(sample, key: keys.extracting(start..<start + hit.key.byteCount), label: origin.label)
            }
        }
        hits.removeAll()
        rows.removeAll()
        sourceNames.removeAll()
        // The last datagram may have more samples.
        counted = counted == datagrams.count - 1 ? 0 : nil
        datagrams.removeFirst(max(0, datagrams.count - 1))
    }

    // MARK: DatagramVisitor

    mutating func beginFlowSample(_ sample: FlowSample) -> Bool {
        var sample = inferred.completed(sample)
        if isInferredEgress { sample.isInferredEgress = true }
        origin = Origin(source: SampleSource(sample))
        // The origin retains the recorded ifIndexes, which the counting rules of its time have.
        renumbering?.apply(to: &sample)
        facts = rows.nextFacts
        facts.with { $0.beginPacketSample(sample) }
        return true
    }

    mutating func flowRecord(_ layout: FlowLayoutID, at body: Range<Int>, in datagram: RawSpan) {
        facts.with { $0.record(layout, at: body) }
        guard let stack, layout == .sampledHeader, !origin.packet.hasHeader else { return }
        origin.packet = stack.identify(sampledHeader: datagram.extracting(body))
    }

    mutating func endFlowSample(in datagram: RawSpan) {
        rows.appendFacts(in: datagram)
        completeRow()
    }

    mutating func beginDiscardedPacket(_ sample: DiscardedPacket) -> Bool {
        origin = Origin(source: SampleSource(dataSource: sample.dataSource))
        var sample = sample
        renumbering?.apply(to: &sample)
        facts = rows.nextFacts
        facts.with { $0.beginNotification(sample) }
        return true
    }

    mutating func endDiscardedPacket(in datagram: RawSpan) { endFlowSample(in: datagram) }

    mutating func namedFlow(_ body: RawSpan) {
        guard let flow = try? NamedFlowReader.read(body) else { return }
        origin = Origin(name: sourceNames.count)
        sourceNames.append(flow.dataSource)
        rows.nextFacts.with { $0.beginNamedFlow(flow) }
        endFlowSample(in: body)
    }

    mutating func beginCounterSample(_ sample: CounterSample) -> Bool { false }
    mutating func counterRecord(_ layout: CounterLayoutID, _ body: RawSpan) {}
    mutating func endCounterSample() {}
    mutating func namedMetrics(_ body: RawSpan) {}
    mutating func unknownSample(_ tag: Tag) {}
    mutating func unknownRecord(_ kind: RecordKind, _ tag: Tag) {}
    mutating func fault(_ error: DecodeError) {}
}
