// A compact frame for a query that reads only the packets' headers and sizes. Unlike `SampleFrame`, it decompresses
// only the columns that the query needs, and restores no rows.

internal import Bytes
internal import FlowLanguage
internal import Packets

final class ProjectedFrame {
    /// The fields of a `CompactSample` that every query needs.
    struct Sample: BitwiseCopyable {
        var flags: UInt32, samplingRate: UInt32, frameLength: UInt32, header: UInt32

        var isFlowSample: Bool { flags & 7 == 0 }

        var compact: CompactSample {
            @inline(always) get {
                CompactSample(
                    flags: .init(rawValue: UInt16(truncatingIfNeeded: flags)), samplingRate: samplingRate,
                    predicted: .init(frameLength: frameLength))
            }
        }
    }

    /// Headers of one format, whose columns are in the reader.
    struct HeaderTable {
        /// With a shape, only the bytes that the query reads are valid, and those that determine the layers.
        let shape: FastPathShape?
        let format: StringFormat
        /// By row.
        let headers: BufferView<UInt32>
    }

    private var layout = DictionaryLayout(), resolved = Buffer()
    /// The stored columns, and the latest frame length of each header.
    private var numbers = Buffer(), flags = Buffer(), rates = Buffer(), lengths = Buffer(), latestLengths = Buffer()
    /// By shape: offsets in a stable header.
    private let wanted: [Set<Int>]

    init(_ projection: HeaderProjection) {
        let prefix = StableHeader.prefixBytes
        wanted = FastPathShape.all.map {
            Set((projection.offsets(of: $0) + $0.structure).map { $0 + prefix }).union(0..<prefix)
        }
    }

    var samples: BufferView<Sample> { resolved.view() }
    var headerCount: Int { layout.count }

    func readSamples(from reader: ColumnReader, count: Int) throws {
        numbers.removeAll()
        flags.removeAll()
        rates.removeAll()
        lengths.removeAll()
        guard try reader.readColumns(width: 8) == count else { throw DamagedFrame() }
        reader.columns.appendNumbers(from: [0, 1, 2, 3], to: &numbers)
        let firstCount = try readSampleTable(from: reader)
        let repeatCount = try readSampleTable(from: reader)
        try layout.read(from: reader)
        guard firstCount + repeatCount == count, firstCount == headerCount else { throw DamagedFrame() }
        try resolve(count)
    }

    /// Follows ``readSamples(from:count:)``.
    func readHeaders(from reader: ColumnReader, _ body: (HeaderTable) -> Void) throws {
        for (format, rows) in layout.tables where format.length > 0 {
            let shape = StableHeader.shape(ofKind: format.kind)
            let length = Int(format.length)
            let wanted = shape.map { self.wanted[Int($0.number)] }
            guard shape?.allows(length: length - StableHeader.prefixBytes) != false,
                try reader.readColumns(width: format.width, isWanted: { wanted?.contains($0) ?? true }) == rows.count
            else { throw DamagedFrame() }
            body(
                HeaderTable(
                    shape: shape, format: format,
                    headers: layout.numbers.view(from: 4 * rows.lowerBound, count: rows.count)))
        }
    }

    private func readSampleTable(from reader: ColumnReader) throws -> Int {
        let kind = CompactSample.kindBytes
        let rate = CompactSample.samplingRateBytes
        let length = CompactSample.frameLengthBytes
        let count = try reader.readColumns(width: MemoryLayout<CompactSample>.size) {
            kind ~= $0 || rate ~= $0 || length ~= $0
        }
        reader.columns.appendNumbers(from: Array(kind), to: &flags)
        reader.columns.appendNumbers(from: Array(rate), to: &rates)
        reader.columns.appendNumbers(from: Array(length), to: &lengths)
        return count
    }

    /// Puts the samples in order, and undoes the predictions. New and known headers alternate at random, so it has no
    /// branch for them.
    private func resolve(_ count: Int) throws {
        let headerCount = headerCount
        let latest = latestLengths.reset(to: headerCount, of: UInt32.self)
        let samples = resolved.reset(to: count, of: Sample.self)
        let numbers: BufferView<UInt32> = numbers.view(from: 0, count: count)
        let flags: BufferView<UInt32> = flags.view(from: 0, count: count)
        let rates: BufferView<UInt32> = rates.view(from: 0, count: count)
        let lengths: BufferView<UInt32> = lengths.view(from: 0, count: count)
        var firsts = 0
        for index in 0..<count {
            let stored = Int(numbers[index])
            let isFirst = (stored &- 1) >> 63
            let header = stored &- 1 &+ (firsts &+ 1) & isFirst
            let repeated = headerCount &+ index &- firsts
            let row = repeated &+ (firsts &- repeated) & isFirst
            guard stored <= firsts, header < headerCount, row < count else { throw DamagedFrame() }
            let length = lengths[row] ^ latest[header]
            latest[header] = length
            samples[index] = Sample(
                flags: flags[row], samplingRate: rates[row], frameLength: length,
                header: UInt32(truncatingIfNeeded: header))
            firsts &-= isFirst
        }
    }
}

extension FastPathShape {
    /// Those that frames store, which have no payload layer.
    static var all: [FastPathShape] { (0..<8).map(FastPathShape.init) }

    fileprivate func allows(length: Int) -> Bool {
        isUDP ? length == transportOffset + 8 : length >= transportOffset + 20
    }

    /// The offsets of the types, versions, lengths and fragment offset.
    fileprivate var structure: [Int] {
        let network = (isIPv6 ? [-2, -1, 0, 4, 5, 6] : [-2, -1, 0, 2, 3, 6, 7, 9]).map { networkOffset + $0 }
        return [12, 13] + network + (isUDP ? [4, 5] : [12]).map { transportOffset + $0 }
    }
}
