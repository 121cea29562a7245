// Finds the samples of a merged part that have the same header. A flow repeats more often in its longer time.

internal import Vectors

struct SharedHeaders {
    let headerOfSample: Vector
    /// By header.
    let firstSamples: Vector

    /// nil if too few headers repeat.
    init?(_ columns: [Vector], sampleCount: Int) {
        let words = Self.packed(columns)
        var distinct = TupleNumbering(width: words.count)
        distinct.reserve(sampleCount)
        headerOfSample = distinct.numbers(words, count: sampleCount)
        guard SamplePart.sharesHeaders(distinct.count, sampleCount: sampleCount) else { return nil }
        firstSamples = headerOfSample.firstIndices(of: 0..<distinct.count)
    }

    /// The varying bits of the columns in few words, which are faster to hash.
    private static func packed(_ columns: [Vector]) -> [Vector] {
        var words: [(values: Vector, bitCount: Int)] = []
        for column in columns {
            let varying = column.varyingBits
            let bitCount = UInt32.bitWidth - varying.leadingZeroBitCount
            guard let index = words.firstIndex(where: { $0.bitCount + bitCount <= UInt32.bitWidth }) else {
                words.append((column, bitCount))
                continue
            }
            let shift = UInt32(bitCount)
            words[index].values = words[index].values.combined(with: column) { $0 &<< shift ^ $1 & varying }
            words[index].bitCount += bitCount
        }
        return words.map(\.values)
    }
}
