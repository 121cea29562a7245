// Flow samples as nearly all agents send them: a sampled Ethernet packet first, then perhaps a few other known records,
// everything complete, and at most one interface on either side. They are read in one step, in a third of the time that
// a call for each part takes.

public import Bytes

/// 64 bytes, one cache line of a slab.
public struct FastPathSample: Sendable, BitwiseCopyable {
    public let sequenceNumber: UInt32
    public let dataSource: DataSource
    public let samplingRate: UInt32, samplePool: UInt32, drops: UInt32
    /// The ifIndexes; 0 for an unknown interface.
    public let input: UInt32, output: UInt32
    /// Of the sampled packet: see ``SampledHeader``.
    public let frameLength: UInt32
    /// Offset of the sampled bytes in the datagram, and their number.
    @usableFromInline let packetOffset: UInt32, packetByteCount: UInt32
    @usableFromInline let recordCount: UInt32
    /// The formats of all records.
    public let layouts: FlowLayoutSet

    /// Samples with more records are decoded like others.
    private static let recordsMax: UInt32 = 16

    /// An unused place.
    init() {
        (sequenceNumber, dataSource) = (0, DataSource(classNumber: 0, index: 0))
        samplingRate = 0
        samplePool = 0
        drops = 0
        input = 0
        output = 0
        frameLength = 0
        packetOffset = 0
        packetByteCount = 0
        recordCount = 0
        layouts = FlowLayoutSet()
    }

    /// nil unless decoding the sample part by part would tell nothing else about it.
    /// - Parameters:
    ///   - bytes: a datagram; no longer than UDP permits.
    ///   - body: the part of it after the sample's tag and length.
    @inline(__always)
    init?(_ bytes: RawSpan, at body: Range<Int>, isExpanded: Bool) {
        let count: UInt32
        let first: Int
        if !isExpanded {
            guard
                let (number, source, rate, pool, drops, input, output, records) = try? bytes.eightWords(
                    at: body.lowerBound),
                // The formats are in the highest bits.
                input | output < Interface.internalCompact
            else { return nil }
            (sequenceNumber, dataSource) = (number, DataSource(compact: source))
            samplingRate = rate
            samplePool = pool
            self.drops = drops
            self.input = input
            self.output = output
            (count, first) = (records, body.lowerBound &+ 32)
        } else {
            guard
                let (number, kind, index, rate, pool, drops, inputFormat, input) = try? bytes.eightWords(
                    at: body.lowerBound),
                let (outputFormat, output, records, _, _, _, _, _) = try? bytes.eightWords(at: body.lowerBound &+ 32),
                inputFormat | outputFormat == 0, input | output < Interface.internalCompact
            else { return nil }
            (sequenceNumber, dataSource) = (number, DataSource(classNumber: kind, index: index))
            samplingRate = rate
            samplePool = pool
            self.drops = drops
            self.input = input
            self.output = output
            (count, first) = (records, body.lowerBound &+ 44)
        }
        // The sampled packet: tag, length; protocol, frame length, stripped bytes, length of the header. Protocol 1 is
        // Ethernet.
        guard count &- 1 < FastPathSample.recordsMax, let head = try? bytes.uint64(at: first),
            let packet = try? bytes.uint64(at: first &+ 8), let claimed = try? bytes.uint32(at: first &+ 20),
            head >> 32 == 1,
            packet >> 32 == 1
        else { return nil }
        let length = Int(truncatingIfNeeded: head & 0xFFFF_FFFF)
        guard length & 3 == 0, length <= body.upperBound &- first &- Frame.headBytes, Int(claimed) <= length &- 16
        else { return nil }
        frameLength = UInt32(truncatingIfNeeded: packet)
        (packetOffset, packetByteCount) = (UInt32(truncatingIfNeeded: first &+ 24), claimed)
        recordCount = count
        let next = first &+ Frame.headBytes &+ length
        guard let layouts = FastPathSample.layouts(bytes, count &- 1, from: next, to: body.upperBound) else {
            return nil
        }
        self.layouts = layouts
    }

    /// Reads a sample that was found to be plain once more.
    /// - Parameter offset: where the sample begins in the datagram.
    public init?(_ datagram: RawSpan, at offset: Int) {
        guard let frame = try? Frame(datagram, at: offset, end: datagram.byteCount, of: .sample) else { return nil }
        self.init(datagram, at: frame.start..<frame.end, isExpanded: frame.tag.rawValue == Tag.expandedFlowSample)
    }

