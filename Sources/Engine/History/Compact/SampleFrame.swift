// The samples of a frame that `SampleEncoder` wrote. They are restored as sFlow, so that the same decoder and the same
// keys read compact and original datagrams.

internal import Bytes
internal import FlowLanguage
internal import SFlow
internal import ShardEngine

final class SampleFrame {
    /// Replaces a sample's header number once the frame is decoded.
    private struct Position: BitwiseCopyable {
        var header: UInt32, row: UInt32
    }

    private var positions = Buffer(), rows = Buffer()
    private var headers = ByteDictionary(), records = ByteDictionary()
    /// By header: the row of its latest sample.
    private var latest = Buffer()
    /// Whether the records have been read. If not, the samples have none.
    private(set) var hasRecords = false

    /// Restoring adds less than this to the largest datagram.
    private static let datagramBytesMax = 256 << 10

    var headerCount: Int { headers.count }

    @inline(__always)
    subscript(index: Int) -> CompactSample { rows[row: Int(positions[row: index, as: Position.self].row)] }

    @inline(__always)
    func headerNumber(of index: Int) -> Int { Int(positions[row: index, as: Position.self].header) }

    /// Whether the sample's header or records may have one of the addresses.
    func sample(_ index: Int, mayHave addresses: RequiredAddresses) -> Bool {
        let sample = self[index]
        let header = headers[headerNumber(of: index)]
        if sample.flags.contains(.named) { return true }
        if headers.bytes.withBytes({ addresses.mayOccur(in: $0.extracting(header)) }) { return true }
        guard sample.flags.contains(.hasRecords) else { return false }
        let others = records[Int(sample.predicted.records)]
        return records.bytes.withBytes { addresses.mayOccur(in: $0.extracting(others)) }
    }

    func read(from reader: ColumnReader, sampleCount: Int, withRecords: Bool) throws {
        hasRecords = withRecords
        positions.removeAll()
        rows.removeAll()
        guard try reader.read(table: &positions, width: 8) == sampleCount else { throw DamagedFrame() }
        let skipped = hasRecords ? 0..<0 : CompactSample.recordsBytes
        let firstCount = try reader.read(table: &rows, width: MemoryLayout<CompactSample>.size) {
            !skipped.contains($0)
        }
        let repeatCount = try reader.read(table: &rows, width: MemoryLayout<CompactSample>.size) {
            !skipped.contains($0)
        }
        try headers.read(from: reader)
        if hasRecords { try records.read(from: reader) }
        guard firstCount == headers.count, firstCount + repeatCount == sampleCount else { throw DamagedFrame() }
        try resolve(sampleCount)
    }

    /// Undoes the predictions.
    private func resolve(_ sampleCount: Int) throws {
        let headerCount = headers.count
        let hasRecords = hasRecords
        var nextFirst = 0
        var nextRepeat = headerCount
        var nextRecords: UInt32 = 0
        latest.removeAll()
        for index in 0..<sampleCount {
            let stored: UInt64 = positions[row: index]
            let header: Int
            let row: Int
            let ahead: UInt64 = positions[row: min(index &+ 12, sampleCount &- 1)] &- 1
            if ahead < nextFirst {
                rows.prefetch(Int(latest[row: Int(ahead), as: UInt32.self]) &* MemoryLayout<CompactSample>.size &+ 32)
            }
            var sample: CompactSample
            if stored == 0 {
                guard nextFirst < headerCount else { throw DamagedFrame() }
                (header, row, sample) = (nextFirst, nextFirst, rows[row: nextFirst])
                latest.append(UInt32(truncatingIfNeeded: row))
                nextFirst &+= 1
            } else {
                guard stored <= nextFirst, nextRepeat < sampleCount else { throw DamagedFrame() }
                (header, row, sample) = (Int(stored) &- 1, nextRepeat, rows[row: nextRepeat])
                sample.predicted.xor(
                    rows[row: Int(latest[row: header, as: UInt32.self]), as: CompactSample.self].predicted)
                latest[row: header] = UInt32(truncatingIfNeeded: row)
                nextRepeat &+= 1
            }
            if sample.flags.contains(.sourceIsInput) { sample.sourceIndex = sample.predicted.input }
            if sample.flags.contains(.sourceIsOutput) { sample.sourceIndex = sample.predicted.output }
            if hasRecords {
                if sample.flags.contains(.hasNewRecords) {
                    (sample.predicted.records, nextRecords) = (nextRecords, nextRecords + 1)
                }
                guard !sample.flags.contains(.hasRecords) || sample.predicted.records < records.count else {
                    throw DamagedFrame()
                }
            } else {
                sample.flags.subtract(.hasRecords)
            }
            rows[row: row] = sample
            positions[row: index] = Position(
                header: UInt32(truncatingIfNeeded: header), row: UInt32(truncatingIfNeeded: row))
        }
    }

