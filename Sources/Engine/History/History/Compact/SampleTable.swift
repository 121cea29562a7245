// Compact samples as rows. They are restored as sFlow, so that the same decoder and the same keys read compact and
// original datagrams.

internal import AgentRecords
internal import Bytes
internal import FlowLanguage
package import SFlow
internal import Vectors

/// What a reader needs of samples besides their rows. It may get more.
package struct RowNeeds {
    package var headers = true
    /// Records are left out unless a sample has one of these, or depends on its records; nil to read them in any case.
    package var records: FlowLayoutSet?

    package init(headers: Bool = true, records: FlowLayoutSet? = nil) {
        self.headers = headers
        self.records = records
    }
}

package final class SampleTable {
    var headers = HeaderBlock()
    /// nil if the headers were not read.
    var headerOfSample: Vector?
    private var rows: [CompactSample] = []
    private var records = ByteDictionary()

    /// Restoring adds less than this to the largest datagram.
    private static let datagramBytesMax = 256 << 10

    @inline(__always)
    package subscript(index: Int) -> CompactSample { rows[index] }

    /// - Parameter records: nil if they were not read; the samples then have none.
    func setRows(_ samples: [CompactSample], records: ByteDictionary?) throws {
        rows = samples
        guard let records else {
            for index in rows.indices { rows[index].flags.subtract(.hasRecords) }
            return
        }
        let count = records.count
        guard rows.allSatisfy({ !$0.flags.contains(.hasRecords) || $0.records < count }) else { throw DamagedFrame() }
        self.records = records
    }

    @inline(__always)
    private func header(of index: Int) -> Range<Int> {
        guard let number = headerOfSample?[index] else { return 0..<0 }
        return headers.strings[code: number].range
    }

    /// Whether the sample's header or records may have one of the addresses.
    func sample(_ index: Int, mayHave addresses: RequiredAddresses) -> Bool {
        let sample = self[index]
        let header = header(of: index)
        if sample.flags.contains(.named) { return true }
        if headers.bytes.withBytes({ addresses.mayOccur(in: $0.extracting(header)) }) { return true }
        guard sample.flags.contains(.hasRecords) else { return false }
        let others = records[Int(sample.records)]
        return records.bytes.withBytes { addresses.mayOccur(in: $0.extracting(others)) }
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
            guard output.count <= SampleTable.datagramBytesMax else { throw DamagedFrame() }
        }
    }

    /// Appends a sample with its tag and length.
    func restoreSample(_ index: Int, sequenceNumber: UInt32, to output: inout Buffer) {
        let sample = self[index]
        let flags = sample.flags
        let outer = output.count
        let other = flags.contains(.hasRecords) ? records[Int(sample.records)] : 0..<0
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
            let header = header(of: index)
            let hasHeader = header.count >= StableHeader.prefixBytes
            SampleTable.restoreFields(of: sample, sequenceNumber: sequenceNumber, to: &output)
            output.append(
                word: (other.isEmpty ? 0 : UInt32(bigEndian: records.bytes[other.lowerBound])) &+ (hasHeader ? 1 : 0))
            if hasHeader { StableHeader.restore(header, of: headers.bytes, for: sample, to: &output) }
            if !other.isEmpty { output.append(other.dropFirst(4), of: records.bytes) }
        }
        output[start + 4] = UInt32(truncatingIfNeeded: output.count - start - 8).bigEndian
        output[outer + 4] = UInt32(truncatingIfNeeded: output.count - outer - 8).bigEndian
        output.pad(to: 4)
    }

    /// Replaces `output` by the body of a sample's `sampled_header` record, and calls `body` with that.
    func withHeaderRecord<Result>(_ index: Int, in output: inout Buffer, _ body: (RawSpan) -> Result) -> Result {
        let header = header(of: index)
        output.removeAll()
        if header.count >= StableHeader.prefixBytes {
            StableHeader.restore(header, of: headers.bytes, for: self[index], to: &output)
        }
        return output.withBytes { body($0.extracting(droppingFirst: 8)) }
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
                for word in [sample.drops, sample.input, sample.output, sample.poolOrReason] {
                    output.put(word)
                }
                return
            }
            output.put(sample.samplingRate)
            output.put(sample.poolOrReason)
            output.put(sample.drops)
            output.put(UInt64(sample.inputFormat) << 32 | UInt64(sample.input))
            output.put(UInt64(sample.outputFormat) << 32 | UInt64(sample.output))
        }
    }
}
