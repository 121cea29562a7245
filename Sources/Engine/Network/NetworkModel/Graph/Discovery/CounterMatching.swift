// Finds a link whose traffic was sampled in one direction only, or too rarely. The source MAC address names the
// neighbor, and packet counters show which of its ports is the other end: the only one that has sent what this port has
// received, and the reverse.

internal import AgentRecords
internal import Bytes

/// A port that receives routed packets from another switch.
struct UnresolvedPort {
    let end: Endpoint
    /// Index in the inventory's `devices`.
    let neighbor: Int
    /// The neighbor's port that receives the same addresses in the opposite direction.
    let mirror: Endpoint?
}

struct CounterMatching {
    let inventory: Inventory
    let stored: StoredInventory
    /// The links that are confirmed or stored.
    let links: LinkTable

    /// Fewer may agree by chance.
    private static let packetsMin = 16.0
    /// Bounds the time.
    private static let candidatesMax = 1_024

    /// Whether other evidence has resolved a port.
    func isLinked(_ end: Endpoint) -> Bool {
        links[at: end].map { !$0.isRemembered && $0.evidence[0].kind != .counters } ?? false
    }

    private func isStored(_ a: Endpoint, _ b: Endpoint) -> Bool {
        stored.link(startingAt: inventory.switchPort(min(a, b)))?.peerPort == inventory.switchPort(max(a, b))
    }

    /// - Parameter ports: all that receive from the neighbor.
    func proposals(of ports: [UnresolvedPort], to neighbor: Int) -> [LinkProposal] {
        let all = inventory.devices[neighbor].ports
        let unsampled = all.indices.filter { all[$0].frames.samples == 0 && all[$0].aggregation == nil }
            .compactMap { counts(Endpoint(device: neighbor, ifIndex: all[$0].ifIndex)) }
        guard unsampled.count <= CounterMatching.candidatesMax else { return [] }
        // Where loads are similar, a loss on the real link could leave only a wrong port. That one also matches its own
        // peer.
        var claims = UniqueIndex<Endpoint, Endpoint>()
        var found: [(port: UnresolvedPort, peer: Endpoint)] = []
        for port in ports {
            guard let own = counts(port.end) else { continue }
            let matches = matches(of: own, among: port.mirror.flatMap(counts).map { unsampled + [$0] } ?? unsampled)
            let convincing = matches.filter { isConvincing(own, $0) }
            for match in convincing { claims.add(match.end, port.end) }
            if matches.count == 1, let match = convincing.first { found.append((port, match.end)) }
        }
        return found.compactMap { port, peer in
            // Too weak to contradict a configured link.
            guard claims[peer] != nil,
                inventory.configuredLinkNames(at: port.end) == inventory.configuredLinkNames(at: peer)
            else { return nil }
            guard let frames = inventory[port.end]?.frames else { return nil }
            let addresses = (frames.pair.local, frames.pair.remote)
            let evidence = LinkEvidence(kind: .counters, seen: frames.seen, addresses: addresses)
            return LinkProposal(origin: port.end, target: peer, evidence: evidence)
        }
    }

    /// nil for a LAG, and for a port that has a link or does not count packets.
    private func counts(_ end: Endpoint) -> PacketCounts? {
        guard !isLinked(end), inventory.lags[end] == nil, let port = inventory.series(end), port.series.start > 0 else {
            return nil
        }
        return PacketCounts(end, port.series, polled: port.polled)
    }

    /// The candidates that the counters do not rule out. Of several, those that pass stricter tests.
    private func matches(of own: PacketCounts, among candidates: [PacketCounts]) -> [PacketCounts] {
        func isPossible(_ other: PacketCounts) -> Bool {
            own.packetsMatched(by: other, slack: LossWindow.stalenessSeconds) != nil
        }
        if let known = candidates.first(where: { isStored(own.end, $0.end) }), isPossible(known) {
            return [known]
        }
        guard own.total.map({ $0.sum() >= CounterMatching.packetsMin }) ?? true else { return [] }
        let close = candidates.filter { own.packetsMatched(by: $0, slack: PacketCounts.noSlack) != nil }
        let possible = close.isEmpty ? candidates.filter(isPossible) : close
        let equal = possible.filter(own.hasTotal(of:))
        return equal.isEmpty ? possible : equal
    }

    /// A link that was found earlier remains while it is idle.
    private func isConvincing(_ own: PacketCounts, _ other: PacketCounts) -> Bool {
        if isStored(own.end, other.end) || own.hasTotal(of: other) { return true }
        guard own.hasRates(of: other) else { return false }
        return own.packetsMatched(by: other, slack: LossWindow.stalenessSeconds) ?? 0 >= CounterMatching.packetsMin
            || own.packetsMatched(by: other, slack: PacketCounts.noSlack) ?? 0 >= CounterMatching.packetsMin
    }
}

