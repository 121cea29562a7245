// The samples of some entire datagrams that match a definition, in their order. Both evaluators produce these, and
// `FlowCounter` adds them.

internal import FlowLanguage
internal import SFlow
internal import Vectors

struct HitBatch {
    var datagrams = SelectedDatagrams()
    var datagramOfHit = Vector()
    var keys = KeyColumns(columns: [], rowCount: 0)
    var values = HitValues.numbers([])
    /// The sampling rates.
    var scales = Vector()
    /// Only if the counter reads them.
    var sources = SampleSources()
    var packets = PacketGroups([])
    var cachedRows: CachedRows?
    /// The decisions of `dedup`, if they were cached. They replace the sources and packets.
    var decisions: Vector?
    /// The data sources of custom flows.
    var sourceNames: [String] = []
    /// Empty unless the hits are rows of a summary.
    var summaries: [SummaryTerm] = []
    /// Set by the counter; see ``CountedDatagram/number`` and ``FlowScan/ignoresDownsampling``.
    var firstDatagramNumber = 1
    var ignoresDownsampling = false
    /// Set by the counter if no datagram represents others.
    var isUnweighted = false

    var count: Int { datagramOfHit.count }

    /// The batch without what is needed only to find cells.
    var forTallies: HitBatch {
        var batch = HitBatch(
            datagramOfHit: datagramOfHit, scales: scales, firstDatagramNumber: firstDatagramNumber,
            ignoresDownsampling: ignoresDownsampling, isUnweighted: isUnweighted)
        batch.datagrams.arrivals = datagrams.arrivals
        batch.datagrams.weights = datagrams.weights
        return batch
    }

    /// The number, or the bits of the hash for `count:`. The other one is always zero.
    @inline(__always)
    static func value(of operand: FlowOperand) -> Double {
        Double(bitPattern: operand.number.bitPattern | operand.hash)
    }
}

enum HitValues {
    /// Bytes or bits. Below ``integerLimit``, so that their products with sampling rates are exact as doubles.
    case integers(Vector)
    /// See ``HitBatch/value(of:)``.
    case numbers([Double])

    static let integerLimit = 1 << 20

    var count: Int {
        switch self {
        case .integers(let all): all.count
        case .numbers(let all): all.count
        }
    }

    /// nil unless all values are integers below ``integerLimit``.
    var asIntegers: Vector? {
        switch self {
        case .integers(let all): return all
        case .numbers(let all):
            let integers = Vector(count: all.count) { UInt32(clamping: FixedSum.smallInteger(all[$0]) ?? .max) }
            return integers.allAre(below: Self.integerLimit) ? integers : nil
        }
    }

    var doubles: [Double] {
        switch self {
        case .integers(let all): Array(count: all.count) { Double(Int32(truncatingIfNeeded: all[$0])) }
        case .numbers(let all): all
        }
    }

    /// - Parameter positions: nil for all.
    func selected(_ positions: Vector?) -> HitValues {
        switch self {
        case .integers(let all): .integers(all.selected(positions))
        case .numbers(let all): .numbers(all.selected(positions))
        }
    }
}

/// Where a sample was taken, with the ifIndexes of its time.
struct SampleSource: BitwiseCopyable {
    /// The port, if it is known; else the data source. For a custom flow, its index is that of its name.
    var dataSource = DataSource(classNumber: 0, index: 0)
    /// 0 if unknown.
    var input: UInt32 = 0, output: UInt32 = 0
    var isIngress = false
    var isCustomFlow = false
}

extension SampleSource {
    @inline(__always)
    init(_ sample: FlowSample) {
        self.init(
            dataSource: sample.portOrDataSource, input: sample.input.ifIndex ?? 0, output: sample.output.ifIndex ?? 0,
            isIngress: sample.direction == .ingress)
    }
}

