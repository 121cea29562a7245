// Reads the frames of samples that releases 0.3 and 0.4 wrote. After its `EntryTable`, such a frame has:
//
//     the formats of all records (`FlowLayoutSet`); all bits if some sample depends on its records for every key
//     for each sample the number of its header plus one, or 0 for the next new header (64 bits)
//     the samples with a new header, and then the others (`CompactSample`); see `undoPrediction`
//     the dictionary of headers (`StableHeader`); the empty one stands for none
//     the dictionary of other records, as in a part

internal import SFlow
internal import Vectors

extension SampleTable {
    /// - Parameter wanted: records are skipped unless the frame has one of these; nil to read them in any case.
    func readRowFrame(from reader: ColumnReader, sampleCount: Int, records wanted: FlowLayoutSet?) throws {
        var layouts = FlowLayoutSet()
        layouts.low = try reader.number()
        layouts.high = try reader.number()
        guard try reader.readColumns(width: 8) == sampleCount else { throw DamagedFrame() }
        let numbers = reader.columns.words(0)
        var stored = Buffer()
        let firstCount = try reader.read(table: &stored, width: MemoryLayout<CompactSample>.size)
        let repeatCount = try reader.read(table: &stored, width: MemoryLayout<CompactSample>.size)

        let dictionary = ByteDictionary()
        try dictionary.read(from: reader)
        let isConsistent = firstCount == dictionary.count && firstCount == numbers.zeroCount
        guard isConsistent, firstCount + repeatCount == sampleCount else { throw DamagedFrame() }
        headers.removeAll()
        for number in 0..<dictionary.count { headers.append(dictionary[number], of: dictionary.bytes) }

        let withRecords = wanted?.isDisjoint(with: layouts) != true || layouts.low == .max
        if withRecords { try dictionary.read(from: reader) }
        try setRows(arrange(stored, by: numbers), records: withRecords ? dictionary : nil)
    }

    /// Puts the samples in order, and sets their headers.
    private func arrange(_ stored: borrowing Buffer, by numbers: Vector) throws -> [CompactSample] {
        var samples: [CompactSample] = []
        var headerNumbers = Vector()
        var latestOfHeader: [Int] = []
        var nextRepeat = headers.count
        var nextRecords: UInt32 = 0
        samples.reserveCapacity(numbers.count)
        for number in numbers {
            guard number <= latestOfHeader.count else { throw DamagedFrame() }
            let isNew = number == 0
            let header = isNew ? latestOfHeader.count : Int(number) - 1
            var sample: CompactSample = stored[row: isNew ? header : nextRepeat]
            if isNew {
                latestOfHeader.append(samples.count)
            } else {
                sample.undoPrediction(by: samples[exchange(&latestOfHeader[header], with: samples.count)])
                nextRepeat += 1
            }
            if sample.flags.contains(.hasNewRecords) { sample.records = exchange(&nextRecords, with: nextRecords + 1) }
            sample.restoreSourceIndex()
            samples.append(sample)
            headerNumbers.append(UInt32(header))
        }
        headerOfSample = headerNumbers
        return samples
    }
}

extension CompactSample {
    /// These fields were stored as their XOR with those of the previous sample with the same header.
    fileprivate mutating func undoPrediction(by previous: CompactSample) {
        input ^= previous.input
        output ^= previous.output
        frameLength ^= previous.frameLength
        stripped ^= previous.stripped
        packetSequence ^= previous.packetSequence
        records ^= previous.records
    }
}
