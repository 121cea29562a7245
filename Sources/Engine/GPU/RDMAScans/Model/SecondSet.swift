// A set of the seconds of an analysis, as a bitmap.

package import Wire

package struct SecondSet: PassResult {
    private var words: [UInt64] = []

    package init() {}

    var isEmpty: Bool { words.isEmpty }

    package func contains(_ second: Int) -> Bool {
        second / 64 < words.count && words[second / 64] >> (second % 64) & 1 == 1
    }

    package mutating func insert(bins: ClosedRange<Int>) {
        let (first, last) = (bins.lowerBound / TimeBins.perSecond, bins.upperBound / TimeBins.perSecond)
        while words.count <= last / 64 { words.append(0) }
        for index in first / 64...last / 64 {
            let fromFirst = UInt64.max << max(0, first - 64 * index)
            let throughLast = UInt64.max >> max(0, 64 * index + 63 - last)
            words[index] |= fromFirst & throughLast
        }
    }

    package mutating func merge(_ other: SecondSet) {
        while words.count < other.words.count { words.append(0) }
        for (index, word) in other.words.enumerated() { words[index] |= word }
    }

    package func encode(into writer: inout WireWriter) {
        writer.write(quantities: words.count)
        for word in words { writer.write(unsigned: word) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        for _ in 0..<(try reader.count()) { words.append(try reader.unsigned()) }
    }
}
