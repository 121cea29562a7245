// Reads datagrams before their turn. For a receiver with more state than fits into the processor's caches, which can
// prefetch what it is going to need, and then does not have to read the samples again.

public import Bytes

/// What one look at a sample finds.
public struct SampleAhead: Sendable, BitwiseCopyable {
    public enum Kind: UInt8, Sendable, BitwiseCopyable {
        case other
        case flow
        /// A flow sample that ``SamplesAhead`` has read completely.
        case plainFlow
        case counter
    }

    /// Where the sample begins in its datagram.
    public internal(set) var offset: Int32 = 0
    public internal(set) var kind = Kind.other
    /// Of a flow or counter sample.
    public internal(set) var dataSource = DataSource(classNumber: 0, index: 0)
}

/// The samples of several datagrams in wire order.
public struct SamplesAhead: ~Copyable {
    @usableFromInline var samples: Slab<SampleAhead>
    /// Valid where the sample is plain.
    @usableFromInline var plain: Slab<FastPathSample>
    private var count = 0

    /// Length of the longest UDP datagram. Unit: bytes.
    private static let datagramBytesMax = 65_535

    /// - Parameter count: number of samples to make room for.
    public init(count: Int) {
        samples = Slab(repeating: SampleAhead(), count: count)
        plain = Slab(repeating: FastPathSample(), count: count)
    }

    public mutating func removeAll() { count = 0 }

    /// Reads a datagram's samples.
    /// - Returns: their indices; nil if there is no room, or if anything is wrong with the datagram as a whole: use
    ///   ``decodeSamples(_:_:into:)`` then.
    public mutating func read(_ datagram: RawSpan, _ header: DatagramHeader) -> Range<Int>? {
        let first = count
        let end = datagram.byteCount
        guard header.sampleCount <= samples.count &- first, end <= SamplesAhead.datagramBytesMax,
            !header.isNullAddressPadded(in: datagram)
        else { return nil }
        let places = first..<first &+ Int(header.sampleCount)
        var offset = header.firstSampleOffset
        for index in places {
            guard let head = try? datagram.uint64(at: offset) else { return nil }
            let length = Int(truncatingIfNeeded: head & 0xFFFF_FFFF)
            let body = offset &+ Frame.headBytes
            guard length & 3 == 0, length <= end &- body else { return nil }
            samples[index] = SampleAhead(offset: Int32(truncatingIfNeeded: offset))
            offset = body &+ length
            switch UInt32(truncatingIfNeeded: head >> 32) {
            case Tag.flowSample: read(datagram, at: body..<offset, isExpanded: false, index)
            case Tag.expandedFlowSample: read(datagram, at: body..<offset, isExpanded: true, index)
            case Tag.counterSample: note(.counter, datagram, at: body, isExpanded: false, index)
            case Tag.expandedCounterSample: note(.counter, datagram, at: body, isExpanded: true, index)
            default: break
            }
        }
        guard end &- offset < 4 else { return nil }
        count = places.upperBound
        return places
    }

    @inline(always)
    private mutating func read(_ datagram: RawSpan, at body: Range<Int>, isExpanded: Bool, _ index: Int) {
        if let sample = FastPathSample(datagram, at: body, isExpanded: isExpanded) {
            plain[index] = sample
            samples[index].kind = .plainFlow
            samples[index].dataSource = sample.dataSource
        } else {
            note(.flow, datagram, at: body.lowerBound, isExpanded: isExpanded, index)
        }
    }

    /// - Parameter body: where the sample's body begins: its number, then its data source.
    private mutating func note(
        _ kind: SampleAhead.Kind, _ datagram: RawSpan, at body: Int, isExpanded: Bool, _ index: Int
    ) {
        guard let source = try? datagram.uint64(at: body &+ 4) else { return }
        let first = UInt32(truncatingIfNeeded: source >> 32)
        samples[index].kind = kind
        samples[index].dataSource =
            isExpanded
            ? DataSource(classNumber: first, index: UInt32(truncatingIfNeeded: source)) : DataSource(compact: first)
    }

    @inlinable public subscript(index: Int) -> SampleAhead {
        @inline(__always) get { samples[index] }
    }

    /// A plain flow sample.
    @inlinable
    @inline(__always)
    public func flow(_ index: Int) -> FastPathSample { plain[index] }
}

extension SamplesAhead {
    /// Decodes a datagram for a visitor that needs only some of its flow samples. The visitor may still get others.
    /// - Parameter isWanted: decides about the samples of the fast path.
    @inlinable
    @inline(__always)
    public mutating func decodeFlowSamples<Visitor: DatagramVisitor>(
        _ datagram: RawSpan, _ header: DatagramHeader, into visitor: inout Visitor,
        where isWanted: (inout Visitor, FastPathSample) -> Bool
    ) {
        removeAll()
        guard let indices = read(datagram, header) else { return decodeSamples(datagram, header, into: &visitor) }
        for index in indices where self[index].kind != .counter {
            if self[index].kind == .plainFlow, !isWanted(&visitor, flow(index)) { continue }
            decodeSample(datagram, at: Int(self[index].offset), into: &visitor)
        }
    }
}
