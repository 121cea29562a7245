// The columnar scan for readers without a flow definition, such as the directory of hosts.

package import Bytes
package import FlowLanguage
package import Packets
package import SFlow
package import Vectors

/// Some flow samples of a part, all with common headers; see `HeaderShape.isCommon`. Results have a row per sample.
package struct SampleColumns {
    fileprivate let rows: PartRows

    /// Readers expand each row to some hundred bytes, and the allocator retains a thread's peak.
    private static let batchRows = 4_096

    private var stored: SamplePart { rows.part.stored }

    package var count: Int { rows.count }

    /// The number of datagrams that the scan selects in the entire part.
    package var datagramsInPart: Int { rows.part.datagrams.count - rows.part.datagrams.weights.zeroCount }

    /// A batch has entire datagrams.
    fileprivate func forEachBatch(_ body: (SampleColumns) throws -> Void) rethrows {
        let datagrams = rows.datagrams
        var start = 0
        while start < datagrams.count {
            let last = datagrams[min(start + Self.batchRows, datagrams.count) - 1]
            let end = datagrams.partitionPoint { $0 <= last }
            try body(subset(Vector(UInt32(start)..<UInt32(end))))
            start = end
        }
    }

    /// - Parameter positions: in ascending order.
    package func subset(_ positions: Vector) -> SampleColumns { SampleColumns(rows: rows.subset(positions)) }

    /// Calls `body` with each datagram that has any of the samples, and with their rows.
    package func forEachDatagram(_ body: (ScannedDatagram, Range<Int>) -> Void) {
        let (indices, all) = (rows.datagrams, rows.part.datagrams)
        indices.forEachRun { body(all[$0], $1) }
    }

    /// Calls `body` with each run of rows that have the same agent.
    package func forEachAgent(_ body: (ScannedAgent, Range<Int>) -> Void) {
        let all = rows.part.datagrams
        all.agentIndices.gathered(rows.datagrams).forEachRun { body(all.details(ofAgent: $0), $1) }
    }

    package func arrivals() -> [Int64] { rows.part.datagrams.arrivals.gathered(rows.datagrams) }

    /// The positions of the packets that have any of these layers.
    package func positions(withAnyOf layers: [LayerKind]) throws -> Vector {
        let isWanted = stored.shapes.map { layers.contains(where: $0.has) }
        return isWanted.contains(true) ? try rows.headerColumn(.shape).indices(selecting: isWanted) : []
    }

    /// Reads header fields that have no column. Packets of one length and TTL share a result if they differ only in
    /// other columns, such as addresses and ports, so `transform` must not depend on those.
    /// - Parameter transform: gets the body of a `sampled_header` record.
    package func mapTemplates<Result>(_ transform: (RawSpan) -> Result) throws -> (distinct: [Result], ofRow: Vector) {
        let inputs = try [
            rows.headerColumn(.template), rows.headerColumn(.shape), rows.column(.frameLength), numbers(.ttl),
            numbers(.ttl, depth: 1),
        ]
        var groups = TupleNumbering(width: inputs.count)
        let groupOfRow = groups.numbers(inputs, count: count)
        let representatives = try rows.samples(at: groupOfRow.firstIndices(of: 0..<groups.count))
        let table = SampleTable()
        try stored.load(representatives, into: table, withHeaders: true, withRecords: false)
        var record = Buffer()
        return (representatives.indices.map { table.withHeaderRecord($0, in: &record, transform) }, groupOfRow)
    }

    /// With only their data sources, interfaces and sampling rates.
    package func samples() throws -> [FlowSample] { try stored.mapSources(of: rows.numbers) { $0.flowSample } }

    /// - Parameter depth: 0 for the outer header, 1 for that in a tunnel.
    package func numbers(_ attribute: PacketField.Attribute, depth: Int = 0) throws -> Vector {
        try rows.headerColumn(.field(FieldColumn(attribute: attribute, depth: depth)))
    }

    package func ipAddresses(_ attribute: PacketField.Attribute, depth: Int = 0) throws -> [IPAddress] {
        try addresses(FieldColumn(attribute: attribute, depth: depth)) { $0.ipAddress($1, suffix: $2) }
    }

    package func innermostAddresses(_ attribute: PacketField.Attribute) throws -> [IPAddress] {
        let (outer, depths) = (try ipAddresses(attribute), try depths())
        guard depths.largest > 0 else { return outer }
        let inner = try ipAddresses(attribute, depth: 1)
        return Array(count: count) { depths[$0] == 0 ? outer[$0] : inner[$0] }
    }

    package func macAddresses(_ attribute: PacketField.Attribute) throws -> [MACAddress] {
        try addresses(FieldColumn(attribute: attribute, depth: 0)) { $0.macAddress($1, suffix: $2) }
    }

    /// The depth of the innermost IP header.
    package func depths() throws -> Vector { try byShape { UInt32($0.innermostIPDepth ?? 0) } }

    /// The VLAN ID of the outer frame; 0 without a tag.
    package func vlans() throws -> Vector {
        let (masks, vlans) = (try byShape { $0.isTagged ? .max : 0 }, try numbers(.vlan))
        return Vector(count: vlans.count) { vlans[$0] & masks[$0] }
    }

    private func hasRecord(_ layout: FlowLayoutID) throws -> [Bool] {
        var wanted = FlowLayoutSet()
        wanted.insert(layout.index)
        return stored.kinds.map { $0.hasAny(of: wanted) }.gathered(try rows.column(.kind))
    }

    /// A word of each sample's last record with this layout; 0 without one.
    package func words(at index: Int, ofRecord layout: FlowLayoutID) throws -> Vector {
        let isPresent = try hasRecord(layout)
        guard isPresent.contains(true) else { return Vector(zeros: rows.count) }
        let dictionary = try stored.dictionary(.records)
        let numbers = try rows.column(.records).checked(below: dictionary.count)
        let tag = layout.layout.tag.rawValue
        return dictionary.bytes.withBytes { bytes in
            Vector(count: numbers.count) { row in
                isPresent[row]
                    ? Self.word(at: index, tagged: tag, in: bytes.extracting(dictionary[Int(numbers[row])])) : 0
            }
        }
    }

    /// - Parameter records: their number, and the tag, length and body of each.
    private static func word(at index: Int, tagged tag: UInt32, in records: RawSpan) -> UInt32 {
        var word: UInt32 = 0
        var start = 4
        while let length = try? records.uint32(at: start + 4) {
            if (try? records.uint32(at: start)) == tag { word = (try? records.uint32(at: start + 8 + 4 * index)) ?? 0 }
            start += 8 + Int(length)
        }
        return word
    }

    private func byShape(_ value: (HeaderShape) -> UInt32) throws -> Vector {
        stored.shapes.map(value).gathered(try rows.headerColumn(.shape))
    }

    @inline(__always)
    private func addresses<Address: BitwiseCopyable>(
        _ column: FieldColumn, _ join: (AddressPrefixes, _ number: UInt32, _ suffix: UInt32) -> Address
    ) throws -> [Address] {
        let prefixes = try stored.prefixes(of: column)
        let (numbers, suffixes) = (try rows.headerColumn(.prefix(column)), try rows.headerColumn(.field(column)))
        return Array(count: numbers.count) { join(prefixes, numbers[$0], suffixes[$0]) }
    }
}

