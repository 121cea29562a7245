// Encodes datagrams as a part; see PartFormat.swift.

internal import Bytes
internal import FlowLanguage
internal import SFlow
internal import Vectors

struct SampleEncoder: DatagramVisitor, ~Copyable {
    /// Not private: Swift 6.3 would crash in a debug build, when another file needs the layout of this type.
    struct Waiting: BitwiseCopyable {
        let sample: CompactSample, layouts: FlowLayoutSet, shape: HeaderShape
        var header: PendingString, records: PendingString
    }

    struct HeaderState: BitwiseCopyable {
        /// The number of the latest records that came with the header.
        var records: UInt32 = 0
        var flags: CompactSample.Flags = []
    }

    private static let waitingMax = 32
    private static let describingRecords = [CounterLayoutID.portName, .hostDescription, .lagPortStatistics].map {
        (layout: $0, tag: $0.layout.tag.rawValue)
    }

    private var waiting = Slab<Waiting>()
    private var entries = EntryTable()
    private var columns = ColumnBuilder(columnCount: SampleColumn.allCases.count)
    private var scratch = Buffer()
    private(set) var count = 0
    private var kinds = Numbering<SampleKind>()
    private var headers = DictionaryWriter<HeaderState>()
    private var splitter = HeaderSplitter()
    private var allRecords = DictionaryWriter<Void>()
    /// The strings of the waiting samples.
    private var header = StableHeader(), records = Buffer()
    // Of the current datagram and sample.
    private var inferred = InferredSamples()
    private var sample = CompactSample(), layouts = FlowLayoutSet()
    private var ahead = SamplesAhead(count: 64)
    private var recordsStart = 0, recordCount: UInt32 = 0

    /// - Parameter payload: see ``RecordedDatagram``.
    mutating func add(_ entry: Entry, _ payload: RawSpan) {
        let bytes = payload.extracting(RecordedDatagram.datagram(in: payload))
        guard let header = try? DatagramHeader(bytes, udpSource: entry.agent) else { return }
        inferred.read(payload)
        let first = count
        ahead.removeAll()
        if inferred.isEmpty, let indices = ahead.read(bytes, header) {
            for index in indices where ahead[index].kind != .plainFlow || !addCommon(ahead.flow(index), in: bytes) {
                decodeSample(bytes, at: Int(ahead[index].offset), into: &self)
            }
        } else {
            decodeSamples(bytes, header, into: &self)
        }
        entries.append(
            CompactEntry(
                entry: entry, itemCount: count - first, subAgent: header.subAgent,
                sequenceNumber: header.sequenceNumber,
                uptime: header.uptimeMilliseconds))
    }

    /// Returns the part, and begins the next one.
    mutating func finish(with writer: ColumnWriter) -> [UInt8] {
        insertWaiting()
        var part = PartWriter(writer)
        let headerOfSample = columns.values(of: SampleColumn.header.rawValue)
        let sharesHeaders = SamplePart.sharesHeaders(headers.count, sampleCount: count)
        part.add(.counts, [UInt32(count), UInt32(sharesHeaders ? headers.count : count)])
        part.add(.kinds, kinds.values.flatMap(\.words))
        part.add(.entries) { entries.move(to: $0) }
        if sharesHeaders { part.add(.sample(.header), headerOfSample) }
        for one in SampleColumn.allCases where one != .header && !columns.isZero(one.rawValue) {
            part.add(.sample(one), columns.values(of: one.rawValue), predictedBy: sharesHeaders ? headerOfSample : nil)
        }
        splitter.move(rows: sharesHeaders ? nil : headerOfSample, to: &part, scratch: &scratch)
        part.add(.records) { allRecords.move(to: $0, scratch: &scratch) }
        columns.removeAll()
        headers.removeAll()
        kinds = Numbering()
        count = 0
        return part.finish()
    }

    /// - Returns: false if the sample has to be decoded.
    @inline(always)
    private mutating func addCommon(_ common: FastPathSample, in datagram: RawSpan) -> Bool {
        guard !common.layouts.contains(FlowLayoutID.extended80211Payload.index),
            !common.layouts.contains(FlowLayoutID.extended80211Aggregation.index),
            let parts = try? common.records(in: datagram)
        else { return false }
        _ = begin(CompactSample(common))
        addHeader(datagram.extracting(parts.header))
        if parts.otherCount > 0 {
            records.append(word: parts.otherCount)
            records.append(bytes: datagram.extracting(parts.others))
            // The first layout is that of the header.
            (layouts.low, layouts.high) = (common.layouts.low & ~1, common.layouts.high)
        }
        end()
        return true
    }

    @inline(always)
    private mutating func addHeader(_ record: RawSpan) {
        guard !sample.flags.contains(.hasHeader), let sampled = try? SampledHeader.read(record) else { return }
        header.set(record.extracting(sampled.headerRange), sampled, of: &sample)
    }

    @inline(__always)
    private mutating func begin(_ next: CompactSample) -> Bool {
        sample = next
        layouts = FlowLayoutSet()
        header.begin()
        (recordsStart, recordCount) = (records.count, 0)
        return true
    }