/// The ``SampleSource`` of each of some hits, as columns.
struct SampleSources {
    /// The members that have no column. A kind may be listed more than once.
    struct Kind: BitwiseCopyable {
        var classNumber: UInt32 = 0
        let isIngress: Bool
        var isCustomFlow = false
    }

    var kinds: [Kind] = []
    var kindOfRow = Vector(), indices = Vector(), inputs = Vector(), outputs = Vector()

    var areInterfaces: Bool { kinds.allSatisfy { $0.classNumber == 0 && !$0.isCustomFlow } }

    subscript(row: Int) -> SampleSource {
        @inline(__always) get {
            let kind = kinds[code: kindOfRow[row]]
            return SampleSource(
                dataSource: DataSource(classNumber: kind.classNumber, index: indices[row]), input: inputs[row],
                output: outputs[row], isIngress: kind.isIngress, isCustomFlow: kind.isCustomFlow)
        }
    }

    /// - Parameter rows: nil for all.
    func selected(_ rows: Vector?) -> SampleSources {
        SampleSources(
            kinds: kinds, kindOfRow: kindOfRow.selected(rows), indices: indices.selected(rows),
            inputs: inputs.selected(rows), outputs: outputs.selected(rows))
    }

    mutating func scatter(_ other: SampleSources, to rows: Vector) {
        let firstKind = UInt32(kinds.count)
        kinds += other.kinds
        kindOfRow.scatter(other.kindOfRow.map { firstKind + $0 }, to: rows)
        indices.scatter(other.indices, to: rows)
        inputs.scatter(other.inputs, to: rows)
        outputs.scatter(other.outputs, to: rows)
    }
}

extension SampleSources {
    init(_ rows: [SampleSource]) {
        kinds = rows.map {
            Kind(classNumber: $0.dataSource.classNumber, isIngress: $0.isIngress, isCustomFlow: $0.isCustomFlow)
        }
        kindOfRow = Vector(indicesBelow: rows.count)
        indices = rows.map { $0.dataSource.index }
        inputs = rows.map { $0.input }
        outputs = rows.map { $0.output }
    }
}

/// The ``ValueCodes`` of each component of some hits' keys. Hits with the same header may share a row.
struct KeyColumns {
    var columns: [Vector]
    var rowCount: Int
    /// nil if each hit has its own row.
    var rowOfHit: Vector?

    var hitCount: Int { rowOfHit?.count ?? rowCount }
    var byHit: [Vector] { columns.map { $0.selected(rowOfHit) } }

    /// For each row a code that is `ValueCodes.absent` if any component is; nil if none is.
    var leastCodes: Vector? {
        let incomplete = columns.filter { $0.zeroCount > 0 }
        guard let first = incomplete.first else { return nil }
        return incomplete.dropFirst().reduce(first) { a, b in a.combined(with: b) { min($0, $1) } }
    }

    /// The same, but all components of an incomplete key are absent.
    var mergingIncomplete: KeyColumns {
        guard columns.count > 1, let least = leastCodes else { return self }
        let merged = columns.map { codes in
            least.combined(with: codes) { $0 == ValueCodes.absent ? $0 : $1 }
        }
        return KeyColumns(columns: merged, rowCount: rowCount, rowOfHit: rowOfHit)
    }

    /// The positions of the hits that have all components; nil for all.
    var completePositions: Vector? { leastCodes?.selected(rowOfHit).nonzeroIndices }

    /// - Parameter positions: of hits; nil for all.
    func subset(_ positions: Vector?) -> KeyColumns {
        guard let positions else { return self }
        return KeyColumns(columns: columns, rowCount: rowCount, rowOfHit: rowOfHit?.gathered(positions) ?? positions)
    }

    /// Computes a number for each hit from the rows or from the hits, whichever are fewer.
    func map(_ transform: (_ columns: [Vector], _ count: Int) -> Vector) -> Vector {
        rowCount < hitCount ? transform(columns, rowCount).selected(rowOfHit) : transform(byHit, hitCount)
    }
}
