// A port's status, load and packet counts over time.

/// What the latest polls of a port show.
package struct PortPoll: Sendable, BitwiseCopyable {
    package enum Status: UInt8, Sendable, BitwiseCopyable { case unknown, up, down, disabled }

    /// The last poll, and the first one with this status. Unit: nanoseconds since the Unix epoch.
    package internal(set) var polled: Int64 = 0, statusSince: Int64 = 0
    /// NaN if unknown. Unit: bits per second.
    package internal(set) var speed = Float.nan, inputRate = Float.nan, outputRate = Float.nan,
        previousOutputRate = Float.nan
    package internal(set) var status = Status.unknown
    /// Whether the status has changed since the first poll.
    package internal(set) var hasChanged = false

    package static var unknown: PortPoll { PortPoll() }

    /// Whether the counters began again, as after a reboot: before the last poll, or before the port was first seen
    /// down.
    package internal(set) var wasReset = false
    /// The `repeatedShare` of the last complete cycle of cached counters; otherwise 0. Snapshots omit it.
    var repeatedShare: UInt8 = 0

    /// The rates to show, corrected for cached counters. They are NaN if the poll has only repeated the counters.
    package var correctedRates: (input: Float, output: Float) {
        if repeatedShare > 0, inputRate == 0, outputRate == 0 { return (.nan, .nan) }
        let factor: Float = 1 - Float(repeatedShare) / Float(CachedCounters.shareScale)
        return (factor * inputRate, factor * outputRate)
    }

    /// The corrected rate of the busier direction, as a share of the speed.
    package var load: Float { Float.maximum(correctedRates.input, correctedRates.output) / speed }
}

/// The two ends of a link are polled at different times, so their counters cannot be compared directly. Each end
/// therefore distributes its packets over the same slots of wall-clock time, by linear interpolation.
package struct PacketSeries: Sendable {
    /// Unicast packets in one slot.
    package struct Packets: Sendable, BitwiseCopyable {
        package var sent: Float = 0, received: Float = 0
    }

    /// One ring per slot length. Every busy port has them, and an array would need a larger header. Sendable because
    /// they are copied before a change, unless they have one owner.
    final class Rings: @unchecked Sendable {
        typealias Slots = InlineArray<39, Packets>

        /// With the object's header.
        static var byteCount: Int { 16 + MemoryLayout<Slots>.size }

        var slots: Slots

        init(_ slots: Slots = Slots(repeating: Packets())) {
            assert(slots.count == levelCount * ringCount, "BUG: the slots do not fit the rings")
            self.slots = slots
        }
    }

    /// nil while the port has been idle.
    var rings: Rings?
    /// The first poll of the uninterrupted series; 0 if the port does not count packets. Unit: nanoseconds since the
    /// Unix epoch.
    package internal(set) var start: Int64 = 0
    /// The longest recent time between two polls; 0 until the port has counted a packet. Unit: seconds.
    package internal(set) var longestInterval: Float = 0

    package static var empty: PacketSeries { PacketSeries() }
    package static let levelCount = 3
    /// Ten complete slots are compared, the other end may be behind, and the newest slot is incomplete.
    static let ringCount = 13

    /// 20, 80 and 320 seconds. Unit: nanoseconds.
    package static func slotLength(level: Int) -> Int64 { 20_000_000_000 << (2 * level) }

    /// The complete slots that are retained, as multiples of their length since the Unix epoch.
    /// - Parameter polled: the port's last poll.
    package func slotNumbers(level: Int, polled: Int64) -> Range<Int64> {
        let length = PacketSeries.slotLength(level: level)
        let current = polled / length
        return start == 0
            ? 0..<0 : min(current, max(start / length + 1, current - Int64(PacketSeries.ringCount - 1)))..<current
    }

    package func packets(inSlot number: Int64, level: Int) -> Packets {
        rings?.slots[PacketSeries.index(number, level: level)] ?? Packets()
    }

    private static func index(_ number: Int64, level: Int) -> Int { level * ringCount + Int(number % Int64(ringCount)) }

    /// Adds the packets between two polls.
    fileprivate mutating func add(_ packets: Packets, from polled: Int64, to arrival: Int64) {
        let interval = Float(arrival - polled)
        longestInterval = max(interval / 1e9, 0.95 * longestInterval)
        if rings == nil, packets.sent + packets.received > 0 { rings = Rings() }
        if !isKnownUniquelyReferenced(&rings) { rings = rings.map { Rings($0.slots) } }
        guard let rings else { return }
        for level in 0..<PacketSeries.levelCount {
            let length = PacketSeries.slotLength(level: level)
            let first = polled / length
            for number in first...arrival / length {
                let index = PacketSeries.index(number, level: level)
                let start = number * length
                let share = Float(min(arrival - start, length) - max(polled - start, 0)) / interval
                if number > first { rings.slots[index] = Packets() }
                rings.slots[index].sent += share * packets.sent
                rings.slots[index].received += share * packets.received
            }
        }
    }
}

/// A shard's state of one port.
struct PortCounters: Sendable {
    /// The counters of one if_counters record. Errors and discards are accounted for, so that they do not appear as
    /// silent loss.
    struct Totals: Sendable {
        var sentPackets: UInt32 = 0, receivedPackets: UInt32 = 0
        var sentOctets: UInt64 = 0, receivedOctets: UInt64 = 0
    }

    var last = PortPoll()
    /// Whether the agent's `faults` has an entry for the port.
    var hasFaults = false
    /// Snapshots omit it.
    var cache = CachedCounters()
    var series = PacketSeries()
    /// Of the last poll; valid if the series has started.
    var totals = Totals()

    /// Unit: nanoseconds.
    private static let intervalMax: Int64 = 300_000_000_000

    /// Passes the load of the last poll to `cache`, and returns its correction.
    mutating func correction(forLoad load: Double) -> Double {
        if load == 0, let completed = cache.repeatedShare { last.repeatedShare = completed }
        let correction: Double = cache.correction(forNext: load)
        if !cache.isCorrecting { last.repeatedShare = 0 }
        return correction
    }

    /// Continues the series with a poll later than the last one, or starts another if the counters were reset.
    /// - Parameter new: nil if the port does not count packets.
    mutating func count(_ new: Totals?, at arrival: Int64) {
        guard let new else {
            series = PacketSeries()
            return
        }
        defer { totals = new }
        guard series.start > 0, arrival - last.polled <= PortCounters.intervalMax,
            let sent = growth(new.sentPackets &- totals.sentPackets, octets: (totals.sentOctets, new.sentOctets)),
            let received = growth(
                new.receivedPackets &- totals.receivedPackets, octets: (totals.receivedOctets, new.receivedOctets))
        else {
            series = PacketSeries(start: arrival)
            return
        }
        guard new.sentPackets | new.receivedPackets != 0 || series.rings != nil else { return }
        series.add(PacketSeries.Packets(sent: sent, received: received), from: last.polled, to: arrival)
    }

    /// nil if the counters were reset, or if the 32-bit packet counter may have wrapped more than once.
    private func growth(_ packets: UInt32, octets: (old: UInt64, new: UInt64)) -> Float? {
        guard octets.new >= octets.old, packets <= Int32.max else { return nil }
        // More octets than 2^32 of the smallest frames have, and too many for this number of the largest ones.
        let grown = octets.new - octets.old
        return grown >> 38 > 0 && grown >> 14 > packets ? nil : Float(packets)
    }
}
