// Encodes datagrams as a compact frame, which has these parts:
//
//     the entries (`EntryTable`)
//     the formats of all records (`FlowLayoutSet`); all bits if some sample depends on its records for every key
//     for each sample the number of its header plus one, or 0 for the next new header
//     the samples with a new header, and then the others (`CompactSample`)
//     the dictionary of headers (`StableHeader`); the empty one stands for none
//     the dictionary of other records: their number (32 bits) and the records, as in a datagram; or the body of a
//     custom flow
//
// Counters, sequence numbers of samples, and samples and records that no key reads are left out.

internal import Bytes
internal import FlowLanguage
internal import SFlow

struct SampleEncoder: DatagramVisitor, ~Copyable {
    /// Not private: Swift 6.3 would crash in a debug build, when another file needs the layout of this type.
    struct Waiting: BitwiseCopyable {
        let sample: CompactSample
        var header: PendingString, records: PendingString
    }

    private typealias Flags = CompactSample.Flags

    private static let waitingMax = 32

    private var waiting = Slab<Waiting>()
    private var entries = EntryTable()
    private var layouts = FlowLayoutSet()
    private var headerNumbers = Buffer(), firsts = Buffer(), repeats = Buffer()
    /// With the fields of each header's latest sample.
    private var headers = DictionaryWriter<CompactSample.Predicted>()
    private var allRecords = DictionaryWriter<Void>()
    /// The strings of the waiting samples.
    private var header = StableHeader(), records = Buffer()
    // Of the current datagram and sample.
    private var inferred = InferredSamples()
    private var sampleCount = 0
    private var sample = CompactSample()
    private var ahead = SamplesAhead(count: 64)
    private var recordsStart = 0, recordCount: UInt32 = 0

    /// - Parameter payload: see ``RecordedDatagram``.
    mutating func add(_ entry: Entry, _ payload: RawSpan) {
        let bytes = payload.extracting(RecordedDatagram.datagram(in: payload))
        guard let header = try? DatagramHeader(bytes, udpSource: entry.agent) else { return }
        inferred.read(payload)
        sampleCount = 0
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
                entry: entry, itemCount: sampleCount, subAgent: header.subAgent, sequenceNumber: header.sequenceNumber,
                uptime: header.uptimeMilliseconds))
    }

    /// Writes the datagrams and removes them.
    mutating func move(to writer: ColumnWriter) {
        insertWaiting()
        entries.move(to: writer)
        writer.write(layouts.low)
        writer.write(layouts.high)
        writer.write(table: headerNumbers, width: 8)
        writer.write(table: firsts, width: MemoryLayout<CompactSample>.size)
        writer.write(table: repeats, width: MemoryLayout<CompactSample>.size)
        headers.move(to: writer, scratch: &repeats)
        allRecords.move(to: writer, scratch: &repeats)
        layouts = FlowLayoutSet()
        headerNumbers.removeAll()
        firsts.removeAll()
        repeats.removeAll()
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
            (layouts.low, layouts.high) = (layouts.low | common.layouts.low & ~1, layouts.high | common.layouts.high)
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
        sampleCount += 1
        if !sample.isCommon, !sample.flags.contains(.description) { layouts = .all }
        waiting.append(
            Waiting(sample: sample, header: header.finish(), records: PendingString(from: recordsStart, of: &records)))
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
        let (offset, isFirst) = headers.insert(next.header, in: header.bytes, value: CompactSample.Predicted())
        let number = headers[offset].number
        let prediction = headers[offset].value
        var row = next.sample
        row.predicted.records = prediction.records
        if !next.records.isEmpty {
            let (offset, isNew) = allRecords.insert(next.records, in: records, value: ())
            row.predicted.records = allRecords[offset].number
            row.flags.formUnion(isNew ? Flags.hasRecords.union(.hasNewRecords) : .hasRecords)
        }
        if row.sourceIndex == row.predicted.input || row.sourceIndex == row.predicted.output {
            row.flags.formUnion(row.sourceIndex == row.predicted.input ? .sourceIsInput : .sourceIsOutput)
            row.sourceIndex = 0
        }
        headers[offset].value = row.predicted
        row.predicted.xor(prediction)
        if row.flags.contains(.hasNewRecords) { row.predicted.records = 0 }
        headerNumbers.append(UInt64(isFirst ? 0 : number + 1))
        firsts.prefetch(firsts.count &+ 512)
        repeats.prefetch(repeats.count &+ 512)
        if isFirst { firsts.append(row) } else { repeats.append(row) }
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
        guard layout == .portName || layout == .hostDescription || layout == .lagPortStatistics else { return }
        // The counters of a LAG member follow two system IDs, the aggregate and the state.
        let stable = layout == .lagPortStatistics ? min(24, body.byteCount) : body.byteCount
        addRecord(tag: layout.layout.tag.rawValue, body.extracting(0..<stable), byteCount: body.byteCount)
    }

    mutating func endCounterSample() { if recordCount > 0 { end() } }
    mutating func namedMetrics(_ body: RawSpan) {}
    mutating func unknownSample(_ tag: Tag) {}
    mutating func unknownRecord(_ kind: RecordKind, _ tag: Tag) {}
    mutating func fault(_ error: DecodeError) {}
}
