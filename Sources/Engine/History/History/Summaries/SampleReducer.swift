// Adds the flow samples of compact frames to a summary. Drop notifications are left out.

internal import Bytes
internal import Packets
internal import SFlow

final class SampleReducer {
    private typealias Packet = (length: Double, ephemeralPort: UInt16)

    private(set) var table: SummaryTable
    private let recorded: ListeningTimes
    private let stack = LayerStack()
    private var restored = Buffer()
    private var reduced = Buffer()
    /// By shape, while a part is read; nil for the shapes whose samples must be restored.
    private var layouts: [SummaryHeader.Layout?] = []

    /// In a draw, a verbatim sample weighs as much as a packet of this size.
    private static let nominalBytes = 512.0
    /// The header of the sample that wraps one which an ACL has triggered.
    private static let aclBytes = 16
    /// The sFlow tags of the records sampled_ethernet, sampled_ipv4 and sampled_ipv6.
    private static let ethernetTag: UInt32 = 2, ipv4Tag: UInt32 = 3, ipv6Tag: UInt32 = 4
    private static let transports: [UInt32: LayerKind] = [6: .tcp, 17: .udp]

    init(_ table: SummaryTable, recorded: ListeningTimes) {
        self.table = table
        self.recorded = recorded
    }

    var consumer: HistorySnapshot.SampleConsumer {
        let needs = RowNeeds(records: FlowLayoutSet())
        let frame = SampleTable()
        return HistorySnapshot.SampleConsumer(needs: needs) {
            self.add($1, of: $0, level: $2.level)
        } columns: { stored, filter, part in
            self.layouts = stored.shapes.map(SummaryHeader.Layout.init)
            defer { self.layouts = [] }
            try stored.load(stored.entries(withHeaders: false).selected(by: filter), into: frame, needs) {
                self.add($0, of: frame, level: part.level)
            }
        }
    }

    private func add(_ datagrams: [CompactEntry], of frame: SampleTable, level: Int) {
        for datagram in datagrams {
            let entry = datagram.entry
            // Datagrams also arrive shortly before and after a worker has their shard. Another worker counts those.
            guard recorded[entry.agent].reversed().contains(where: { $0.contains(entry.arrival) }) else { continue }
            let weight = Int(entry.weight) * Layer.oneIn(level: level, exemptLevels: entry.exemptLevels)
            table.oneIn = max(table.oneIn, weight)
            for index in datagram.items { add(sample: index, of: frame, in: datagram, weight: Double(weight)) }
        }
    }

    private func add(sample index: Int, of frame: SampleTable, in datagram: CompactEntry, weight: Double) {
        let sample = frame[index]
        guard sample.isRead(dropped: false) else { return }
        let packet = reduceCommon(index, of: frame) ?? restoreAndReduce(index, of: frame)
        let scale = Double(sample.scale)
        let bytes = (packet?.length ?? Self.nominalBytes) * scale
        // See `Tally.addRate`. In the worst case, a query counts all samples of the datagram. The sampling rate of a
        // custom flow is in its body.
        let unsampledShare = sample.flags.contains(.named) ? 1 : 1 - 1 / scale
        let quantum = bytes * (unsampledShare + (weight - 1) * Double(datagram.itemCount))
        var row = SummaryRow(
            flags: sample.flags.contains(.isInferredEgress) ? .isInferredEgress : [], arrival: datagram.entry.arrival,
            ephemeralPort: packet?.ephemeralPort ?? 0, bytes: bytes * weight, frames: scale * weight, quantum: quantum,
            sourceQuantum: quantum)
        if weight > 1 { table.threshold = max(table.threshold, row.bytes) }
        if packet != nil { return reduced.withBytes { table.add(row, sample: $0, of: datagram.entry.agent, stack) } }
        row.flags.formUnion(.isVerbatim)
        row.frames = weight
        restored.withBytes { table.add(row, sample: $0, of: datagram.entry.agent, stack) }
    }

    /// Sets `reduced`, unless the sample has an uncommon header, or records that may add to it.
    private func reduceCommon(_ index: Int, of frame: SampleTable) -> Packet? {
        let sample = frame[index]
        guard !layouts.isEmpty, sample.isCommon, sample.frameLength > 0 else { return nil }
        guard !sample.flags.contains(.hasRecords), let header = frame.headerOfSample?[index] else { return nil }
        guard let layout = layouts[Int(frame.headers.shapes[Int(header)])] else { return nil }
        let range = frame.headers.strings[Int(header)].range
        let port = frame.headers.bytes.withBytes {
            SummaryHeader.reduce(sample, stable: $0.extracting(range), layout, to: &reduced)
        }
        return (Double(sample.frameLength), port)
    }

    private func restoreAndReduce(_ index: Int, of frame: SampleTable) -> Packet? {
        restored.removeAll()
        frame.restoreSample(index, sequenceNumber: 0, to: &restored)
        return restored.withBytes { reduce(frame[index], restored: $0) }
    }

    /// Whether a record describes a layer that the dissected header lacks, so that keys read it there.
    private func hasFurtherFields(in sample: RawSpan) throws(OutOfBounds) -> Bool {
        func lacks(_ kind: LayerKind, length: Int) -> Bool {
            !(0..<stack.count).contains { stack[$0].kind == kind && stack[$0].length >= length }
        }
        var body = SummaryHeader.recordOffset
        while body < sample.byteCount {
            let tag = try sample.uint32(at: body - 8)
            if tag == Self.ethernetTag, lacks(.ethernet, length: 12) { return true }
            if tag == Self.ipv4Tag, lacks(.ipv4, length: 20) { return true }
            if tag == Self.ipv6Tag, lacks(.ipv6, length: 40) { return true }
            if tag == Self.ipv4Tag || tag == Self.ipv6Tag {
                let transport = Self.transports[try sample.uint32(at: body + 4)]
                if let transport, lacks(transport, length: 4) { return true }
            }
            body += 8 + (Int(try sample.uint32(at: body - 4)) + 3) & ~3
        }
        return false
    }

    /// Sets `reduced`.
    /// - Returns: nil unless the packet header has all summarized fields.
    private func reduce(_ sample: CompactSample, restored bytes: RawSpan) -> Packet? {
        let start = sample.flags.contains(.isACLTriggered) ? Self.aclBytes : 0
        let record = bytes.extracting(droppingFirst: start + SummaryHeader.recordOffset)
        guard sample.flags.contains(.hasHeader), let header = try? SampledHeader.read(record) else { return nil }
        let packet = record.extracting(header.headerRange)
        stack.dissect(packet, headerProtocol: header.protocolNumber, frameLength: header.frameLength)
        guard (try? hasFurtherFields(in: bytes.extracting(droppingFirst: start))) == false else { return nil }
        var length = UInt64(header.frameLength)
        if sample.flags.contains(.hasWrongLength) {
            // Without an IP header, the length may be in another record.
            guard let outermostIP = stack.outermostIP(in: packet) else { return nil }
            let corrected = frameBytes(
                headerProtocol: header.protocolNumber, frameLength: header.frameLength, stripped: header.stripped,
                capturedLength: packet.byteCount, outermostIP: outermostIP)
            length = corrected.bytes
        }
        guard length > 0 else { return nil }
        SummaryHeader.reduce(sample, packet: packet, headerProtocol: header.protocolNumber, stack, to: &reduced)
        return (Double(length), SummaryHeader.ephemeralPort(of: packet, stack))
    }
}
