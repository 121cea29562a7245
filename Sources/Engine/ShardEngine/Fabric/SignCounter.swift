// Counts an agent's `ForwardingSigns`. A sign only causes a scan, so it may be wrong, but must be cheap and early.

internal import AgentRecords

struct SignCounter {
    /// The number of the current period since the Unix epoch.
    private var period: UInt32 = 0
    private var current = ForwardingSigns(), previous = ForwardingSigns()

    /// Unit: nanoseconds.
    private static var periodLength: Int64 { 20_000_000_000 }
    /// Packets in a period. One sample counts for at most an eighth of that, whatever the sampling rate is.
    private static var floodsMin: UInt32 { 1_000 }
    private static var discardsMin: UInt32 { 3 }
    /// Hardly any path ends with these TTLs, but half of the packets in a routing loop have them.
    private static var lowTTLs: Range<UInt8> { 2..<28 }
    /// More than control traffic. Unit: bits per second.
    private static var busyRateMin: Float { 100e3 }
    /// The discard reason of an access list (sFlow version 5, section 5).
    private static var aclReason: UInt32 { 258 }

    /// nil if there are too few of each kind.
    func signs(at now: Int64) -> ForwardingSigns? {
        var counter: SignCounter = self
        counter.advance(to: now)
        func level(_ sign: (ForwardingSigns) -> UInt32, from minimum: UInt32) -> UInt32 {
            let count: UInt32 = max(sign(counter.current), sign(counter.previous))
            return count < minimum ? 0 : count
        }
        var signs = ForwardingSigns()
        signs.floods = level({ $0.floods }, from: Self.floodsMin)
        signs.discards = level({ $0.discards }, from: Self.discardsMin)
        signs.circulation = level({ $0.circulation }, from: 1)
        return signs == ForwardingSigns() ? nil : signs
    }

    private mutating func advance(to now: Int64) {
        let number = UInt32(clamping: now / Self.periodLength)
        guard number > period else { return }
        previous = number == period + 1 ? current : ForwardingSigns()
        current = ForwardingSigns()
        period = number
    }

    private static func add(_ amount: Double, to count: inout UInt32) {
        if amount > 0 { count = UInt32(min(Double(count) + amount, Double(UInt32.max))) }
    }

    // MARK: Packet samples

    /// For each sample whose output is not a single port. Format 1 is a discard, and format 2 a flood.
    @inline(never)
    mutating func note(outputFormat format: UInt32, value: UInt32, samplingRate: UInt32, at now: Int64) {
        advance(to: now)
        if format == 1, value != Self.aclReason { Self.add(1, to: &current.discards) }
        if format == 2 { Self.add(Double(min(samplingRate, Self.floodsMin / 8)), to: &current.floods) }
    }

    /// For agents that report neither floods nor broadcast counters. Few samples are inspected, so two suffice.
    mutating func noteInspectedBroadcast(at port: PortPoll, now: Int64) {
        guard port.inputRate >= Self.busyRateMin else { return }
        advance(to: now)
        Self.add(Double(Self.floodsMin / 2), to: &current.floods)
    }

    mutating func note(inspectedTTL ttl: UInt8, at now: Int64) {
        guard Self.lowTTLs.contains(ttl) else { return }
        advance(to: now)
        Self.add(1, to: &current.circulation)
    }

    // MARK: Counters

    mutating func note(floodedPackets count: Double, at now: Int64) {
        guard count > 0 else { return }
        advance(to: now)
        Self.add(count, to: &current.floods)
    }

    /// Unit of both rates: packets per second.
    mutating func note(inputDiscards rate: Double, of all: Double, at now: Int64) {
        guard CounterLimits.blackHole.isReached(by: rate, of: all) else { return }
        advance(to: now)
        Self.add(max(rate, Double(Self.discardsMin)), to: &current.discards)
    }

    /// A switch with many ports inspects each only about once a minute, so its counters may show a routing loop sooner.
    mutating func note(routedPort poll: PortPoll, at now: Int64) {
        let hasSurged: Bool = poll.outputRate > 2 * poll.previousOutputRate && poll.outputRate >= Self.busyRateMin
        guard hasSurged, abs(poll.inputRate - poll.outputRate) < poll.outputRate / 5 else { return }
        advance(to: now)
        Self.add(1, to: &current.circulation)
    }
}
