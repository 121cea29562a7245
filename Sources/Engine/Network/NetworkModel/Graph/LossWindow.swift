// Compares the packets that one end of a link has sent with those that the other end has received.
//
// The ends are polled at different times, and nothing is known about when the packets between two polls were sent. So
// the counts may differ by the traffic of one polling interval. That difference does not accumulate, but loss does: a
// longer window shows a smaller loss.

internal import AgentCoverage
internal import AgentRecords
internal import Bytes

/// One direction of a link over one window.
package struct LossWindow: Sendable {
    /// Unit: nanoseconds since the Unix epoch.
    package let start: Int64, end: Int64
    /// Packets. `lost` is negative if more were received than sent.
    package let sent: Double, lost: Double
    /// The smallest loss that the times of the polls cannot explain. Unit: packets.
    package let detectable: Double
    /// Whether the difference grows with the traffic throughout the window. A burst between two polls shifts it only
    /// once.
    package let isSustained: Bool
    /// When packets were lost. A window can show a loss that fills only a part of it.
    package let lossyPeriod: Range<Int64>

    /// Unit: slots.
    package static let lengths = [6, 10], count = lengths.count * PacketSeries.levelCount
    /// Agents report cached counters (Cumulus Linux is up to four seconds behind), and delay a sample by up to a
    /// second.
    package static let stalenessSeconds = 5.0
    /// Devices count a few frames differently.
    private static let packetsMin = 100.0, shareMin = 0.001

    package var seconds: Double { Double(end - start) / 1e9 }

    /// - Parameters:
    ///   - slots: the packets sent and received in each slot, oldest first.
    ///   - pollingSeconds: the longer interval of the two ends.
    ///   - missing: the part of the last slot that lies after `end`. Unit: nanoseconds.
    package init(
        _ slots: ArraySlice<(sent: Double, received: Double)>, end: Int64, slotLength: Int64, pollingSeconds: Double,
        missing: Int64 = 0
    ) {
        var sent = 0.0
        var lost = 0.0
        var peak = 0.0
        var thirds = SIMD3<Double>()
        var sentInThirds = SIMD3<Double>()
        var lengths = SIMD3<Double>(0, 0, -Double(missing))
        for (index, slot) in slots.enumerated() {
            sent = sent + slot.sent
            lost = lost + slot.sent - slot.received
            peak = max(peak, slot.sent, slot.received)
            // The same as `3 * index / slots.count`, whose division takes longer than the rest of the loop.
            let third = 3 * index < slots.count ? 0 : 3 * index < 2 * slots.count ? 1 : 2
            thirds[third] += slot.sent - slot.received
            sentInThirds[third] += slot.sent
            lengths[third] += Double(slotLength)
        }
        // How far the difference strays from a constant share of the traffic.
        var residual = 0.0
        var lowest = 0.0
        var highest = 0.0
        for slot in slots {
            residual += slot.sent - slot.received - (sent > 0 ? lost * slot.sent / sent : lost / Double(slots.count))
            (lowest, highest) = (min(lowest, residual), max(highest, residual))
        }
        start = end + missing - Int64(slots.count) * slotLength
        self.end = end
        self.sent = sent
        self.lost = lost
        let timing = (pollingSeconds + LossWindow.stalenessSeconds) * peak / (Double(slotLength) / 1e9)
        detectable = max(timing, LossWindow.packetsMin, LossWindow.shareMin * sent)
        // A window with a partial slot begins with the series, so it would report a later loss as older and smaller
        // than it is.
        isSustained = (thirds / lost).min() >= 0.1 && lost.magnitude > (missing > 0 ? 8 : 2) * (highest - lowest)
        let margins = LossWindow.losslessMargins(shares: thirds / sentInThirds, lengths: lengths)
        lossyPeriod = start + margins.before..<max(start + margins.before, end - margins.after)
    }

    /// The times of the polls move packets between neighboring slots, so no slot can be judged alone. But a third of
    /// the window that has half the loss ratio of the worst third was lossy for half of its time.
    private static func losslessMargins(shares: SIMD3<Double>, lengths: SIMD3<Double>) -> (before: Int64, after: Int64)
    {
        // The ratio of a third without traffic is undefined.
        let shares = shares.replacing(with: 0, where: .!(shares .> 0)).clamped(lowerBound: .zero, upperBound: .one)
        let highest = shares.max()
        guard highest > 0, let worst = shares.indices.first(where: { shares[$0] == highest }) else { return (0, 0) }
        let lossless = lengths * (1 - shares / highest)
        func sum(_ thirds: Range<Int>) -> Int64 { thirds.reduce(0) { $0 + Int64(lossless[$1]) } }
        return (sum(0..<worst), sum(worst + 1..<3))
    }
}

/// A window in half the memory. Twelve are retained for each link.
package struct CompactLossWindow: Sendable {
    /// Relative to a time that the owner retains. Unit: milliseconds.
    fileprivate let end: Int32, length: Int32
    fileprivate let sent: Float, lost: Float, detectable: Float

    package init(_ window: LossWindow, relativeTo time: Int64) {
        end = Int32(clamping: window.end / Nanoseconds.millisecond - time / Nanoseconds.millisecond)
        length = Int32(clamping: (window.end - window.start) / Nanoseconds.millisecond)
        sent = Float(window.sent)
        lost = Float(window.lost)
        detectable = Float(window.detectable)
    }
}

