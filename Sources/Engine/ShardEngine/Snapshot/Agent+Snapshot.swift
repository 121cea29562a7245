// One agent's piece of a snapshot. Data sources are written in order of appearance and referred to by their index, as in
// memory; everything else is sorted. No time of an agent is later than its last datagram.

internal import AgentRecords
internal import Bytes
internal import FlowLanguage
internal import MetricCatalogue
internal import SFlow
internal import Wire

/// Limits for the fields of an agent's piece.
struct AgentBounds {
    /// Number of data sources.
    let sourceCount: Int
    /// Arrival of the last datagram. Unit: nanoseconds since the Unix epoch.
    let newest: Int64
}

extension Agent {
    func write(into writer: inout WireWriter, of shard: Shard, _ definitions: SnapshotDefinitions) {
        writer.write(address)
        writer.write(signed: lastArrival)
        writer.write(signed: firstArrival)
        writer.write(uptimeMilliseconds)
        writer.write(statistics)
        writer.write(keySampling)
        writer.write(sources)
        writeSubAgents(into: &writer)
        instanceTable.write(into: &writer)
        writer.write(recentSamples != nil)
        recentSamples?.write(into: &writer)
        rateChecks.write(into: &writer)
        let written = tables.filter { !$0.rows.isEmpty }
        writer.write(unsigned: UInt64(written.count))
        for table in written { table.write(into: &writer) }
        writer.write(unsigned: UInt64(custom.count))
        for (source, metrics) in custom.ordered(by: { $0.key < $1.key }) {
            writer.write(unsigned: UInt64(source))
            metrics.write(into: &writer)
        }
        for place in definitions.flows {
            writer.write(flow(place) != nil)
            flow(place)?.write(into: &writer)
        }
        thresholdStates.write(into: &writer, definitions)
        hosts.write(into: &writer, until: lastArrival)
        adapters.write(into: &writer, until: lastArrival, lifetime: shard.expiry.maximum)
        let place = sampledPlace.flatMap { shard.names.isCurrent($0) ? $0 : nil }
        writer.write(place.map(SampledPlaceFields.init))
        writer.write(inspectionSchedule)
        fabric.write(into: &writer)
        writer.write(signed: min(nameChanges.since, lastArrival))
    }

    convenience init(
        address: IPAddress, from reader: inout WireReader, of shard: Shard, _ definitions: SnapshotDefinitions,
        _ scratch: FlowMatch
    ) throws(WireError) {
        let newest = try reader.time()
        self.init(address: address, arrival: try reader.time(until: newest))
        lastArrival = newest
        uptimeMilliseconds = try reader.integer()
        let books = try reader.value(AgentStatistics.self)
        keySampling = try reader.value()
        try readSources(&reader)
        statistics = books
        try readSubAgents(&reader)
        let bounds = AgentBounds(sourceCount: sources.count, newest: newest)
        instanceTable = try InstanceTable(from: &reader, bounds)
        if try reader.value(Bool.self) { recentSamples = try RecentSamples(from: &reader, bounds) }
        rateChecks = try RateChecks(from: &reader, bounds)
        try readTables(&reader, of: shard, bounds)
        try readCustom(&reader, bounds)
        for place in definitions.flows where try reader.value(Bool.self) {
            try openFlow(place, of: shard).object.read(&reader, bounds, scratch)
        }
        thresholdStates = try ThresholdStates(from: &reader, of: shard, definitions, bounds, scratch)
        hosts = try HostSightings(from: &reader, bounds)
        adapters = try HostAdapters(from: &reader, bounds)
        if let place = try reader.value(SampledPlaceFields?.self) {
            guard place.found <= newest else { throw reader.fault(.badValue) }
            sampledPlace = shard.names.place(
                of: self, found: place.found, node: place.node, isEdge: place.isEdge, linksOfLAGs: place.linksOfLAGs)
        }
        inspectionSchedule = try reader.value()
        fabric = try FabricObservations(from: &reader, bounds)
        nameChanges = NameChanges(restoredSince: try reader.time(until: newest))
        for source in fabric.frames.indices { scheduleInspection(ofSource: source) }
    }

    private func readSources(_ reader: inout WireReader) throws(WireError) {
        let count = try reader.count(minimumBytes: 2, limit: Limits.sourcesPerAgent)
        for place in 0..<count {
            guard openSource(try reader.value()) == place else { throw reader.fault(.badValue) }
        }
    }

    private func readTables(_ reader: inout WireReader, of shard: Shard, _ bounds: AgentBounds) throws(WireError) {
        let count = try reader.count(minimumBytes: 4, limit: Limits.tablesPerAgent)
        for _ in 0..<count {
            let structure = try reader.place(below: shard.catalogue.structures.count)
            // Exact: a catalogue has at most 256 structures.
            let key = StructureTable.Key(
                structure: StructureID(index: UInt8(truncatingIfNeeded: structure)), instance: try reader.integer())
            if let last = tables.last?.key, last >= key { throw reader.fault(.badValue) }
            tables.append(
                try StructureTable(
                    key: key, structure: shard.catalogue.structures[structure], expiry: shard.expiry, from: &reader, bounds))
        }
    }

    private func readCustom(_ reader: inout WireReader, _ bounds: AgentBounds) throws(WireError) {
        let count = try reader.count(minimumBytes: 2, limit: Limits.customSourcesPerAgent)
        for _ in 0..<count {
            let source = try reader.place(below: bounds.sourceCount)
            guard custom[source] == nil else { throw reader.fault(.badValue) }
            custom[source] = try CustomMetrics(from: &reader, bounds)
        }
    }
}

/// The agent's place in the topology, as its node's name.
private struct SampledPlaceFields: WireCodable {
    let found: Int64
    let node: String?
    let isEdge: [UInt32: Bool]
    let linksOfLAGs: [UInt32: String]

    init(_ place: SampledPlace) {
        found = place.found
        node = place.naming.node
        isEdge = place.isEdge
        linksOfLAGs = place.linksOfLAGs
    }

    func encode(into writer: inout WireWriter) {
        writer.write(signed: found)
        writer.write(node)
        writer.write(isEdge)
        writer.write(linksOfLAGs)
    }

    init(from reader: inout WireReader) throws(WireError) {
        found = try reader.time()
        node = try reader.value()
        isEdge = try reader.value()
        linksOfLAGs = try reader.value()
    }
}
