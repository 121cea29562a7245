// A port's status, load and packet counts over time.

internal import AgentRecords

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
