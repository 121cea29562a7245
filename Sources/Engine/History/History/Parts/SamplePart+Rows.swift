// Turns some samples of a part into rows again, for downloads and for the keys that have no column.

internal import FlowLanguage
internal import SFlow
internal import Vectors

extension SamplePart {
    /// Calls `body` with a few of the datagrams at a time, whose items are then the samples of `table`.
    func load(
        _ datagrams: [CompactEntry], into table: SampleTable, _ needs: RowNeeds,
        _ body: ([CompactEntry]) throws -> Void
    ) throws {
        let withRecords = needs.records.map { wanted in
            kinds.contains { $0.hasAny(of: wanted) || $0.sample.needsRecords }
        }
        var samples = Vector()
        var batch: [CompactEntry] = []
        for (index, datagram) in datagrams.enumerated() {
            batch.append(datagram)
            batch[batch.count - 1].firstItem = samples.count
            for sample in datagram.items { samples.append(UInt32(sample)) }
            guard samples.count >= HeaderBlock.countMax || index == datagrams.count - 1 else { continue }
            try load(
                exchange(&samples, with: []), into: table, withHeaders: needs.headers, withRecords: withRecords ?? true)
            try body(exchange(&batch, with: []))
        }
    }

    /// Replaces the samples of `table`.
    func load(_ samples: Vector, into table: SampleTable, withHeaders: Bool, withRecords: Bool) throws {
        table.headers.removeAll()
        if withHeaders { try restore(headers(of: samples), to: &table.headers) }
        table.headerOfSample = withHeaders ? Vector(indicesBelow: samples.count) : nil
        try table.setRows(rows(samples, withRecords: withRecords), records: withRecords ? dictionary(.records) : nil)
    }

    /// Calls `transform` with each sample, which has only its kind, its data source and its interfaces.
    @inline(__always)
    func mapSources<Result: BitwiseCopyable>(of samples: Vector?, _ transform: (CompactSample) -> Result) throws
        -> [Result]
    {
        let kinds = kinds
        let kindNumbers = try column(.kind, of: samples)
        let sources = try column(.sourceIndex, of: samples)
        let inputs = try column(.input, of: samples)
        let outputs = try column(.output, of: samples)
        return Array(count: kindNumbers.count) { row in
            var sample = kinds[code: kindNumbers[row]].sample
            sample.sourceIndex = sources[row]
            sample.input = inputs[row]
            sample.output = outputs[row]
            sample.restoreSourceIndex()
            return transform(sample)
        }
    }

    private func rows(_ samples: Vector, withRecords: Bool) throws -> [CompactSample] {
        var rows = try mapSources(of: samples) { $0 }
        @inline(__always) func set(_ column: SampleColumn, _ assign: (inout CompactSample, UInt32) -> Void) throws {
            let values = try self.column(column, of: samples)
            for row in values.indices { assign(&rows[row], values[row]) }
        }
        try set(.frameLength) { $0.frameLength = $1 }
        try set(.stripped) { $0.stripped = $1 }
        try set(.drops) { $0.drops = $1 }
        try set(.poolOrReason) { $0.poolOrReason = $1 }
        try set(.packetSequence) { $0.packetSequence = $1 }
        if withRecords { try set(.records) { $0.records = $1 } }
        return rows
    }

    private func restore(_ headers: Vector?, to block: inout HeaderBlock) throws {
        let templates = try dictionary(.templates)
        for number in try column(.template, ofHeaders: headers).checked(below: templates.count) {
            block.append(templates[Int(number)], of: templates.bytes)
            guard block.bytes.count <= ColumnReader.expandedBytesMax else { throw DamagedFrame() }
        }
        block.shapes = try column(.shape, ofHeaders: headers)
        for field in FieldColumn.all {
            try block.insert(shapes.map { $0.bits(of: field) }, column(.field(field), ofHeaders: headers))
            guard shapes.contains(where: { $0.address(field) != nil }) else { continue }
            let prefixes = try prefixes(of: field)
            let numbers = try column(.prefix(field), ofHeaders: headers)
            for word in 0..<AddressPrefixes.wordCount {
                let bits = shapes.map { $0.prefixBits(of: field, word: word) }
                try block.insert(bits, Vector(count: numbers.count) { prefixes[numbers[$0], word] })
            }
        }
    }
}
