// Custom metrics in a snapshot, sorted by name.

internal import AgentRecords
internal import Wire

extension CustomMetrics {
    func write(into writer: inout WireWriter) {
        writer.write(entries)
        writer.write(entries.compactMapValues(\.leap))
    }

    init(from reader: inout WireReader, _ bounds: AgentBounds) throws(WireError) {
        entries = try reader.value()
        guard entries.count <= Limits.customMetricsPerSource,
            entries.values.allSatisfy({ $0.arrival <= bounds.newest && $0.interval <= bounds.newest })
        else { throw reader.fault(.badValue) }
        for (name, leap) in try reader.value([String: CounterReading.Discontinuity].self) {
            guard entries[name] != nil else { throw reader.fault(.badValue) }
            entries[name]?.leap = leap
        }
    }
}

extension CustomMetrics.Entry: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(value)
        writer.write(counter)
        writer.write(uptimeMilliseconds)
        writer.write(signed: arrival)
        writer.write(signed: interval)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        value = try reader.value()
        counter = try reader.unsigned()
        uptimeMilliseconds = try reader.integer()
        arrival = try reader.time()
        interval = try reader.time()
    }
}
