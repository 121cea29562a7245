// Decides for each hour whether a LAG counts in a sum, or its members.
//
// The members are preferred: they have the traffic from before the LAG existed, and their counters do not jump when it
// changes. The LAG counts where it has more traffic than they do, as when some of them are not polled. Where an agent
// omits the members, all other selected ports stand in for them, and the row has a warning.

internal import Bytes
internal import History
internal import Labels

struct LAGChoice {
    private struct Bundle: Hashable {
        let group: Int
        let agent: IPAddress
        /// See ``LAGRole/lag``.
        let lag: UInt32?
    }

    private let lags: DatedLAGs
    /// The times at which the LAG counts, and those at which it is unknown whether it should.
    private var timesOfLAG: [Bundle: Intervals] = [:], ambiguousTimes: [Bundle: Intervals] = [:]

    /// So many hours of bundles take about 30 MB.
    private static let comparisonsMax = 100_000

    /// - Parameters:
    ///   - comparesBriefSlots: for sums of polls, which include slots that are too brief for a bill.
    ///   - read: visits the pieces of some agents.
    init(
        _ lags: DatedLAGs, in interval: Range<Int64>, comparesBriefSlots: Bool,
        read: ([IPAddress], (UsagePiece) -> Void) -> Void
    ) {
        self.lags = lags
        for agents in batches(hourCount: interval.count / Int(PortHour.length) + 2) {
            var hours: [Bundle: [Int64: HourComparison]] = [:]
            read(agents) { [wanted = Set(agents)] piece in
                guard wanted.contains(piece.agent.address) else { return }
                let hour = PortHour.interval(at: piece.times.lowerBound).lowerBound
                for case (let times, let role?) in roles(of: piece) ?? [] {
                    hours[bundle(of: piece, role), default: [:]][hour, default: HourComparison()]
                        .add(piece.limited(to: times), isMember: role.isMember, comparesBriefSlots: comparesBriefSlots)
                }
            }
            for (bundle, comparisons) in hours {
                for (hour, comparison) in comparisons { decide(bundle, PortHour.interval(at: hour), comparison) }
            }
        }
    }

    /// Frames are sorted by the hash of the agent, so a batch reads little of the others.
    private func batches(hourCount: Int) -> [[IPAddress]] {
        var batches: [[IPAddress]] = []
        var room = 0
        for (agent, lagCount) in lags.lagCounts.ordered(by: { $0.key.stableHash < $1.key.stableHash }) {
            if room <= 0 {
                batches.append([])
                room = Self.comparisonsMax
            }
            batches[batches.count - 1].append(agent)
            room -= lagCount * hourCount
        }
        return batches
    }

    /// nil if the agent of the piece has never had a LAG.
    private func roles(of piece: UsagePiece) -> [(times: Range<Int64>, value: LAGRole?)]? {
        lags.role(of: piece.hour.ifIndex, at: piece.agent.address)?.clamped(to: piece.times).periods
    }

    private func bundle(of piece: UsagePiece, _ role: LAGRole) -> Bundle {
        Bundle(group: piece.group, agent: piece.agent.address, lag: role.lag)
    }

    private mutating func decide(_ bundle: Bundle, _ hour: Range<Int64>, _ comparison: HourComparison) {
        let slots = PortHour.slots(overlapping: hour)
        for slot in comparison.slotsOfLAG { timesOfLAG[bundle, default: Intervals()].insert(slots[slot]) }
        if bundle.lag == nil, comparison.isAmbiguous { ambiguousTimes[bundle, default: Intervals()].insert(hour) }
    }

    /// Calls `body` with the parts of a piece, each of which is repeated or not.
    func mark(_ piece: UsagePiece, _ body: (UsagePiece) -> Void) {
        guard let periods = roles(of: piece) else { return body(piece) }
        for (times, role) in periods {
            var part = piece.limited(to: times)
            // A port that is not known to be a member may have traffic of its own.
            guard let role, role.lag != nil || !role.isMember else {
                body(part)
                continue
            }
            let bundle = bundle(of: piece, role)
            let ofLAG = timesOfLAG[bundle]?.clamped(to: part.times) ?? Intervals()
            part.isAmbiguous = ambiguousTimes[bundle]?.overlaps(part.times) ?? false
            part.isRepeated = role.isMember
            for range in ofLAG.ranges { body(part.limited(to: range)) }
            part.isRepeated.toggle()
            for range in Intervals(part.times).subtracting(ofLAG).ranges { body(part.limited(to: range)) }
        }
    }
}

/// The rates of a LAG and of its members in the slots of one hour.
private struct HourComparison {
    private struct Side {
        /// The rates of the ports that cover most of a slot.
        var rates = InlineArray<12, SIMD2<Float>>(repeating: .zero)
        /// Whether any port covers most of each slot, and any part of it.
        var hasRate = InlineArray<12, Bool>(repeating: false), hasData = InlineArray<12, Bool>(repeating: false)
        var hasTraffic = false

        mutating func add(_ slot: SlotRates, comparesBriefSlots: Bool) {
            let index = Int(slot.start % PortHour.length / PortHour.slotLength)
            hasData[index] = true
            if max(slot.input, slot.output) > HourComparison.idleRate { hasTraffic = true }
            guard slot.isMostOfSlot || comparesBriefSlots else { return }
            hasRate[index] = true
            rates[index] += SIMD2(slot.input, slot.output)
        }

        func exceeds(_ other: Side, in slot: Int) -> Bool {
            any(rates[slot] .> other.rates[slot] * HourComparison.tolerance + HourComparison.idleRate)
        }
    }

    private var lag = Side(), members = Side()

    /// The ports are polled at different moments, so their five-minute rates differ by up to this factor.
    private static let tolerance: Float = 1.05
    /// LACP and LLDP count only at members. Unit: bytes per second.
    private static let idleRate: Float = 1_000

    mutating func add(_ piece: UsagePiece, isMember: Bool, comparesBriefSlots: Bool) {
        piece.forEachSlot { slot in
            if isMember {
                members.add(slot, comparesBriefSlots: comparesBriefSlots)
            } else {
                lag.add(slot, comparesBriefSlots: comparesBriefSlots)
            }
        }
    }

    /// A single slot proves nothing: the LAG may have changed in it.
    private func holdsMostly(_ condition: (_ slot: Int) -> Bool) -> Bool {
        let compared = PortHour.slots.filter { lag.hasRate[$0] }
        return 2 * compared.count(where: condition) > compared.count
    }

    var slotsOfLAG: [Int] {
        guard members.hasTraffic || !lag.hasTraffic else { return PortHour.slots.filter { lag.hasData[$0] } }
        let hasMore = holdsMostly { lag.exceeds(members, in: $0) }
        return PortHour.slots.filter { hasMore && lag.hasRate[$0] || lag.hasData[$0] && !members.hasData[$0] }
    }

    /// Even equal rates prove nothing, since ECMP gives them to independent ports.
    var isAmbiguous: Bool { lag.hasTraffic && members.hasTraffic }
}
