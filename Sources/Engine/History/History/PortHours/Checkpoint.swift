// The octet counters of a port. Polls store only rates, so the history also has one checkpoint per port and hour, and
// one wherever polls resume. The counters at any other time follow from the rates since then.

internal import AgentRecords
package import Bytes
package import Wire

/// Received and sent.
package typealias OctetCounts = SIMD2<Double>

/// The payload of an entry is a sequence of these, as they are in memory (little-endian).
package struct Checkpoint: BitwiseCopyable, Sendable {
    /// The counters at the start of a poll, which is also the start of a rollup. A double is within 1 kB of any
    /// counter.
    private let input: Double, output: Double
    let ifIndex: UInt32
    /// The length of that poll, and the agent's uptime at its end. Unit: milliseconds.
    private let duration: UInt32, uptime: UInt32
    /// The highest rate that the port can have carried in the preceding gap; 0 if there was none. Unit: bytes per
    /// second.
    package let gapRateMax: Float

    /// For ports without a credible speed: 100 Gbit/s.
    private static var defaultRateMax: Float { 12.5e9 }

    /// nil unless one is due.
    @inline(__always)
    init?(_ poll: PortReading, at arrival: Int64, uptime: UInt32) {
        let beginsHour = arrival % PortHour.length < poll.interval
        guard let end = poll.octets, beginsHour || poll.followsGap else { return nil }
        let rates = PortRates(octets: (poll.values[0], poll.values[1]), utilizations: (poll.values[4], poll.values[5]))
        duration = UInt32(clamping: (poll.interval + PortPoint.millisecond / 2) / PortPoint.millisecond)
        input = Double(end.x) - Double(rates.input) * Double(duration) / 1e3
        output = Double(end.y) - Double(rates.output) * Double(duration) / 1e3
        ifIndex = poll.ifIndex
        self.uptime = uptime
        let capacity = PortRates.capacity(megabits: rates.megabits) ?? Self.defaultRateMax
        gapRateMax = poll.followsGap ? max(capacity, 2 * rates.larger) : 0
    }

    package func reading(arrival: Int64) -> CounterValue {
        CounterValue(
            time: max(0, arrival - Int64(duration) * PortPoint.millisecond), octets: OctetCounts(input, output))
    }

    package func bootTime(arrival: Int64) -> Int64 { arrival - Int64(uptime) * PortPoint.millisecond }
}

package struct CounterValue: Sendable {
    package var time: Int64
    package var octets: OctetCounts

    package init(time: Int64, octets: OctetCounts) {
        self.time = time
        self.octets = octets
    }
}

extension HistorySnapshot {
    /// - Returns: the times that could not be read.
    package func readCheckpoints(
        in arrivals: Range<Int64>, agents: Set<IPAddress>?, isCancelled: () -> Bool,
        _ body: (PortID, _ arrival: Int64, Checkpoint) -> Void
    ) -> Intervals {
        var rows = Buffer()
        let parts = [Part(layer: Layer.checkpoints, interval: arrivals)]
        return HistorySnapshot(self).read(parts, agents: agents, isCancelled: isCancelled) { entry, payload, _ in
            rows.removeAll()
            rows.append(bytes: payload)
            for index in 0..<rows.count / MemoryLayout<Checkpoint>.size {
                let checkpoint: Checkpoint = rows[row: index]
                body(PortID(agent: entry.agent, ifIndex: checkpoint.ifIndex), entry.arrival, checkpoint)
            }
        }
    }
}

extension CounterValue: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(time)
        writer.write(octets.x)
        writer.write(octets.y)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        time = Int64(try reader.integer(in: 0...Int(historyTimeMax)))
        octets = OctetCounts(try reader.number(), try reader.number())
    }
}