    @inline(__always)
    private mutating func addRecord(tag: UInt32, _ body: RawSpan, byteCount: Int) {
        if recordCount == 0 { records.append(word: 0) }
        records.append(word: tag)
        records.append(word: UInt32(truncatingIfNeeded: (byteCount &+ 3) & -4))
        records.append(bytes: body)
        if byteCount > body.byteCount { records.append(zeros: byteCount - body.byteCount) }
        records.pad(to: 4)
        recordCount += 1
        records[recordsStart] = recordCount.bigEndian
    }

    @inline(always)
    private mutating func end() {
        count += 1
        waiting.append(
            Waiting(
                sample: sample, layouts: layouts, shape: header.shape, header: header.finish(),
                records: PendingString(from: recordsStart, of: &records)))
        if waiting.count == SampleEncoder.waitingMax { insertWaiting() }
    }

    @inline(never)
    private mutating func insertWaiting() {
        for index in waiting.indices {
            headers.prepare(&waiting[index].header, in: header.bytes)
            allRecords.prepare(&waiting[index].records, in: records)
        }
        for index in waiting.indices {
            headers.prefetch(waiting[index].header)
            allRecords.prefetch(waiting[index].records)
        }
        for index in waiting.indices { insert(waiting[index]) }
        waiting.removeAll()
        header.removeAll()
        records.removeAll()
    }

    @inline(__always)
    private mutating func insert(_ next: Waiting) {
        let (offset, isNew) = headers.insert(next.header, in: header.bytes, value: HeaderState())
        var row = next.sample
        if isNew {
            let hasShape = splitter.append(next.header, in: &header.bytes, shape: next.shape)
            if !hasShape || row.flags.contains(.hasUnusualHeader) { headers[offset].value.flags = .hasUnusualHeader }
        }
        row.flags.formUnion(headers[offset].value.flags)
        // A sample without records repeats its header's number, which keeps that column predictable.
        if !next.records.isEmpty {
            let recordsOffset = allRecords.insert(next.records, in: records, value: ()).offset
            headers[offset].value.records = allRecords[recordsOffset].number
            row.flags.formUnion(.hasRecords)
        }
        row.elideSourceIndex()
        let kind = SampleKind(row, records: next.layouts)
        row.records = headers[offset].value.records
        append(row, header: headers[offset].number, kind: UInt32(kinds.number(kind)))
    }

    @inline(always)
    private mutating func append(_ sample: CompactSample, header: UInt32, kind: UInt32) {
        let row = columns.nextRow()
        @inline(always) func set(_ column: SampleColumn, _ value: UInt32) { row.set(column.rawValue, to: value) }
        set(.header, header)
        set(.kind, kind)
        set(.frameLength, sample.frameLength)
        set(.sourceIndex, sample.sourceIndex)
        set(.input, sample.input)
        set(.output, sample.output)
        set(.stripped, sample.stripped)
        set(.drops, sample.drops)
        set(.poolOrReason, sample.poolOrReason)
        set(.packetSequence, sample.packetSequence)
        set(.records, sample.records)
    }

    // MARK: DatagramVisitor

    @inline(__always)
    mutating func beginFlowSample(_ sample: FlowSample) -> Bool {
        begin(CompactSample(inferred.isEmpty ? sample : inferred.completed(sample)))
    }

    mutating func beginDiscardedPacket(_ sample: DiscardedPacket) -> Bool { begin(CompactSample(sample)) }

    mutating func flowRecord(_ layout: FlowLayoutID, at body: Range<Int>, in datagram: RawSpan) {
        let record = datagram.extracting(body)
        if layout == .sampledHeader {
            addHeader(record)
        } else if layout != .extended80211Payload, layout != .extended80211Aggregation {
            // Those two contain payload.
            layouts.insert(layout.index)
            addRecord(tag: (try? datagram.uint32(at: body.lowerBound - 8)) ?? 0, record, byteCount: body.count)
        }
    }

    mutating func endFlowSample(in datagram: RawSpan) { end() }
    mutating func endDiscardedPacket(in datagram: RawSpan) { end() }

    mutating func namedFlow(_ body: RawSpan) {
        _ = begin(CompactSample(flags: .named))
        records.append(bytes: body)
        end()
    }

    mutating func beginCounterSample(_ sample: CounterSample) -> Bool {
        begin(CompactSample(.description, of: sample.dataSource))
    }

    /// A mitigation trial needs these to find an agent's ports in the topology.
    mutating func counterRecord(_ layout: CounterLayoutID, _ body: RawSpan) {
        guard let tag = Self.describingRecords.first(where: { $0.layout == layout })?.tag else { return }
        // The counters of a LAG member follow two system IDs, the aggregate and the state.
        let stable = layout == .lagPortStatistics ? min(24, body.byteCount) : body.byteCount
        addRecord(tag: tag, body.extracting(0..<stable), byteCount: body.byteCount)
    }

    mutating func endCounterSample() { if recordCount > 0 { end() } }
    mutating func namedMetrics(_ body: RawSpan) {}
    mutating func unknownSample(_ tag: Tag) {}
    mutating func unknownRecord(_ kind: RecordKind, _ tag: Tag) {}
    mutating func fault(_ error: DecodeError) {}
}