    /// The formats of a sampled packet and of the records after it; nil unless these are known, complete, and no
    /// packets.
    @inline(__always)
    private static func layouts(_ bytes: RawSpan, _ count: UInt32, from start: Int, to end: Int) -> FlowLayoutSet? {
        var layouts = FlowLayoutSet()
        var offset = start
        var left = count
        layouts.insert(0)
        while left > 0 {
            guard end &- offset >= Frame.headBytes, let head = try? bytes.uint64(at: offset) else { return nil }
            let length = Int(truncatingIfNeeded: head & 0xFFFF_FFFF)
            guard length & 3 == 0, length <= end &- offset &- Frame.headBytes,
                let layout = FlowLayoutID(Tag(rawValue: UInt32(truncatingIfNeeded: head >> 32))), layout.index != 0,
                length >= layout.minimumBytes
            else { return nil }
            layouts.insert(layout.index)
            offset &+= Frame.headBytes &+ length
            left &-= 1
        }
        return layouts
    }

    /// The range of the sampled bytes in the datagram.
    @inlinable public var packetRange: Range<Int> {
        @inline(__always) get { Int(packetOffset)..<Int(packetOffset) &+ Int(packetByteCount) }
    }

    /// See ``FlowSample/omitsDataSource``.
    @inlinable public var omitsDataSource: Bool {
        @inline(__always) get { dataSource.isInterface && input != dataSource.index && output != dataSource.index }
    }

    /// See ``FlowSample/direction``.
    @inlinable public var direction: Direction {
        @inline(__always) get {
            guard dataSource.isInterface else { return input != 0 ? .ingress : .unknown }
            return input != dataSource.index && output == dataSource.index && output != 0 ? .egress : .ingress
        }
    }

    /// The same as the decoder gives it.
    public var flowSample: FlowSample {
        FlowSample(
            sequenceNumber: sequenceNumber, dataSource: dataSource, samplingRate: samplingRate, samplePool: samplePool,
            drops: drops,
            input: Interface(plain: input), output: Interface(plain: output), isACLTriggered: false)
    }

    /// The body of the first record, and the other records with their tags and lengths.
    @inlinable
    @inline(__always)
    public func records(in datagram: RawSpan) throws(OutOfBounds) -> (
        header: Range<Int>, others: Range<Int>, otherCount: UInt32
    ) {
        let start = Int(packetOffset) &- 16
        let headerEnd = start &+ Int(try datagram.uint32(at: start &- 4))
        var end = headerEnd
        for _ in 1..<recordCount { end &+= 8 &+ Int(try datagram.uint32(at: end &+ 4)) }
        return (start..<headerEnd, headerEnd..<end, recordCount &- 1)
    }

    /// Calls `body` with each record, as the decoder would.
    public func forEachRecord(in datagram: RawSpan, _ body: (_ layout: FlowLayoutID, _ place: Range<Int>) -> Void) {
        var offset = Int(packetOffset) - 24
        for _ in 0..<recordCount {
            guard let frame = try? Frame(datagram, at: offset, end: datagram.byteCount, of: .record),
                let layout = FlowLayoutID(frame.tag)
            else { return }
            body(layout, frame.start..<frame.end)
            offset = frame.end
        }
    }
}

/// A set of flow record formats, by their index.
public struct FlowLayoutSet: Sendable, BitwiseCopyable {
    public var low: UInt64 = 0, high: UInt64 = 0

    @inlinable
    public init() {}

    @inlinable
    @inline(__always)
    public mutating func insert(_ index: UInt8) {
        if index < 64 { low |= 1 &<< UInt64(index) } else { high |= 1 &<< UInt64(index &- 64) }
    }

    @inlinable
    @inline(__always)
    public mutating func formUnion(_ other: FlowLayoutSet) { (low, high) = (low | other.low, high | other.high) }

    @inlinable
    @inline(__always)
    public func contains(_ index: UInt8) -> Bool {
        index < 64 ? low &>> UInt64(index) & 1 == 1 : high &>> UInt64(index &- 64) & 1 == 1
    }

    @inlinable
    @inline(__always)
    public func isDisjoint(with other: FlowLayoutSet) -> Bool { low & other.low | high & other.high == 0 }
}
