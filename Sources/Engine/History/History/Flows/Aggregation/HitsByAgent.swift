// The first attempt of the modes that use one data source per key. Nearly every hit can have a cell of its own there,
// and a table of all cells is slow. So the hits are retained, and are added for a few agents at a time, whose cells fit
// into the processor's cache. If the hits do not fit into memory, `AgentPasses` takes over.

internal import Bytes
internal import FlowLanguage
internal import Vectors

final class HitsByAgent {
    private struct Retained {
        let batch: HitBatch, terms: CellTerms
        /// By term.
        let keys: Vector, origins: Vector
    }

    /// Consecutive terms of one batch.
    private struct Run {
        let batch: Int
        var terms: Range<Int>
    }

    private let table: CellTable
    private let kept: FlowScan.KeptCell
    private var keys: TupleNumbering, origins = TupleNumbering(width: 2)
    private var retained: [Retained] = []
    /// By the first bits of the agents' hashes, which is their order in a part.
    private var buckets = [[Run]](repeating: [], count: 1 << bucketBits)
    private var termsOfBucket = [Int](repeating: 0, count: 1 << bucketBits)
    private var retainedBytes = 0

    private static let bucketBits = 8
    private static let bytesPerHit = 28, bytesPerDatagram = 16

    /// - Parameter table: empty, and for rates. It gets the best cell of each key.
    init(_ kept: FlowScan.KeptCell, into table: CellTable) {
        self.table = table
        self.kept = kept
        keys = TupleNumbering(width: table.keyCount)
    }

    var isFull: Bool {
        let cellCount = 2 * keys.count + origins.count + (termsOfBucket.max() ?? 0)
        return retainedBytes + table.dictionaryBytes + cellCount * table.bytesPerCell > table.bytesMax
    }

    /// - Parameter address: under which an agent's cells are listed.
    func add(_ terms: CellTerms, of batch: HitBatch, address: (AgentIdentity) -> IPAddress) {
        guard let originOfTerm = terms.origins else { preconditionFailure("BUG: a term without its agent") }
        batch.forEachAgent(of: terms.hits) { agent, positions in
            append(positions, to: Int(address(batch.datagrams.agents[agent]).stableHash >> (64 - Self.bucketBits)))
        }
        let keyOfTerm = batch.keys.subset(terms.hits).map { keys.numbers($0, count: $1) }
        retained.append(
            Retained(
                batch: batch.forTallies, terms: CellTerms(hits: terms.hits, values: terms.values), keys: keyOfTerm,
                origins: origins.numbers(originOfTerm.columns, count: keyOfTerm.count)))
        retainedBytes += batch.count * Self.bytesPerHit + batch.datagrams.count * Self.bytesPerDatagram
    }

    private func append(_ terms: Range<Int>, to bucket: Int) {
        termsOfBucket[bucket] += terms.count
        if let last = buckets[bucket].last, last.batch == retained.count, last.terms.upperBound == terms.lowerBound {
            buckets[bucket][buckets[bucket].count - 1].terms = last.terms.lowerBound..<terms.upperBound
        } else {
            buckets[bucket].append(Run(batch: retained.count, terms: terms))
            retainedBytes += MemoryLayout<Run>.stride
        }
    }

    func finish() {
        let codes = [OriginCode](count: origins.count) { OriginCode(group: origins[$0, 0], index: origins[$0, 1]) }
        var best = BestOfKeys(kept, keyCount: keys.count)
        var tallies = [Tally](repeating: Tally(), count: keys.count)
        for runs in buckets where !runs.isEmpty {
            let (cells, sums) = count(runs)
            let (keyOfCell, originOfCell, values) = (cells.column(0), cells.column(1), sums.values)
            for cell in values.indices {
                let key = keyOfCell[cell]
                let isBest = best.offer(originOfCell[cell], values[cell], for: key) { table.origin(codes[code: $0]) }
                if isBest { tallies[Int(key)] = sums[cell] }
            }
        }
        // Keys are also numbered for headers without a hit.
        let counted = Vector(indicesBelow: keys.count) { tallies[$0].samples > 0 }
        let columns = KeyColumns(columns: (0..<keys.width).map(keys.column), rowCount: keys.count, rowOfHit: counted)
        let cells = table.cells(
            columns, OriginColumns(codes).gathered(best.candidates.gathered(counted)), inserts: true)
        for (key, cell) in zip(counted, cells) { table.tallies.add(tallies[code: key], to: Int(cell)) }
        table.summary.discardedSamples += termsOfBucket.reduce(0, +) - table.tallies.sampleCount
    }

    private func count(_ runs: [Run]) -> (cells: TupleNumbering, Tallies) {
        var (keys, origins) = (Vector(), Vector())
        for run in runs {
            keys += retained[run.batch].keys[run.terms]
            origins += retained[run.batch].origins[run.terms]
        }
        var cells = TupleNumbering(width: 2)
        cells.reserve(keys.count)
        var remaining = cells.numbers([keys, origins], count: keys.count)[...]
        var tallies = Tallies(.rate, count: cells.count)
        for run in runs {
            let positions = Vector(count: run.terms.count) { UInt32(truncatingIfNeeded: run.terms.lowerBound &+ $0) }
            let one = retained[run.batch]
            tallies.add(one.terms.subset(positions), of: one.batch, to: Vector(remaining.prefix(positions.count)))
            remaining.removeFirst(positions.count)
        }
        return (cells, tallies)
    }
}
