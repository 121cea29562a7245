// What queries read of an hour. The loops over its slots are here, where the accessors of the format are inlined.

extension PortHour {
    /// The rates of a slot in bytes per second, and the covered seconds that were selected of it.
    package typealias Slot = (start: Int64, input: Float, output: Float, seconds: Double, isCoarse: Bool)

    /// An entirely covered hour with steady rates, and without a known speed.
    package init(ifIndex: UInt32, steadyInput: Float, steadyOutput: Float) {
        self.init(
            ifIndex: ifIndex, speed: 0, input: Rates { _ in steadyInput }, output: Rates { _ in steadyOutput },
            covers: InlineArray(repeating: .entire))
    }

    /// The highest rate of both directions.
    package var peak: Float { max(input.peak, output.peak) }
    /// The highest rate that a poll can show at its speed; nil if the speed means nothing.
    package var capacity: Float? { PortRates.capacity(megabits: speed) }

    package func hasData(during times: Range<Int64>) -> Bool {
        Self.slots.contains { covers[$0].seconds > 0 && Self.interval(of: $0, inHourOf: times).overlaps(times) }
    }

    package func hasRejectedPoll(during times: Range<Int64>) -> Bool {
        Self.slots.contains { covers[$0].hasRejectedPoll && Self.interval(of: $0, inHourOf: times).overlaps(times) }
    }

    /// - Parameter read: the times of the hour that this source reads, whatever the query selects of them.
    package func forEachSlot(during times: Range<Int64>, read: Intervals, _ body: (Slot) -> Void) {
        let first = Self.interval(of: 0, inHourOf: times)
        for slot in Self.slots where covers[slot].seconds > 0 {
            let cover = covers[slot]
            let interval = first.shifted(by: Int64(slot) * Self.slotLength)
            let seconds = cover.seconds(during: times, of: interval, read: read)
            guard seconds > 0 else { continue }
            body((interval.lowerBound, input[slot], output[slot], seconds, cover.isCoarse))
        }
    }

    @inline(__always)
    private static func interval(of slot: Int, inHourOf times: Range<Int64>) -> Range<Int64> {
        (0..<slotLength).shifted(by: interval(at: times.lowerBound).lowerBound + Int64(slot) * slotLength)
    }

    /// A time at which the port had its ifIndex. Slots may be covered only in part, but a boundary between two covered
    /// ones is certain. A single slot is covered towards the edge of the hour, if the port exists beyond it.
    package func coveredTime(inHourOf time: Int64) -> Int64 {
        let start = PortHour.interval(at: time).lowerBound
        let first = PortHour.slots.first { covers[$0].seconds > 0 } ?? 0
        let slot = PortHour.slots(overlapping: PortHour.interval(at: time))[first]
        if let known = covers[first].coveredTime(in: slot) { return known }
        let isOnlySlot: Bool = PortHour.slots.count { covers[$0].seconds > 0 } == 1
        guard isOnlySlot else { return slot.upperBound }
        // The poll across a renumbering is left out, which leaves room for the rounding of a position.
        return covers[first].latestStart(in: slot) ?? (first == 0 ? start : slot.upperBound)
    }
}