extension LossWindow {
    /// It can show that a loss has ended, but is no evidence of a sustained one.
    package init(_ compact: CompactLossWindow, relativeTo time: Int64) {
        end = (time / Nanoseconds.millisecond + Int64(compact.end)) * Nanoseconds.millisecond
        start = end - Int64(compact.length) * Nanoseconds.millisecond
        sent = Double(compact.sent)
        lost = Double(compact.lost)
        detectable = Double(compact.detectable)
        isSustained = false
        lossyPeriod = start..<max(start, end)
    }
}

extension Inventory {
    func hasSeries(_ end: Endpoint) -> Bool {
        !devices[end.device].series.isEmpty || lags[end]?.allSatisfy { farSeries[$0] != nil } ?? (farSeries[end] != nil)
    }

    /// The loss windows, from the shortest to the longest; empty if the ends cannot be compared.
    package func lossWindows(from sender: Endpoint, to receiver: Endpoint) -> [LossWindow] {
        // Servers count offloaded segments as one packet, and the members of an MLAG lead to different switches.
        guard !devices[sender.device].isHost, !devices[receiver.device].isHost else { return [] }
        var ports: [(series: PacketSeries, polled: Int64)] = []
        ports.reserveCapacity(2)
        appendSeries(of: sender, to: &ports)
        let senderCount = ports.count
        appendSeries(of: receiver, to: &ports)
        guard senderCount > 0, ports.count == 2 * senderCount else { return [] }
        let pollingSeconds = Double(ports.reduce(0) { max($0, $1.series.longestInterval) })
        // A port that has only ever reported zeros may not count at all.
        guard ports.allSatisfy({ $0.series.longestInterval > 0 }) else { return [] }
        var windows: [LossWindow] = []
        windows.reserveCapacity(PacketSeries.levelCount * LossWindow.lengths.count)
        var slots: [(sent: Double, received: Double)] = []
        for level in 0..<PacketSeries.levelCount {
            let common = ports.reduce(0..<Int64.max) {
                $0.clamped(to: $1.series.slotNumbers(level: level, polled: $1.polled))
            }
            guard common.count >= LossWindow.lengths[0] else { continue }
            slots.removeAll(keepingCapacity: true)
            slots += repeatElement((sent: 0.0, received: 0.0), count: common.count)
            for index in ports.indices {
                ports[index].series.addPackets(inSlots: common, level: level, asSender: index < senderCount, to: &slots)
            }
            let length = PacketSeries.slotLength(level: level)
            for count in LossWindow.lengths where count <= slots.count {
                windows.append(
                    LossWindow(
                        slots.suffix(count), end: common.upperBound * length, slotLength: length,
                        pollingSeconds: pollingSeconds))
            }
            // Until the second window is complete, one over everything that both ends have reported shows a smaller
            // loss.
            guard level == 0, slots.count < LossWindow.lengths[1], let end = ports.map(\.polled).min() else { continue }
            let begin = common.upperBound * length
            guard end - begin > Nanoseconds.second else { continue }
            func part(_ port: (series: PacketSeries, polled: Int64), _ count: KeyPath<PacketSeries.Packets, Float>)
                -> Double
            {
                let share = Double(end - begin) / Double(min(port.polled - begin, length))
                return share * Double(port.series.packets(inSlot: common.upperBound, level: 0)[keyPath: count])
            }
            slots.append(
                (
                    ports[..<senderCount].reduce(0) { $0 + part($1, \.sent) },
                    ports[senderCount...].reduce(0) { $0 + part($1, \.received) }
                ))
            windows.append(
                LossWindow(
                    slots[...], end: end, slotLength: length, pollingSeconds: pollingSeconds,
                    missing: begin + length - end))
        }
        // An agent that captures only received packets, as pmacct may, counts none as sent.
        let isUncounted = windows.allSatisfy { $0.sent == 0 } && windows.contains { -$0.lost > $0.detectable }
        return isUncounted ? [] : windows
    }

    private func appendSeries(of end: Endpoint, to all: inout [(series: PacketSeries, polled: Int64)]) {
        if let members = lags[end] {
            all += members.compactMap { series($0) }
        } else if let own = series(end) {
            all.append(own)
        }
    }

    /// nil unless its packet counts have just been read.
    func series(_ port: Endpoint) -> (series: PacketSeries, polled: Int64)? {
        guard let index = index(of: port), !devices[port.device].series.isEmpty else { return farSeries[port] }
        return (devices[port.device].series[index], devices[port.device].ports[index].counters.polled)
    }

    /// Proof that two ports are not the only ones on their segment.
    func receivesMoreThanSent(_ a: Endpoint, _ b: Endpoint) -> Bool {
        [(a, b), (b, a)].contains { sender, receiver in
            let (sent, received) = rates(from: sender, to: receiver)
            if received < Inventory.excessMin * sent { return false }
            return lossWindows(from: sender, to: receiver).contains {
                -$0.lost > max($0.detectable, $0.sent) && $0.isSustained
            }
        }
    }

    /// A hint of the same from the latest polls alone.
    func mayReceiveMoreThanSent(_ a: Endpoint, _ b: Endpoint) -> Bool {
        [rates(from: a, to: b), rates(from: b, to: a)].contains { $0.received > Inventory.excessMin * $0.sent }
    }

    /// Polls at different times can explain a smaller ratio of rates.
    private static let excessMin: Float = 1.5

    private func rates(from sender: Endpoint, to receiver: Endpoint) -> (sent: Float, received: Float) {
        // Output discards are subtracted from the sent packets, although Linux has never counted them there. Octets
        // are not affected.
        var sent: Float = 0
        var received: Float = 0
        forEachPort(of: sender) { poll, _ in sent += Float.maximum(poll.outputRate, poll.previousOutputRate) }
        forEachPort(of: receiver) { poll, _ in received += poll.inputRate }
        return (sent, received)
    }
}
