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
        if writer.format == .positional { forwarding.writePacked(into: &writer) } else { writer.write(forwarding) }
        writer.write(rewrites, tag: .samplesBeforeRewrite)
        writer.write(headers, tag: .headerCheck)
    }

    init(from reader: inout WireReader, _ bounds: AgentBounds) throws(WireError) {
        (counters, frames) = (try reader.value(), try reader.value())
        faults = try reader.value()
        lldp = try reader.value()
        lacp = try reader.value()
        adapters = try reader.value()
        pollingInterval = try reader.time()
        forwarding = try reader.format == .positional ? Forwarding(packedIn: &reader) : reader.value()
        rewrites = try reader.value(RewriteCheck.self, tag: .samplesBeforeRewrite)
        headers = try reader.value(HeaderCheck.self, tag: .headerCheck)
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

/// The four states are two flags, which 0.2 reads as "has sampled" and "forwards".
extension FabricObservations.Forwarding {
    func writePacked(into writer: inout WireWriter) {
        writer.write(self == .absent || self == .reported)
        writer.write(self == .inferred || self == .reported)
    }

    init(packedIn reader: inout WireReader) throws(WireError) {
        switch (try reader.value(Bool.self), try reader.value(Bool.self)) {
        case (false, false): self = .unknown
        case (true, false): self = .absent
        case (false, true): self = .inferred
        case (true, true): self = .reported
        }
    }
}