/// A port's packet series up to its last poll.
private struct PacketCounts {
    let end: Endpoint
    private let series: PacketSeries
    private let polled: Int64
    /// Sent and received since the series began; nil if its first slots may no longer be retained.
    private(set) var total: SIMD2<Double>?

    /// Ignores that polls are slightly late. Unit: seconds.
    static let noSlack = -1.0

    init(_ end: Endpoint, _ series: PacketSeries, polled: Int64) {
        self.end = end
        self.series = series
        self.polled = polled
        let level = PacketSeries.levelCount - 1
        let length = PacketSeries.slotLength(level: level)
        let first = series.start / length
        guard (0...Int64(LossWindow.lengths[1])).contains(polled / length - first) else { return }
        total = (first...polled / length).reduce(SIMD2<Double>()) { sum, number in
            let packets = series.packets(inSlot: number, level: level)
            return sum + SIMD2(Double(packets.sent), Double(packets.received))
        }
    }

    private func packets(inSlot number: Int64, level: Int, isSent: Bool) -> Double {
        let packets = series.packets(inSlot: number, level: level)
        return Double(isSent ? packets.sent : packets.received)
    }

    /// The two ends of a link count a packet less than one polling interval apart.
    /// - Parameter slack: added to that interval. Unit: seconds.
    /// - Returns: the most packets that could be compared in one direction; nil if the ports cannot be the ends of one
    ///   link.
    func packetsMatched(by other: PacketCounts, slack: Double) -> Double? {
        let seconds = Double(max(series.longestInterval, other.series.longestInterval)) + slack
        // An interval from another process is not validated.
        guard seconds < 3_600 else { return nil }
        var most = 0.0
        for level in 0..<PacketSeries.levelCount {
            if series.slotNumbers(level: level, polled: polled).isEmpty { break }
            let margin = Int64((max(seconds, 1) * 1e9 / Double(PacketSeries.slotLength(level: level))).rounded(.up))
            for direction in 0..<2 {
                guard let here = packetsCovered(by: other, isSent: direction == 0, level: level, margin: margin),
                    let there = other.packetsCovered(by: self, isSent: direction != 0, level: level, margin: margin)
                else { return nil }
                most = max(most, min(here, there))
            }
        }
        return most
    }

    /// nil if any run of slots has more packets than the other port has in that run and `margin` slots on either side.
    private func packetsCovered(by other: PacketCounts, isSent: Bool, level: Int, margin: Int64) -> Double? {
        let own = series.slotNumbers(level: level, polled: polled)
        let others = other.series.slotNumbers(level: level, polled: other.polled)
        // Devices count a few frames differently.
        func cover(_ number: Int64) -> Double { 1.001 * other.packets(inSlot: number, level: level, isSent: !isSent) }
        var total = 0.0
        var excess = -Double.infinity
        for number in stride(
            from: max(own.lowerBound, others.lowerBound + margin), to: min(own.upperBound, others.upperBound - margin),
            by: 1)
        {
            let count = packets(inSlot: number, level: level, isSent: isSent)
            // The largest excess of a run that ends here: either it begins here, or it continues one.
            let beginning = (number - margin..<number + margin).reduce(0) { $0 - cover($1) }
            excess = max(excess, beginning) + count - cover(number + margin)
            guard excess < 1 else { return nil }
            total += count
        }
        return total
    }

    /// Polls at different times explain a difference only as far as the traffic varies, so steady rates must be nearly
    /// equal.
    func hasRates(of other: PacketCounts) -> Bool {
        let slots = series.slotNumbers(level: 0, polled: polled).clamped(
            to: other.series.slotNumbers(level: 0, polled: other.polled))
        let seconds = Double(max(series.longestInterval, other.series.longestInterval)) + LossWindow.stalenessSeconds
        let uncertainSlots = 2 * seconds * 1e9 / Double(PacketSeries.slotLength(level: 0))
        return slots.count >= 3
            && [true, false].allSatisfy { isSent in
                let here = slots.map { packets(inSlot: $0, level: 0, isSent: isSent) }
                let there = slots.map { other.packets(inSlot: $0, level: 0, isSent: !isSent) }
                let spread = [here, there].map { ($0.max() ?? 0) - ($0.min() ?? 0) }.max() ?? 0
                let sum = here.reduce(0, +)
                return abs(sum - there.reduce(0, +)) <= uncertainSlots * spread + 0.002 * sum + 2
            }
    }

    /// True for a link that was idle at the first and the last polls of its ends. It covers slots that are too new to
    /// be compared.
    func hasTotal(of other: PacketCounts) -> Bool {
        guard let total, let others = other.total else { return false }
        return abs(total.x - others.y) < 0.5 && abs(total.y - others.x) < 0.5
    }
}
