// A part is a frame of samples, stored so that a scan reads only the columns that it needs and restores no sample.
// Samples point to their packet headers. A header is split into its `PacketField`s and a template with all other bytes.
//
// The sections of `PartSection` follow each other, each preceded by its size as an unsigned LEB128 number. Eight zeros
// end the part. Counters, sequence numbers of samples, and samples and records that no key reads are left out.

internal import Bytes
internal import FlowLanguage
internal import SFlow
internal import Vectors

/// The columns with a row for each sample.
enum SampleColumn: Int, CaseIterable {
    /// The row in the header columns. If there are as many headers as samples, each has its own, and this is empty.
    case header
    /// The number of a ``SampleKind``.
    case kind
    /// Fields of ``CompactSample``.
    case frameLength, sourceIndex, input, output, stripped, drops, poolOrReason, packetSequence, records
}

/// Sections are ``StoredColumn``s, unless they are described as frames of a `ColumnWriter`.
enum PartSection {
    /// The numbers of samples and of headers.
    case counts
    /// The words of each ``SampleKind``, and of each ``HeaderShape``.
    case kinds, shapes
    /// A frame with an ``EntryTable``.
    case entries
    /// A frame with a ``ByteDictionary`` of `StableHeader`s whose fields are zero. The empty one stands for no header.
    case templates
    /// A frame with a ``ByteDictionary``: a number of records (32 bits) and the records, or the body of a custom flow.
    case records
    /// By header: the numbers of its shape and of its template.
    case shape, template
    case sample(SampleColumn)
    /// By header: a number, or the last 16 bits of an address.
    case field(FieldColumn)
    /// By header: the number of an address's prefix.
    case prefix(FieldColumn)
    /// The words of each ``AddressPrefixes`` column in turn.
    case prefixes(FieldColumn)

    private static let firstSampleColumn = 8
    private static let firstField = firstSampleColumn + SampleColumn.allCases.count
    static let count = firstField + 3 * FieldColumn.all.count
    /// The columns with a row for each sample, other than its header, and those with a row for each header.
    static let ofSamples = SampleColumn.allCases.filter { $0 != .header }.map(sample)
    static let ofHeaders = [shape, template] + FieldColumn.all.flatMap { [field($0), prefix($0)] }

    var index: Int {
        switch self {
        case .counts: 0
        case .kinds: 1
        case .shapes: 2
        case .entries: 3
        case .templates: 4
        case .records: 5
        case .shape: 6
        case .template: 7
        case .sample(let column): Self.firstSampleColumn + column.rawValue
        case .field(let column): Self.firstField + 3 * column.index
        case .prefix(let column): Self.firstField + 3 * column.index + 1
        case .prefixes(let column): Self.firstField + 3 * column.index + 2
        }
    }

    /// Whether most queries read it, so that its speed matters more than its size.
    var isHot: Bool {
        switch self {
        case .shape, .sample(.header), .sample(.kind), .sample(.frameLength), .sample(.input), .sample(.output): true
        case .field(let column), .prefix(let column):
            [.source, .destination, .sourcePort, .destinationPort].contains(column.attribute)
        default: false
        }
    }
}

/// The fields of a ``CompactSample`` that have few combinations.
struct SampleKind: NumberingKey, BitwiseCopyable {
    private let flagsAndFormats: UInt32, sourceClass: UInt32, samplingRate: UInt32
    private let lowLayouts: UInt64, highLayouts: UInt64

    static let wordCount = 7

    /// - Parameter records: the layouts of its records, without the sampled header.
    @inline(__always)
    init(_ sample: CompactSample, records: FlowLayoutSet) {
        let formats = UInt32(sample.inputFormat) | UInt32(sample.outputFormat) << 8
        flagsAndFormats = UInt32(sample.flags.rawValue) | formats << 16
        sourceClass = sample.sourceClass
        samplingRate = sample.samplingRate
        lowLayouts = records.low
        highLayouts = records.high
    }

    init(words: Vector) {
        flagsAndFormats = words[0]
        sourceClass = words[1]
        samplingRate = words[2]
        lowLayouts = UInt64(high: words[3], low: words[4])
        highLayouts = UInt64(high: words[5], low: words[6])
    }

    var words: Vector { [flagsAndFormats, sourceClass, samplingRate] + lowLayouts.halves + highLayouts.halves }

    /// A sample of this kind, with zeros in all other fields.
    var sample: CompactSample {
        @inline(__always) get {
            CompactSample(
                flags: CompactSample.Flags(rawValue: UInt16(truncatingIfNeeded: flagsAndFormats)),
                inputFormat: UInt8(truncatingIfNeeded: flagsAndFormats >> 16),
                outputFormat: UInt8(truncatingIfNeeded: flagsAndFormats >> 24), sourceClass: sourceClass,
                samplingRate: samplingRate)
        }
    }

    func hasAny(of records: FlowLayoutSet) -> Bool { lowLayouts & records.low | highLayouts & records.high != 0 }

    @inline(always)
    func addWords(to hasher: inout KeyedHasher) {
        hasher.combine(UInt64(high: samplingRate, low: flagsAndFormats))
        hasher.combine(UInt64(sourceClass))
        hasher.combine(lowLayouts)
        hasher.combine(highLayouts)
    }
}

extension UInt64 {
    @inline(__always)
    init(high: UInt32, low: UInt32) { self = UInt64(high) << 32 | UInt64(low) }

    /// The high one first.
    var halves: Vector { [UInt32(self >> 32), UInt32(truncatingIfNeeded: self)] }
}
