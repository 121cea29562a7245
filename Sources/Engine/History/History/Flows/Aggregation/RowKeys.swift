// Finds the row of each hit in a batch. Hits have codes that are valid only in one scan, whereas counting rules name
// rows by their packed values, so each distinct key is decoded once.

internal import FlowLanguage
internal import PacketCounting
internal import Vectors

struct RowKeys {
    /// Each key that occurs in the batch, once.
    let distinct: [RowKey]
    /// The index into `distinct` of each hit's key.
    let indexOfHit: Vector

    /// - Parameter positions: the components of the flow key that make up a row's key.
    init(of keys: KeyColumns, at positions: [Int], _ codes: ValueCodes) {
        guard !positions.isEmpty else {
            distinct = [RowKey([])]
            indexOfHit = Vector(zeros: keys.hitCount)
            return
        }
        var numbering = TupleNumbering(width: positions.count)
        indexOfHit = keys.map { columns, count in numbering.numbers(positions.map { columns[$0] }, count: count) }

        let columns: [Vector] = positions.indices.map { numbering.column($0) }
        var scratch = Buffer()
        distinct = (0..<numbering.count).map { row in
            RowKey(columns.map { codes.packedValue(of: $0[row], scratch: &scratch) })
        }
    }

    subscript(hit hit: Int) -> RowKey { distinct[Int(indexOfHit[hit])] }
}

extension ValueCodes {
    fileprivate func packedValue(of code: UInt32, scratch: inout Buffer) -> [UInt8] {
        scratch.removeAll()
        append(code, to: &scratch)
        // The array copies the bytes, so the pointer does not escape.
        return scratch.withBytes { unsafe $0.withUnsafeBytes { unsafe Array($0) } }
    }
}