extension DatagramScan {
    /// Reads the flow samples. The samples of one datagram all go to the same closure.
    /// - Parameters:
    ///   - choose: gets all samples of a part, and returns those that `columns` gets in batches.
    ///   - general: gets the datagrams that are not in parts, or have other samples; see ``RecordedDatagram``.
    package func run(
        choosing choose: @escaping (SampleColumns) throws -> SampleColumns = { $0 },
        columns: @escaping (SampleColumns) throws -> Void,
        general: @escaping (ScannedDatagram, RawSpan) -> Void
    ) -> ScanReport {
        func restore(_ table: SampleTable, _ entries: [CompactEntry], _ part: HistorySnapshot.Part) throws {
            var payload = Buffer()
            for entry in entries {
                guard let datagram = select(entry.entry, of: part) else { continue }
                try table.restore(entry, to: &payload)
                payload.withBytes { general(datagram, $0) }
            }
        }
        let table = SampleTable()
        let consumer = HistorySnapshot.SampleConsumer(needs: RowNeeds(), rows: restore) { stored, filter, part in
            let scanned = try ScannedPart(stored) { self.select($0, filter, of: part) }
            let paths = try scanned.paths()
            let rows = try scanned.columnarSamples(byDatagram: paths.byDatagram, byKind: paths.byKind)
            try choose(SampleColumns(rows: rows)).forEachBatch(columns)
            guard paths.byDatagram.contains(.general) else { return }
            let rest = try stored.entries(withHeaders: true).selected(by: filter) { paths.byDatagram[$0] == .general }
            try stored.load(rest, into: table, RowNeeds()) { try restore(table, $0, part) }
        }
        return run(samples: consumer, general)
    }
}

extension Vector {
    /// Calls `body` with the value and the positions of each run of equal elements.
    @inline(__always)
    func forEachRun(_ body: (Int, Range<Int>) -> Void) {
        var start = 0
        for end in runEnds {
            body(Int(self[start]), start..<Int(end))
            start = Int(end)
        }
    }
}

extension ScannedPart {
    fileprivate func paths() throws -> (byDatagram: [EvaluationPath], byKind: [EvaluationPath]) {
        let byKind: [EvaluationPath] = stored.kinds.map { $0.sample.isRead(dropped: false) ? .columnar : .skipped }
        var byDatagram: [EvaluationPath] = datagrams.weights.map { $0 == 0 ? .skipped : .columnar }
        let isUncommon = stored.shapes.map { !$0.isCommon }
        guard isUncommon.contains(true) else { return (byDatagram, byKind) }
        let all = PartRows(.samples, of: self)
        // A sample without a header, or with an unusual one, has the empty shape.
        let others = all.subset(try all.headerColumn(.shape).indices(selecting: isUncommon))
        let general = others.subset(try others.column(.kind).indices(selecting: byKind.map { $0 == .columnar }))
        for datagram in general.datagrams where byDatagram[code: datagram] != .skipped {
            byDatagram[Int(datagram)] = .general
        }
        return (byDatagram, byKind)
    }
}
