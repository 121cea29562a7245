// A summary as one frame of `ColumnWriter`:
//
//     the start and the end of its period, the bits of its threshold, its downsampling, the number of tables
//     for each table the length of its samples, and its rows: a `StoredRow`, the sample, and padding
//
// Rows are sorted by agent and sample, so most of their columns are constant or have long runs.

package import Bytes

/// The order and the sizes of the fields are part of the format on disk.
private struct StoredRow: BitwiseCopyable {
    var agentHigh: UInt64
    var agentLow: UInt64
    var bytes: Float
    var bytesPerFrame: Float
    /// The quantum divided by the bytes, which is 1 for most drawn rows.
    var relativeVariance: Float
    var sourceQuantum: Float
    /// The row's time, counted from the start of the period.
    var seconds: UInt32
    var ephemeralPort: UInt16
    var flags: UInt8
    var isIPv6: UInt8
    /// In slices of the period; equal if the row has no such times.
    var activeFrom: UInt32 = 0
    var activeTo: UInt32 = 0

    static let byteCount = MemoryLayout<StoredRow>.size
    static let sliceCount: Int64 = 240
    /// The largest stored number. Only forged samples reach it.
    static let numberMax: Float = 0x1p100

    static func sliceLength(of period: Range<Int64>) -> Int64 { Int64(period.count - 1) / sliceCount + 1 }

    static func width(sampleBytes: Int) -> Int { (byteCount + sampleBytes + 7) & -8 }

    var isValid: Bool {
        let hasAmounts = bytes > 0 && bytesPerFrame >= 1
        let hasVariances = relativeVariance >= 0 && sourceQuantum >= 0
        return hasAmounts && hasVariances && (bytes + bytesPerFrame + relativeVariance + sourceQuantum).isFinite
    }

    var agent: IPAddress {
        isIPv6 == 1 ? IPAddress(v6High: agentHigh, low: agentLow) : IPAddress(v4: UInt32(truncatingIfNeeded: agentLow))
    }

    /// Rounds a number to so many bits after the leading one. The others would be noise, which does not compress.
    static func rounded(_ number: Double, bits: Int) -> Float {
        let unit: UInt32 = 1 << (Float.significandBitCount - bits)
        let bounded = min(Float(max(0, number)), numberMax)
        return Float(bitPattern: (bounded.bitPattern + unit / 2) & ~(unit - 1))
    }
}

extension SummaryTable {
    /// - Parameter period: in stored time.
    func encoded(period: Range<Int64>) -> EncodedChunk {
        let writer = ColumnWriter()
        let tables = Dictionary(grouping: rows.indices) { index.key($0).count }
        writer.write(UInt64(period.lowerBound))
        writer.write(UInt64(period.upperBound))
        writer.write(threshold.bitPattern)
        writer.write(UInt64(oneIn))
        writer.write(UInt64(tables.count))
        var table = Buffer()
        for (sampleBytes, numbers) in tables.ordered(by: { $0.key < $1.key }) {
            table.removeAll()
            for number in numbers.ordered(by: precedes) {
                table.append(stored(number, in: period))
                index.withBytes(number) { table.append(bytes: $0) }
                table.pad(to: 8)
            }
            writer.write(UInt64(sampleBytes))
            writer.write(table: table, width: StoredRow.width(sampleBytes: sampleBytes))
        }
        let frame = writer.finish()
        let bytes = max(1, rows.count) * SummaryFrame.rowCost
        let summary = FrameSummary(hashes: 0...UInt64.max, agentCount: 1, bytes: bytes, encodedBytes: frame.count)
        let extent = Extent(interval: period, bytes: bytes, exemptLevels: 0)
        return EncodedChunk(encoding: .summary, extent: extent, frames: [(summary, frame)])
    }

    private func precedes(_ a: Int, _ b: Int) -> Bool {
        let first = index.origin(a).agent
        let second = index.origin(b).agent
        return first != second ? first < second : index.key(a).lexicographicallyPrecedes(index.key(b))
    }

    private func stored(_ number: Int, in period: Range<Int64>) -> StoredRow {
        let start = period.lowerBound
        let row = rows[number]
        let agent = index.origin(number).agent
        let isComplete = threshold == 0
        var stored = StoredRow(
            agentHigh: agent.high, agentLow: agent.low,
            bytes: StoredRow.rounded(row.bytes, bits: isComplete ? Float.significandBitCount : 15),
            bytesPerFrame: StoredRow.rounded(row.bytes / row.frames, bits: isComplete ? Float.significandBitCount : 10),
            relativeVariance: StoredRow.rounded(row.quantum / row.bytes, bits: 2),
            sourceQuantum: StoredRow.rounded(row.sourceQuantum, bits: 2),
            seconds: UInt32(clamping: (row.arrival - start) / second), ephemeralPort: row.ephemeralPort,
            flags: row.flags.rawValue,
            isIPv6: agent.isIPv6 ? 1 : 0)
        // A drawn row represents others too, so its own times would only take room.
        guard row.bytes > threshold, let active = row.active, active.to - active.from > 1 else { return stored }
        let slice = StoredRow.sliceLength(of: period)
        stored.activeFrom = UInt32(clamping: (active.from - start) / slice)
        stored.activeTo = UInt32(clamping: (active.to - start + slice - 1) / slice)
        return stored
    }
}

