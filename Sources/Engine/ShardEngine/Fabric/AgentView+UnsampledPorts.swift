// The ports at which sampling is disabled: their counters show so many packets that samples would have been due.

internal import AgentRecords

extension AgentView {
    /// A port that samples has none of so many once in 160,000 times.
    private static let dueSamplesMin: Float = 12
    /// Only some samples are inspected, so `PortFrames.seen` can be this old at a busy port. Unit: nanoseconds.
    private static let inspectionDelayMax: Int64 = 300_000_000_000
    /// Such ports are never sampled, and forward nothing.
    private static let managementPrefixes = ["mgmt", "management", "fxp", "em0", "me0", "vme"]

    /// - Parameters:
    ///   - series: those of its packet samples.
    ///   - names: from `readInterfaceNames`.
    func unsampledPorts(besides series: [Int], names: [String?]) -> [UInt32] {
        let directions = agent.sampledDirections
        guard directions.ingress || directions.egress else { return [] }
        var isSampled = agent.sources.indices.map(agent.instanceTable.sampledPorts.includes)
        var samplingRate: UInt32 = 0
        for index in series {
            samplingRate = max(samplingRate, agent.instanceTable.samplingRate(of: index))
            if agent.expectsSamples(ofSeries: index) { isSampled[agent.instanceTable.source(of: index)] = true }
        }
        guard samplingRate > 0 else { return [] }
        let packetsMin = Self.dueSamplesMin * Float(samplingRate)
        let busy = agent.fabric.counters.indices.filter {
            !isSampled[$0] && packetsSinceSample(atSource: $0, isInput: directions.ingress) >= packetsMin
        }
        return busy.filter { !isManagementPort($0, names: names) }.compactMap(ifIndex(ofSource:))
    }

    /// As far as the last hour shows them.
    private func packetsSinceSample(atSource source: Int, isInput: Bool) -> Float {
        let port = agent.fabric.counters[source]
        guard port.series.rings != nil else { return 0 }
        let seen = source < agent.fabric.frames.count ? agent.fabric.frames[source].seen : 0
        let start = seen > 0 ? seen + Self.inspectionDelayMax : 0
        var most: Float = 0
        for level in 0..<PacketSeries.levelCount {
            var sum: Float = 0
            for slot in port.series.slotNumbers(level: level, polled: port.last.polled) {
                guard slot * PacketSeries.slotLength(level: level) >= start else { continue }
                let packets = port.series.packets(inSlot: slot, level: level)
                sum += isInput ? packets.received : packets.sent
            }
            most = max(most, sum)
        }
        return most
    }

    private func isManagementPort(_ source: Int, names: [String?]) -> Bool {
        guard source < names.count, let name = names[source]?.lowercased() else { return false }
        guard name == "eth0" else { return Self.managementPrefixes.contains(where: name.hasPrefix) }
        return names.contains { Self.switchPortPrefixes.contains(where: ($0 ?? "").hasPrefix) }
    }
}
