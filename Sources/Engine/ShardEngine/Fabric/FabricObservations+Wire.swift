// Fabric observations in snapshots.

internal import AgentRecords
internal import Wire

extension FabricObservations {
    func write(into writer: inout WireWriter) {
        writer.write(counters)
        writer.write(frames)
        writer.write(faults)
        writer.write(lldp)
        writer.write(lacp)
        writer.write(adapters)
        writer.write(pollingInterval)
        writer.write(forwarding)
        writer.write(rewrites)
        writer.write(headers)
    }

    init(from reader: inout WireReader, _ bounds: AgentBounds) throws(WireError) {
        (counters, frames) = (try reader.value(), try reader.value())
        faults = try reader.value()
        lldp = try reader.value()
        lacp = try reader.value()
        adapters = try reader.value()
        pollingInterval = try reader.time()
        forwarding = try reader.value()
        rewrites = try reader.value()
        headers = try reader.value()
        let sources = 0..<bounds.sourceCount
        guard max(counters.count, frames.count) <= sources.count, faults.keys.allSatisfy(counters.indices.contains),
            lldp.keys.allSatisfy(sources.contains), lacp.keys.allSatisfy(sources.contains),
            adapters.count <= FabricObservations.adaptersMax
        else { throw reader.fault(.badValue) }
    }
}

extension InspectionSchedule: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(ports)
        for time in [roundStart, debt] { writer.write(time) }
        for index in outputs.words.indices { writer.write(outputs.words[index]) }
    }

    init(from reader: inout WireReader) throws(WireError) {
        ports = try reader.value()
        roundStart = try reader.value()
        debt = try reader.value()
        for index in outputs.words.indices { outputs.words[index] = try reader.value() }
    }
}

extension FabricObservations.Forwarding: WireCodable {}

extension PortCounters: WireCodable {
    func encode(into writer: inout WireWriter) {
        var poll: PortPoll = last
        // It follows from `cache`, which is not encoded.
        poll.repeatedShare = 0
        writer.write(poll)
        writer.write(hasFaults)
        writer.write(series)
        guard series.start > 0 else { return }
        for packets in [totals.sentPackets, totals.receivedPackets] { writer.write(packets) }
        for octets in [totals.sentOctets, totals.receivedOctets] { writer.write(octets) }
    }

    init(from reader: inout WireReader) throws(WireError) {
        last = try reader.value()
        hasFaults = try reader.value()
        series = try reader.value()
        guard series.start > 0 else { return }
        totals = Totals(
            sentPackets: try reader.value(), receivedPackets: try reader.value(), sentOctets: try reader.value(),
            receivedOctets: try reader.value())
    }
}
