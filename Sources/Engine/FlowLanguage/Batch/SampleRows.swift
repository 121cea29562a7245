// A batch of samples, from any datagrams and agents, as input for `BatchEvaluator`.
//
// A common sample (`FastPathSample` with a `FastPathPacket` or `FastPathTunnel`) is stored as one row with the offsets
// of its headers. Its facts are read only if an expression needs the interpreter. All other samples are stored with
// their facts.

package import BGP
package import Bytes
package import Labels
package import Packets
package import SFlow
package import Workloads

/// A set of rows: one bit each, the first row in the lowest bit.
typealias RowSet = UInt64

/// One element for each row.
typealias PerRow<Element: BitwiseCopyable> = SlabWindow<64, Element>

extension RowSet {
    @inline(__always)
    init(row: Int) { self = 1 &<< RowSet(truncatingIfNeeded: row) }

    @inline(__always)
    func forEachRow(_ body: (_ row: Int) -> Void) {
        var rows = self
        while rows != 0 {
            body(rows.trailingZeroBitCount)
            rows &= rows &- 1
        }
    }
}

extension FastPathShape {
    /// The offsets of the Ethernet, network and transport headers.
    @inline(__always)
    fileprivate func headers(from ethernet: Int, labelBytes: Int) -> InlineArray<3, Int32> {
        [
            Int32(truncatingIfNeeded: ethernet), Int32(truncatingIfNeeded: ethernet &+ labelBytes &+ networkOffset),
            Int32(truncatingIfNeeded: ethernet &+ labelBytes &+ transportOffset),
        ]
    }
}

