// Reads the selected entries of frames in any encoding.

internal import Bytes
internal import SFlow

struct EntryFilter {
    /// In stored time.
    var interval: Range<Int64>
    /// Is subtracted from the arrivals of the selected entries; see ``Timeline``.
    var offset: Int64 = 0
    /// nil for all.
    var agents: Set<IPAddress>?
    /// Selects a partition of all agents, by their `stableHash`.
    var hashRange: ClosedRange<UInt64>?

    @inline(__always)
    func includes(_ agent: IPAddress) -> Bool {
        agents?.contains(agent) ?? true && hashRange?.contains(agent.stableHash) ?? true
    }

    /// Calls `body` with the selected ones of consecutive entries, and their payloads.
    func forEach(in bytes: RawSpan, _ body: (Entry, RawSpan) -> Void) {
        Entry.forEach(in: bytes) { entry, start in
            guard interval.contains(entry.arrival), includes(entry.agent) else { return }
            if agents == nil {
                bytes.extracting(droppingFirst: start + entry.byteCount).extracting(first: entry.byteCount + 256)
                    .prefetch()
            }
            var entry = entry
            entry.arrival -= offset
            body(entry, bytes.extracting(start + Entry.headerBytes..<start + entry.byteCount))
        }
    }
}

/// Used by one thread.
final class FrameDecoder {
    private lazy var reader = ColumnReader()
    private var table = EntryTable(), ports = PortTable(), hours = PortHourTable(), payload = Buffer()
    let samples = SampleFrame()

    /// Calls `body` with each selected entry and its payload.
    func read(_ frame: RawSpan, _ encoding: FrameEncoding, _ filter: EntryFilter, _ body: (Entry, RawSpan) -> Void)
        throws
    {
        switch encoding {
        case .uncompressed: filter.forEach(in: frame, body)
        case .summary: throw DamagedFrame()
        case .entries:
            try reader.begin(frame)
            reader.head.withBytes { filter.forEach(in: $0, body) }
        case .samples:
            for datagram in try readSamples(frame, filter, records: nil) {
                try samples.restore(datagram, to: &payload)
                payload.withBytes { body(datagram.entry, $0) }
            }
        case .usage:
            try reader.begin(frame)
            try hours.read(table.read(from: reader, selecting: filter).entries, from: reader, body)
        case .polls, .rollups:
            try reader.begin(frame)
            let entries = try table.read(from: reader, selecting: filter).entries
            if !entries.isEmpty { try ports.read(entries, from: reader, isRollup: encoding == .rollups, body) }
        }
    }

    /// Returns the selected datagrams. If there are any, ``samples`` has their samples.
    /// - Parameters:
    ///   - records: they are skipped unless the frame has one of these; nil to read them in any case.
    ///   - project: may take a frame whose records are skipped, and return true; the result is then empty.
    func readSamples(
        _ frame: RawSpan, _ filter: EntryFilter, records: FlowLayoutSet?,
        project: ([CompactEntry], _ sampleCount: Int, ColumnReader) throws -> Bool = { _, _, _ in false }
    ) throws -> [CompactEntry] {
        try reader.begin(frame)
        let (entries, sampleCount) = try table.read(from: reader, selecting: filter)
        guard !entries.isEmpty else { return [] }
        var layouts = FlowLayoutSet()
        (layouts.low, layouts.high) = (try reader.number(), try reader.number())
        let withRecords = records?.isDisjoint(with: layouts) != true || layouts.low == .max
        if !withRecords, try reader.peek({ try project(entries, sampleCount, reader) }) { return [] }
        try samples.read(from: reader, sampleCount: sampleCount, withRecords: withRecords)
        return entries
    }
}
