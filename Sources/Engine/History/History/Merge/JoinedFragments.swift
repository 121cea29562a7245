// The rows of a merged part: the datagrams of some fragments by the hash of their agent, and then in the order of
// recording.

internal import Bytes
internal import Vectors

struct JoinedFragments {
    let entries: [CompactEntry]
    /// Those with samples.
    private let fragments: [(layout: PartFragment, bytes: [UInt8])]
    /// For each sample, its position among the samples of all fragments in turn.
    private let order: Vector

    init(_ layouts: [PartFragment], from scratch: any MergeScratch) throws {
        let all = try layouts.map { (layout: $0, bytes: try scratch.read($0.position)) }
        fragments = all.filter { $0.layout.sampleCount > 0 }
        var stored = Buffer()
        for (layout, bytes) in all {
            // Any bytes are valid values.
            stored.append(bytes: unsafe bytes.span.bytes.extracting(first: layout.bytes(ofPlane: 0).lowerBound))
        }
        entries = Self.sortedEntries(in: &stored)
        let ends = entries.map { UInt32($0.itemCount) }.runningSums
        let shifts = zip(entries, ends).map { UInt32($0.items.upperBound) &- $1 }
        let entryOfSample = Vector(runsEndingAt: ends)
        order = Vector(indicesBelow: entryOfSample.count).combined(with: shifts.gathered(entryOfSample)) { $0 &+ $1 }
    }

    /// Their items become the positions of their samples before sorting.
    private static func sortedEntries(in stored: inout Buffer) -> [CompactEntry] {
        let unsorted = stored.view(of: CompactEntry.self)
        var runs: [(hash: UInt64, entries: Range<Int>)] = []
        var sampleCount = 0
        for index in unsorted.indices {
            unsorted[index].firstItem = sampleCount
            sampleCount += unsorted[index].itemCount
            let hash = unsorted[index].entry.agent.stableHash
            let first = runs.last?.hash == hash ? runs.removeLast().entries.lowerBound : index
            runs.append((hash, first..<index + 1))
        }
        var entries: [CompactEntry] = []
        entries.reserveCapacity(unsorted.count)
        for run in runs.sorted(by: { $0.hash < $1.hash }) {
            for index in run.entries { entries.append(unsorted[index]) }
        }
        return entries
    }

    var sampleCount: Int { order.count }

    /// false if the column is certainly constant.
    func varies(_ section: PartSection) -> Bool { varyingBits(ofColumn: section.index) != 0 }

    /// - Parameter count: the number of samples, or any number of rows for a constant column.
    func column(_ section: PartSection, count: Int) -> Vector {
        let index = section.index
        let varying = varyingBits(ofColumn: index)
        let constant = fragments.first?.layout.columns[index].constant ?? 0
        var values = Vector(repeating: constant & ~varying, count: count)
        guard varying != 0 else { return values }
        for byte in 0..<4 where varying >> (8 * byte) & 0xFF != 0 {
            values.insert(plane: plane(byte, ofColumn: index), at: byte)
        }
        return values.clampedLookUp(order)
    }

    /// All bits of the bytes that may vary.
    private func varyingBits(ofColumn index: Int) -> UInt32 {
        var planeMask: UInt8 = 0
        var differences: UInt32 = 0
        for number in fragments.indices {
            let column = fragments[number].layout.columns[index]
            planeMask |= column.planeMask
            differences |= column.constant ^ fragments[0].layout.columns[index].constant
        }
        return (0..<4).reduce(0) { bits, byte in
            let mask = UInt32(0xFF) << (8 * byte)
            let varies = planeMask >> byte & 1 != 0 || differences & mask != 0
            return varies ? bits | mask : bits
        }
    }

    private func plane(_ byte: Int, ofColumn index: Int) -> [UInt8] {
        var plane: [UInt8] = []
        plane.reserveCapacity(sampleCount)
        for (layout, bytes) in fragments {
            let column = layout.columns[index]
            if let stored = column.plane(ofByte: byte) {
                plane += bytes[layout.bytes(ofPlane: stored)]
            } else {
                let constant = UInt8(truncatingIfNeeded: column.constant >> (8 * byte))
                plane += repeatElement(constant, count: layout.sampleCount)
            }
        }
        return plane
    }
}