    // MARK: Restoring

    /// Replaces `output` by the payload of a datagram's entry; see ``RecordedDatagram``.
    func restore(_ datagram: CompactEntry, to output: inout Buffer) throws {
        // Sequence numbers that increase, and identify a sample within its datagram.
        func number(_ index: Int) -> UInt32 { datagram.sequenceNumber &* 64 &+ UInt32(index - datagram.firstItem) }
        let agent = datagram.entry.agent
        let inferred = datagram.items.filter { self[$0].flags.contains(.isInferredEgress) }.map {
            InferredSample(
                dataSource: self[$0].dataSource, sequenceNumber: number($0), samplingRate: self[$0].samplingRate,
                isEgress: true)
        }
        output.removeAll()
        output.append(byteCount: RecordedDatagram.prefixBytes(inferredCount: inferred.count)) {
            RecordedDatagram.writePrefix(udpSource: agent, inferred, to: &$0)
        }
        output.append(word: 5)
        output.append(word: agent.isIPv6 ? 2 : 1)
        if agent.isIPv6 {
            output.append(agent.high.bigEndian)
            output.append(agent.low.bigEndian)
        } else {
            output.append(word: UInt32(truncatingIfNeeded: agent.low))
        }
        for word in [datagram.subAgent, datagram.sequenceNumber, datagram.uptime, UInt32(datagram.itemCount)] {
            output.append(word: word)
        }
        for index in datagram.items {
            restoreSample(index, sequenceNumber: number(index), to: &output)
            guard output.count <= SampleFrame.datagramBytesMax else { throw DamagedFrame() }
        }
    }

    /// Appends a sample with its tag and length.
    func restoreSample(_ index: Int, sequenceNumber: UInt32, to output: inout Buffer) {
        let sample = self[index]
        let flags = sample.flags
        let outer = output.count
        let other = flags.contains(.hasRecords) ? records[Int(sample.predicted.records)] : 0..<0
        if flags.contains(.isACLTriggered) {
            output.append(word: Tag.aclTriggeredSample)
            output.append(zeros: 12)
        }
        let start = output.count
        if flags.contains(.named) {
            output.append(word: Tag.namedFlow)
            output.append(word: 0)
            output.append(other, of: records.bytes)
        } else {
            let header = headers[headerNumber(of: index)]
            let hasHeader = header.count >= StableHeader.prefixBytes
            SampleFrame.restoreFields(of: sample, sequenceNumber: sequenceNumber, to: &output)
            output.append(
                word: (other.isEmpty ? 0 : UInt32(bigEndian: records.bytes[other.lowerBound])) &+ (hasHeader ? 1 : 0))
            if hasHeader { StableHeader.restore(header, of: headers.bytes, for: sample, to: &output) }
            if !other.isEmpty { output.append(other.dropFirst(4), of: records.bytes) }
        }
        output[start + 4] = UInt32(truncatingIfNeeded: output.count - start - 8).bigEndian
        output[outer + 4] = UInt32(truncatingIfNeeded: output.count - outer - 8).bigEndian
        output.pad(to: 4)
    }

    /// Appends a flow sample that has no other record than its header.
    static func restore(
        _ sample: CompactSample, header: Range<Int>, of headers: borrowing Buffer, to output: inout Buffer
    ) {
        let start = output.count
        let hasHeader = header.count >= StableHeader.prefixBytes
        restoreFields(of: sample, sequenceNumber: 0, to: &output)
        output.append(word: hasHeader ? 1 : 0)
        if hasHeader { StableHeader.restore(header, of: headers, for: sample, to: &output) }
        output[start + 4] = UInt32(truncatingIfNeeded: output.count - start - 8).bigEndian
    }

    /// The tag, room for the length, and the fields before the number of records.
    @inline(__always)
    private static func restoreFields(of sample: CompactSample, sequenceNumber: UInt32, to output: inout Buffer) {
        let isDescription = sample.flags.contains(.description)
        let isNotification = sample.flags.contains(.notification)
        output.append(byteCount: isDescription ? 20 : isNotification ? 36 : 48) { output in
            output.put(
                isDescription
                    ? Tag.expandedCounterSample : isNotification ? Tag.discardedPacket : Tag.expandedFlowSample)
            output.put(UInt64(sequenceNumber))
            output.put(sample.sourceClass)
            output.put(sample.sourceIndex)
            if isDescription { return }
            if isNotification {
                for word in [sample.drops, sample.predicted.input, sample.predicted.output, sample.poolOrReason] {
                    output.put(word)
                }
                return
            }
            output.put(sample.samplingRate)
            output.put(sample.poolOrReason)
            output.put(sample.drops)
            output.put(UInt64(sample.inputFormat) << 32 | UInt64(sample.predicted.input))
            output.put(UInt64(sample.outputFormat) << 32 | UInt64(sample.predicted.output))
        }
    }
}
