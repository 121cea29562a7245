// Measures the loss of a link from the packet counts at its two ends.

internal import AgentRecords
internal import Bytes
internal import JSON
internal import NetworkTopology

extension [LossWindow] {
    /// The shortest window that shows loss, unless a shorter one suggests that it has ended. That takes less than
    /// proof, or a loss would return when a longer window is complete.
    var loss: LossWindow? {
        guard let index = firstIndex(where: \.showsLoss) else { return nil }
        let share = self[index].share
        return self[..<index].contains { $0.lost + $0.detectable / 4 < share / 2 * $0.sent } ? nil : self[index]
    }

    /// Whether a loss of this share has ended. A small loss takes a long window to show.
    func showsRecovery(from share: Double) -> Bool {
        let proof = first { $0.lost + $0.detectable < share * $0.sent } ?? (count == LossWindow.count ? last : nil)
        // What remains of a large loss may be too small for this window to prove, and still be a fault.
        let remainderMax: Double = Swift.max(Swift.min(share / 2, LossLimits.criticalShare), LossLimits.residualShare)
        return proof.map { $0.lost <= remainderMax * $0.sent } ?? false
    }
}

/// What earlier surveys have found in one direction of a link.
struct LossHistory: Sendable {
    /// The last window that showed loss.
    private var shown: LossWindow?
    /// Longer windows contain a loss after it has ended, so then only those count that begin after `shown`.
    private var hasRecovered = false
    /// When packets were last lost. The proof of a recovery comes minutes later.
    private(set) var lastLoss: Int64?

    private static let longestWindow =
        2 * Int64(LossWindow.lengths[1]) * PacketSeries.slotLength(level: PacketSeries.levelCount - 1)

    func isRelevant(at now: Int64) -> Bool { shown.map { abs(now - $0.end) < LossHistory.longestWindow } ?? false }

    /// Ignores the windows that overlap one whose counters were wrong.
    mutating func dismiss(_ window: LossWindow) {
        shown = window
        hasRecovered = true
    }

    /// - Parameter windows: at least one.
    /// - Returns: the window to report.
    mutating func update(_ windows: [LossWindow], at now: Int64) -> LossWindow? {
        let current = hasRecovered ? windows.filter { $0.start >= shown?.end ?? .min } : windows
        if let loss = current.loss {
            noteLastLoss(in: current, share: loss.share)
            shown = loss
            hasRecovered = false
            return loss
        }
        guard let shown, !hasRecovered else { return nil }
        let share = shown.share
        noteLastLoss(in: windows, share: share)
        if now - shown.end < LossLimits.hold, windows[0].lost > share / 2 * windows[0].sent { return shown }
        hasRecovered = windows.showsRecovery(from: share)
        return nil
    }

    private mutating func noteLastLoss(in windows: [LossWindow], share: Double) {
        guard let index = windows.firstIndex(where: { $0.lost > share / 2 * $0.sent }) else { return }
        let window = windows[index]
        // A longer window may only repeat the known time less precisely.
        let uncertainty = index == 0 ? 0 : (window.end - window.start) / Int64(LossWindow.lengths[0])
        if window.lossyPeriod.upperBound - uncertainty > lastLoss ?? .min { lastLoss = window.lossyPeriod.upperBound }
    }
}

extension FabricLink {
    /// An adopted link records that only equal counters have suggested it.
    var evidenceToAdopt: JSONValue? {
        evidence.first?.kind == .counters ? .array([.members(["type": .string("counters")])]) : nil
    }
}

extension FabricSurvey {
    /// Whether the ends of a link are known to face each other.
    func canShowLoss(_ link: FabricLink) -> Bool {
        isVerified(link) && !differences.values.contains { $0.contradicted.contains(link.name) }
    }

    /// Whether a link was adopted for its equal counters, and has no better evidence yet. If the counters then differ,
    /// the link may simply be wrong.
    func restsOnCounters(configured link: FabricLink) -> Bool {
        let evidence = topology.document["links"]?.object?[link.name]?.object?["evidence"]?.elements
        guard evidence?.first?.object?["type"]?.text == "counters" else { return false }
        return confirmedLink(at: link.ends[0])?.evidence.first?.kind ?? .counters == .counters
    }
}

extension Inventory {
    /// Whether the receiver's counters are evidently too low, as when they are frozen.
    func contradicts(_ loss: LossWindow, from sender: Endpoint, to receiver: Endpoint) -> Bool {
        let ports = physicalPorts(receiver).compactMap { self[$0] }
        let interval = devices[receiver.device].pollingInterval
        let standsStill = ports.allSatisfy { $0.counters.inputRate == 0 && $0.counters.outputRate == 0 }
        let hasSamples = ports.contains { $0.frames.seen > $0.counters.polled - interval / 2 }
        let isHeard = physicalPorts(sender).contains { counters($0)?.inputRate ?? 0 > Inventory.controlRate }
        if standsStill, hasSamples || isHeard { return true }
        // Linux does not count discarded packets as sent, which also looks like a surplus.
        let faults = ports.flatMap { $0.faults?.active ?? [] }
        if faults.contains(where: { $0.kind == .outputDiscards || $0.kind == .outputErrors }) { return false }
        return lossWindows(from: receiver, to: sender).contains(where: loss.isContradicted)
    }

    func counterProblem(_ window: LossWindow, from sender: Endpoint, to receiver: Endpoint) -> FabricProblem {
        let (from, to) = (location(sender), location(receiver))
        var problem = FabricProblem(
            .counterMismatch, .info, at: to, start: window.start,
            "\(to) counts less than it forwards: its counters are frozen, or its link to \(from) is wrong")
        problem.subjects = [Subject.counters(devices[receiver.device].agent)]
        return problem
    }
}
