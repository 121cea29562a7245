// Chooses the cell that represents each key, in the modes that use one data source per key.

internal import Vectors

struct BestOfKeys {
    /// By the number of the key; `TupleNumbering.absent` if it has none yet.
    private(set) var candidates: Vector
    /// Negated if the smallest one is the best.
    private var ranks: [Double]
    private let kept: FlowScan.KeptCell

    init(_ kept: FlowScan.KeptCell, keyCount: Int) {
        self.kept = kept
        candidates = Vector(repeating: TupleNumbering.absent, count: keyCount)
        ranks = Array(repeating: -.infinity, count: keyCount)
    }

    /// - Parameter origin: of a candidate; it breaks ties.
    /// - Returns: whether this one is the best so far.
    @inline(__always) @discardableResult
    mutating func offer(_ candidate: UInt32, _ value: Double, for key: UInt32, origin: (UInt32) -> CellOrigin) -> Bool {
        let rank = kept == .largest ? value : -value
        if rank < ranks[code: key] { return false }
        let rival = candidates[code: key]
        let isTie = rank == ranks[code: key] && rival != TupleNumbering.absent
        guard !isTie || kept.prefers((origin(candidate), value), to: (origin(rival), value)) else { return false }
        candidates[Int(key)] = candidate
        ranks[Int(key)] = rank
        return true
    }
}
