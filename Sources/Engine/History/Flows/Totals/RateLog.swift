// What each sample of a scan has added to which cell. Reading the log takes a small part of the time of another scan.

/// Unchecked Sendable, and safe: its scan has ended before another thread reads it.
final class RateLog: @unchecked Sendable {
    struct Term: BitwiseCopyable {
        /// Negative if it is not counted.
        var cell: Int32
        /// The sampling rate. For a row of a summary, its number of samples.
        let scale: UInt32
        let value: Double
    }

    /// Consecutive terms of one datagram.
    struct Run: BitwiseCopyable {
        let arrival: Int64
        let weight: Int
        fileprivate let number: UInt32
        fileprivate let start: UInt32

        var datagram: CountedDatagram { CountedDatagram(number: Int(number), arrival: arrival, weight: weight) }
    }

    private var termBuffer = Buffer(), runBuffer = Buffer()
    /// Of the rows of summaries, which a scan counts before any sample.
    private var relativeVariances = Buffer()
    /// By the position after some rows: the times among which they are divided.
    private(set) var spreads: [(end: Int, times: Intervals)] = []
    private var lastDatagram = 0
    private let bytesMax: Int

    /// - Parameter cellCountMax: the log takes up to twice the memory of so many cells.
    init(cellCountMax: Int) {
        bytesMax = 2 * FlowCells.bytesPerCell * cellCountMax
        termBuffer.reserve(bytesMax)
    }

    var terms: BufferView<Term> { termBuffer.view() }
    var runs: BufferView<Run> { runBuffer.view() }
    var count: Int { terms.count }
    var rowCount: Int { relativeVariances.count / MemoryLayout<Double>.size }
    var countMax: Int { bytesMax / MemoryLayout<Term>.size }
    var byteCount: Int { termBuffer.count &+ runBuffer.count &+ relativeVariances.count }
    var isFull: Bool { byteCount >= bytesMax }

    func positions(ofRun index: Int) -> Range<Int> {
        Int(runs[index].start)..<(index + 1 < runs.count ? Int(runs[index + 1].start) : count)
    }

    /// - Parameter position: less than ``rowCount``.
    func row(at position: Int, of run: Run) -> Tally {
        let term = terms[position]
        let summary = SummaryTerm(relativeVariance: relativeVariances[row: position], samples: Int(term.scale))
        return Tally(term.value, summary, arrival: run.arrival)
    }

    /// What a term adds to a sum, apart from its run's weight.
    func amount(at position: Int) -> Double {
        terms[position].value * (position < rowCount ? 1 : Double(terms[position].scale))
    }

    /// - Parameters:
    ///   - value: not NaN.
    ///   - summary: nil for a sample.
    @inline(always)
    func append(_ value: Double, scale: UInt32, _ summary: SummaryTerm?, of datagram: CountedDatagram, to cell: Int) {
        if datagram.number != lastDatagram {
            lastDatagram = datagram.number
            let number = UInt32(truncatingIfNeeded: datagram.number)
            runBuffer.append(
                Run(arrival: datagram.arrival, weight: datagram.weight, number: number, start: UInt32(count)))
        }
        guard let summary else { return termBuffer.append(Term(cell: Int32(cell), scale: scale, value: value)) }
        precondition(rowCount == count, "BUG: a summary after samples")
        termBuffer.append(Term(cell: Int32(cell), scale: UInt32(summary.samples), value: value * Double(scale)))
        relativeVariances.append(summary.relativeVariance)
    }

    /// Applies to the rows since the last call.
    func spreadRows(over times: Intervals) {
        if rowCount > spreads.last?.end ?? 0 { spreads.append((rowCount, times)) }
    }

    func removeAll() {
        termBuffer.removeAll()
        runBuffer.removeAll()
        relativeVariances.removeAll()
        spreads = []
        lastDatagram = 0
    }
}