/// Reads one frame after the other. Times are stored times.
package final class SummaryFrame {
    package private(set) var period: Range<Int64> = 0..<0
    /// See ``SummaryTable``.
    package private(set) var threshold = 0.0
    private(set) var oneIn = 1
    /// The resolution of ``SummaryRow/active``.
    var sliceLength: Int64 { StoredRow.sliceLength(of: period) }

    private let reader = ColumnReader()
    private var table = Buffer()

    /// A row counts as the entry bytes of a typical sample, which takes about as long to scan.
    static let rowCost = 200
    /// More than a datagram.
    private static let sampleBytesMax = 1 << 17

    func begin(_ bytes: RawSpan) throws {
        try reader.begin(bytes)
        let from = try reader.number()
        let to = try reader.number()
        threshold = Double(bitPattern: try reader.number())
        oneIn = Int(UInt32(clamping: try reader.number()))
        guard from < to, to <= historyTimeMax, threshold >= 0, Float(threshold).isFinite else { throw DamagedFrame() }
        period = Int64(from)..<Int64(to)
    }

    /// Lets `body` read the rows, which can then be read again.
    package func peek(_ body: () throws -> Void) rethrows { try reader.peek(body) }

    /// Can be called once for each frame.
    @inline(always)
    package func forEachRow(_ body: (SummaryRow, _ sample: RawSpan, _ agent: IPAddress) -> Void) throws {
        let period = period
        let sliceLength = sliceLength
        func time(ofSlice slice: UInt32) -> Int64 {
            period.lowerBound + min(Int64(slice), StoredRow.sliceCount) * sliceLength
        }
        for _ in 0..<(try reader.number()) {
            let sampleBytes = Int(clamping: try reader.number())
            guard (8...Self.sampleBytesMax).contains(sampleBytes) else { throw DamagedFrame() }
            let width = StoredRow.width(sampleBytes: sampleBytes)
            table.removeAll()
            for number in 0..<(try reader.read(table: &table, width: width)) {
                let stored: StoredRow = table[number * width]
                guard stored.isValid else { throw DamagedFrame() }
                let bytes = Double(stored.bytes)
                let elapsed = min(Int64(stored.seconds) * second + second / 2, Int64(period.count) - 1)
                var row = SummaryRow(
                    flags: SummaryRow.Flags(rawValue: stored.flags),
                    arrival: period.lowerBound + elapsed, ephemeralPort: stored.ephemeralPort, bytes: bytes,
                    frames: bytes / Double(stored.bytesPerFrame),
                    quantum: bytes * Double(stored.relativeVariance), sourceQuantum: Double(stored.sourceQuantum))
                if stored.activeFrom < stored.activeTo {
                    row.active = (time(ofSlice: stored.activeFrom), time(ofSlice: stored.activeTo))
                }
                let start = number * width + StoredRow.byteCount
                table.withBytes { body(row, $0.extracting(start..<start + sampleBytes), stored.agent) }
            }
        }
    }
}

extension HistorySnapshot {
    /// The times for which a tier has summaries.
    func summarized(_ tier: SummaryTier) -> Intervals {
        timeline.clockTimes(metadata.summaries.summarized[tier]).subtracting(missing(of: tier.layer))
    }

    /// Calls `body` with each summary that overlaps these times, and with the stored times for which it is to be read.
    /// - Returns: the times that could not be read.
    package func readSummaries(
        _ tier: SummaryTier, at times: Intervals, isCancelled: () -> Bool,
        _ body: (SummaryFrame, _ stored: Range<Int64>, _ offset: Int64) throws -> Void
    ) -> Intervals {
        let frame = SummaryFrame()
        let available = times.intersection(summarized(tier))
        var unreadable = times.subtracting(available)
        for piece in pieces(of: available.ranges.map { Part(layer: tier.layer, interval: $0) }) {
            func visit(_ encoded: StoredFrame, _ encoding: FrameEncoding, _ stored: Range<Int64>) {
                do {
                    guard encoding == .summary else { throw DamagedFrame() }
                    let bytes = try encoded.bytes
                    // Any bytes are valid values.
                    try frame.begin(unsafe bytes.span.bytes)
                    try body(frame, stored, piece.offset)
                } catch {
                    unreadable.insert(stored.shifted(by: -piece.offset))
                }
            }
            let damaged = disk?.read(tier.layer, in: piece.older, agentHashes: nil, isCancelled: isCancelled, visit)
            for range in damaged?.clamped(to: piece.older).ranges ?? [] {
                unreadable.insert(range.shifted(by: -piece.offset))
            }
            for chunk in chunks(of: piece) where !isCancelled() {
                for encoded in chunk.storedFrames(agentHashes: nil) {
                    visit(encoded, chunk.encoding, chunk.extent.interval.clamped(to: piece.newer))
                }
            }
        }
        return unreadable
    }
}
