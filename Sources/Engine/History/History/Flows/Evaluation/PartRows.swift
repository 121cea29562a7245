// The samples or headers of a part for which something is being evaluated.

internal import Vectors

/// How a definition is evaluated for some samples.
enum EvaluationPath: UInt8, BitwiseCopyable { case skipped, columnar, general }

/// A part with the datagrams that a scan selects. All definitions of the scan share it.
final class ScannedPart {
    let stored: SamplePart
    let entries: EntryColumns
    let datagrams: SelectedDatagrams
    private(set) lazy var agentDigest = datagrams.agentDigest
    private lazy var datagramOfSample = Vector(runsEndingAt: entries.itemEnds)
    private var sampleOfHeader: Vector?
    /// The definitions of a scan mostly select the same samples.
    private var lastSelection: (paths: [[EvaluationPath]], samples: Vector?)?

    /// With fewer than one in so many samples, a binary search for each is faster than a column.
    private static let searchRatio = 64

    init(_ stored: SamplePart, select: (EntryColumns) -> SelectedDatagrams) throws {
        self.stored = stored
        entries = try stored.entries(withHeaders: false)
        datagrams = select(entries)
    }

    /// - Parameter samples: nil for all.
    func datagrams(of samples: Vector?) -> Vector {
        guard let samples, samples.count * Self.searchRatio < stored.sampleCount else {
            return datagramOfSample.selected(samples)
        }
        let ends = entries.itemEnds
        return samples.map { sample in UInt32(ends.partitionPoint { $0 <= sample }) }
    }

    /// The samples whose datagram and kind both take the columnar path.
    func columnarSamples(byDatagram: [EvaluationPath], byKind: [EvaluationPath]) throws -> PartRows {
        var rows = PartRows(.samples, of: self)
        guard byKind.contains(.columnar) else { return rows.subset([]) }
        if let lastSelection, lastSelection.paths == [byDatagram, byKind] { return rows.subset(lastSelection.samples) }
        if byDatagram.contains(where: { $0 != .columnar }) {
            rows = rows.subset(samples(ofDatagrams: byDatagram))
        }
        if byKind.contains(.skipped) {
            rows = rows.subset(try rows.column(.kind).indices(selecting: byKind.map { $0 == .columnar }))
        }
        lastSelection = ([byDatagram, byKind], rows.numbers)
        return rows
    }

    /// Those of the datagrams that take the columnar path.
    private func samples(ofDatagrams paths: [EvaluationPath]) -> Vector {
        let selected = Vector(indicesBelow: paths.count) { paths[$0] == .columnar }
        guard selected.count * Self.searchRatio < paths.count else {
            return datagramOfSample.indices(selecting: paths.map { $0 == .columnar })
        }
        return selected.flatMap { entries.items(Int($0)).lazy.map { UInt32($0) } }
    }

    /// Any sample with each of these headers.
    fileprivate func samples(withHeaders headers: Vector) throws -> Vector {
        guard let all = try stored.headers(of: nil) else { return headers }
        if sampleOfHeader == nil {
            sampleOfHeader = Vector(zeros: stored.headerCount)
            sampleOfHeader?.scatter(Vector(indicesBelow: all.count), to: all)
        }
        return sampleOfHeader?.gathered(headers) ?? []
    }
}

final class PartRows {
    enum Unit { case samples, headers }

    let part: ScannedPart
    let unit: Unit
    /// In ascending order; nil for all.
    let numbers: Vector?
    let count: Int
    /// Only for samples.
    private(set) lazy var datagrams = part.datagrams(of: numbers)
    private var knownHeaders: Vector??

    init(_ unit: Unit, _ numbers: Vector? = nil, of part: ScannedPart) {
        self.part = part
        self.unit = unit
        self.numbers = numbers
        count = numbers?.count ?? (unit == .samples ? part.stored.sampleCount : part.stored.headerCount)
    }

    /// - Parameter positions: in ascending order; nil for all.
    func subset(_ positions: Vector?) -> PartRows {
        guard let positions, positions.count < count else { return self }
        return PartRows(unit, numbers?.gathered(positions) ?? positions, of: part)
    }

    /// The positions that are in any of these lists, in ascending order like them.
    func union(of lists: [Vector]) -> Vector {
        let lists = lists.filter { !$0.isEmpty }
        guard lists.count > 1 else { return lists.first ?? [] }
        var marks = Vector(zeros: count)
        for position in lists.joined() { marks[Int(position)] = 1 }
        return marks.indices(equalTo: 1)
    }

    /// The header of each row; nil if the rows are all headers, in order.
    func headers() throws -> Vector? {
        if let knownHeaders { return knownHeaders }
        let headers = unit == .headers ? numbers : try part.stored.headers(of: numbers)
        knownHeaders = headers
        return headers
    }

    /// The samples at these positions, or samples that represent the headers there.
    func samples(at positions: Vector) throws -> Vector {
        let own = numbers?.gathered(positions) ?? positions
        return unit == .samples ? own : try part.samples(withHeaders: own)
    }

    /// All headers, if it takes less work to evaluate those than these rows.
    var fewerHeaders: PartRows? { part.stored.headerCount < count ? PartRows(.headers, of: part) : nil }

    /// Only for samples.
    func column(_ column: SampleColumn) throws -> Vector { try part.stored.column(column, of: numbers) }

    func headerColumn(_ section: PartSection) throws -> Vector { try part.stored.column(section, ofHeaders: headers()) }
}