///     rows.beginDatagram(of: agent, weight: 1, byteCount: datagram.byteCount)
///     if !rows.prepare(sample, at: offset, in: datagram).isEmpty { rows.appendPrepared(in: datagram) }   // or:
///     rows.nextFacts.with { … }; rows.appendFacts(in: datagram)
package final class SampleRows {
    struct Row: BitwiseCopyable {
        /// Offsets in `bytes`: of the datagram, and of the sampled packet's Ethernet, network and transport headers.
        var datagramStart: Int32 = 0, datagramEnd: Int32 = 0
        var headers = InlineArray<3, Int32>(repeating: 0)
        /// Offset of the sample in its datagram.
        var sample: Int32 = 0
        var input: UInt32 = 0, output: UInt32 = 0
        var scale: UInt32 = 1, weight: UInt32 = 1
        var frameBytes: UInt64 = 0
        var records = FlowLayoutSet()
        var arrival: Int64 = 0
        var agent = IPAddress(v4: 0)
        /// The number of its `FastPathShape`.
        var shape: UInt8 = 0
        var direction = Direction.unknown
        /// The kind of its `FastPathTunnel`.
        var tunnel: LayerKind?
    }

    /// The encapsulated frame of a row with VXLAN or Geneve.
    struct InnerFrame: BitwiseCopyable {
        var headers = InlineArray<3, Int32>(repeating: 0)
        var shape: UInt8 = 0
    }

    package static let capacity = RowSet.bitWidth

    package private(set) var count = 0
    private(set) var rows = Slab(repeating: Row(), count: capacity)
    private(set) var innerFrames = Slab(repeating: InnerFrame(), count: capacity)
    /// Copies of the datagrams.
    private(set) var bytes = FixedBytes(capacity: 64 << 10)
    private(set) var outer = HeaderRows(), inner = HeaderRows()
    /// The common samples with DNS, RoCEv2 or a tunnel, and those with Geneve.
    private(set) var withFurtherLayer: RowSet = 0, geneve: RowSet = 0
    var common: RowSet { outer.all }
    /// The formats of all records of the common samples.
    private(set) var records = FlowLayoutSet()
    private(set) var notifications: RowSet = 0, named: RowSet = 0

    let workloads = BatchWorkloads()
    private let allFacts = (0..<capacity).map { _ in SampleFacts() }
    private var facts = Slab<Uncounted<SampleFacts>>()
    /// Rows whose facts are valid.
    private var withFacts: RowSet = 0
    // Of the current datagram.
    private var agent = IPAddress(v4: 0), weight: UInt32 = 1, arrival: Int64 = 0
    private var copy: Range<Int>?

    package init() {
        for one in allFacts {
            one.workloads = workloads
            facts.append(Uncounted(one))
        }
    }

    package func setWorkloads(_ table: WorkloadTable) { workloads.table = table }
    package func setLabels(_ table: LabelTable) { workloads.labels = table }

    package func setPast(_ facts: PastFacts?) { workloads.past = facts }

    /// Sets the learned routes, for samples without routing records.
    package func setRoutes(_ routes: AgentRoutes?) { for one in allFacts { one.setRoutes(routes) } }

    package var isFull: Bool { count == SampleRows.capacity }

    /// Whether all samples of a datagram fit. If not, evaluate and remove the rows first.
    package func hasRoom(forSamples sampleCount: UInt32, byteCount: Int) -> Bool {
        count == 0 || Int(sampleCount) <= SampleRows.capacity &- count && byteCount <= bytes.free
    }

    /// Requires `hasRoom`. If the rows fill up during the datagram, evaluate and remove them, and continue.
    /// - Parameter weight: see `SampleFacts.beginDatagram`.
    package func beginDatagram(of agent: IPAddress, weight: UInt32, byteCount: Int, arrival: Int64 = 0) {
        if byteCount > bytes.capacity { bytes = FixedBytes(capacity: byteCount) }
        self.agent = agent
        self.weight = weight
        self.arrival = arrival
        copy = nil
    }

    package func removeAll() {
        count = 0
        outer = HeaderRows()
        inner = HeaderRows()
        withFurtherLayer = 0
        geneve = 0
        notifications = 0
        named = 0
        withFacts = 0
        (records, copy) = (FlowLayoutSet(), nil)
        bytes.removeAll()
    }

    // MARK: Adding rows

    /// Reads a sample into the next row.
    /// - Parameter offset: where the sample begins in the datagram.
    /// - Returns: the sample's contents; empty if its packet is not a common one, so that it must be added with its
    ///   facts.
    package func prepare(_ sample: FastPathSample, at offset: Int32, in datagram: RawSpan) -> SampleContents {
        let range = sample.packetRange
        guard range.upperBound <= datagram.byteCount else { return SampleContents() }
        guard let packet = FastPathPacket(datagram.extracting(range), allowsPayloadLayer: true) else {
            return prepareTunnel(sample, at: offset, in: datagram)
        }
        setRow(sample, packet, at: offset, in: datagram)
        return SampleContents(.flowSample, packet.shape.kinds, sample.layouts)
    }

    @inline(never)
    private func prepareTunnel(_ sample: FastPathSample, at offset: Int32, in datagram: RawSpan) -> SampleContents {
        let header = datagram.extracting(sample.packetRange)
        guard let tunnel = FastPathTunnel(header, frameLength: sample.frameLength) else { return SampleContents() }
        setRow(sample, tunnel.outer, labelBytes: tunnel.labelBytes, at: offset, in: datagram)
        rows[count].tunnel = tunnel.kind
        if let shape = tunnel.inner {
            let ethernet = Int(rows[count].headers[0]) &+ tunnel.innerOffset
            innerFrames[count] = InnerFrame(headers: shape.headers(from: ethernet, labelBytes: 0), shape: shape.number)
        }
        return SampleContents(.flowSample, tunnel.kinds, sample.layouts)
    }

    @inline(always)
    private func setRow(
        _ sample: FastPathSample, _ packet: FastPathPacket, labelBytes: Int = 0, at offset: Int32, in datagram: RawSpan
    ) {
        let range = sample.packetRange
        let shape = packet.shape
        let start = copy?.lowerBound ?? bytes.count
        let ethernet = start &+ range.lowerBound
        rows[count] = Row(
            datagramStart: Int32(truncatingIfNeeded: start),
            datagramEnd: Int32(truncatingIfNeeded: start &+ datagram.byteCount),
            headers: shape.headers(from: ethernet, labelBytes: labelBytes), sample: offset, input: sample.input,
            output: sample.output, scale: SampleFacts.weighted(max(sample.samplingRate, 1), by: weight), weight: weight,
            frameBytes: packet.frameBytes(frameLength: sample.frameLength, capturedLength: range.count),
            records: sample.layouts,
            arrival: arrival, agent: agent, shape: shape.number, direction: sample.direction)
        withFacts &= ~RowSet(row: count)
    }

    /// The facts of the prepared sample.
    package func preparedFacts(in datagram: RawSpan) -> Uncounted<SampleFacts> { facts(of: count, in: datagram) }

    /// - Parameter header: that of the prepared sample.
    package func preparedFloodPacket(_ header: RawSpan) -> FloodPacket? {
        let shape = FastPathShape(number: rows[count].shape)
        let labelBytes = Int(rows[count].headers[1] &- rows[count].headers[0]) &- shape.networkOffset
        return try? FloodPacket(
            header.extracting(droppingFirst: labelBytes), shape, bytes: UInt32(clamping: rows[count].frameBytes))
    }

    package func appendPrepared(in datagram: RawSpan) {
        let row = RowSet(row: count)
        let shape = FastPathShape(number: rows[count].shape)
        outer.insert(row, shape)
        withFurtherLayer |= shape.hasPayloadLayer ? row : 0
        if let tunnel = rows[count].tunnel {
            withFurtherLayer |= row
            geneve |= tunnel == .geneve ? row : 0
            if tunnel != .mpls { inner.insert(row, FastPathShape(number: innerFrames[count].shape)) }
        }
        records.formUnion(rows[count].records)
        _ = keep(datagram)
        count &+= 1
    }

    /// `nextFacts` without preparing them for a sample.
    package var unusedFacts: Uncounted<SampleFacts> { facts[count] }

    /// The object in which to collect the facts of the next sample.
    package var nextFacts: Uncounted<SampleFacts> {
        facts[count].with { $0.beginDatagram(of: agent, weight: weight, arrival: arrival) }
        return facts[count]
    }

    /// Adds the sample whose facts are in `nextFacts`.
    /// - Parameter datagram: not used for a named flow, whose facts have all its fields.
    package func appendFacts(in datagram: RawSpan) {
        let row = RowSet(row: count)
        let (kind, scale) = facts[count].with { ($0.kind, $0.scale) }
        let range = kind == .named ? 0..<0 : keep(datagram)
        rows[count] = Row(
            datagramStart: Int32(range.lowerBound), datagramEnd: Int32(range.upperBound), scale: scale,
            arrival: arrival, agent: agent)
        withFacts |= row
        if kind == .notification { notifications |= row }
        if kind == .named { named |= row }
        count &+= 1
    }

    @inline(__always)
    private func keep(_ datagram: RawSpan) -> Range<Int> {
        if let copy { return copy }
        let start = bytes.count
        bytes.append(datagram)
        copy = start..<bytes.count
        return start..<bytes.count
    }

    // MARK: Reading

    var all: RowSet { isFull ? .max : RowSet(row: count) &- 1 }

    /// A number that determines the kinds and offsets of a common sample's headers.
    @inline(__always)
    func layout(of row: Int) -> UInt64 {
        let shape = UInt64(rows[row].shape)
        guard let tunnel = rows[row].tunnel else { return shape }
        let network = tunnel == .mpls ? rows[row].headers[1] : innerFrames[row].headers[1]
        let innerShape = tunnel == .mpls ? 0 : UInt64(innerFrames[row].shape)
        // The innermost IP header's offset reflects labels and Geneve options. The other parts take a byte each.
        let networkOffset = UInt64(truncatingIfNeeded: network &- rows[row].headers[0])
        return networkOffset << 24 | UInt64(tunnel.rawValue) << 16 | innerShape << 8 | shape
    }

    /// Calls `body` with a row's facts and its datagram.
    @inline(__always)
    func interpret<Result>(_ row: Int, _ body: (SampleFacts, _ datagram: RawSpan) -> Result) -> Result {
        let range = Int(rows[row].datagramStart)..<Int(rows[row].datagramEnd)
        return bytes.withBytes { all in
            let datagram = all.extracting(range)
            return facts(of: row, in: datagram).with { body($0, datagram) }
        }
    }

    @inline(__always)
    private func facts(of row: Int, in datagram: RawSpan) -> Uncounted<SampleFacts> {
        if withFacts & RowSet(row: row) == 0 { readFacts(of: row, in: datagram) }
        return facts[row]
    }

    @inline(never)
    private func readFacts(of row: Int, in datagram: RawSpan) {
        withFacts |= RowSet(row: row)
        guard let sample = FastPathSample(datagram, at: Int(rows[row].sample)) else { return }
        facts[row].with { facts in
            facts.beginDatagram(of: rows[row].agent, weight: rows[row].weight, arrival: rows[row].arrival)
            facts.beginPacketSample(sample, in: datagram)
        }
    }
}
