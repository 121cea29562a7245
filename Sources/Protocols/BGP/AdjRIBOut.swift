// The Adj-RIB-Out of one neighbor: what is to be advertised to it, and what has been. Only the difference is ever sent,
// so a neighbor that stops reading costs no memory and receives the current state afterwards.

internal import Bytes

package struct AdjRIBOut: Sendable {
    package enum State: Hashable, Sendable {
        case advertised
        /// The session is up, and the UPDATE is about to be sent.
        case waiting
        case noSession
        /// With the reason.
        case refused(String)

        /// As the REST API shows it.
        package var text: String {
            switch self {
            case .advertised: "sent"
            case .waiting: "waiting"
            case .noSession: "session down"
            case .refused(let reason): "refused: \(reason)"
            }
        }
    }

    private(set) var exportSet = ExportSet.nothing
    private var advertised: [Announcement.NLRI: RouteAttributes] = [:]
    /// Where `exportSet` and `advertised` may differ.
    private var changed: Set<Announcement.NLRI> = []
    /// The negotiated families; nil without a session.
    private var families: Set<Family>?
    /// Families whose End-of-RIB marker is still to be sent.
    private var unfinished: Set<Family> = []
    private var probation = RuleProbation()
    /// In this session, without FlowSpec rules.
    private(set) var routesAdvertisedTotal = 0
    private(set) var routesWithdrawnTotal = 0

    package func advertisedCount(flowSpec: Bool) -> Int { advertised.keys.count { $0.family.isFlowSpec == flowSpec } }

    /// Those above the neighbor's limits, of families that were not negotiated, and held back.
    var refusedCount: Int {
        exportSet.refused.count + probation.heldBack.count
            + (families.map { families in exportSet.attributes.keys.count { !families.contains($0.family) } } ?? 0)
    }

    package func state(of announcement: Announcement) -> State {
        let nlri = announcement.nlri
        if let reason = exportSet.refused[nlri] { return .refused(reason) }
        if probation.heldBack.contains(nlri) {
            return .refused("held back, because the neighbor resets the session when it receives this rule")
        }
        guard let families else { return .noSession }
        guard families.contains(nlri.family) else {
            return .refused("the neighbor has not negotiated \(nlri.family.rawValue)")
        }
        if let other = exportSet.attributes[nlri], other != announcement.attributes {
            return .refused("another definition has the same \(nlri.family.isFlowSpec ? "match" : "prefix")")
        }
        return advertised[nlri] == announcement.attributes && !probation.isOnTrial(nlri) ? .advertised : .waiting
    }

    /// - Parameter difference: where it differs from the previous one.
    mutating func export(_ exportSet: ExportSet, difference: Set<Announcement.NLRI>) {
        self.exportSet = exportSet
        changed.formUnion(difference)
        probation.forget(difference)
    }

    mutating func begin(_ families: Set<Family>) {
        (self.families, advertised) = (families, [:])
        unfinished = families
        routesAdvertisedTotal = 0
        routesWithdrawnTotal = 0
        changed = Set(exportSet.attributes.keys)
    }

    /// - Parameter isReset: whether the neighbor has ended the session in a way that an UPDATE may have caused.
    /// - Returns: a rule that is held back from now on.
    mutating func end(isReset: Bool, now: Double) -> Announcement.NLRI? {
        (families, advertised) = (nil, [:])
        return probation.sessionEnded(isReset: isReset, now: now)
    }

    /// Advertises a family again (RFC 2918).
    mutating func refresh(_ family: Family) {
        for nlri in exportSet.attributes.keys where nlri.family == family {
            advertised[nlri] = nil
            changed.insert(nlri)
        }
    }

    /// The UPDATE messages that bring the neighbor up to date.
    mutating func updates(for capabilities: PeerCapabilities, now: Double) -> [UInt8] {
        guard let families else { return [] }
        probation.tick(now: now)
        guard !changed.isEmpty || !unfinished.isEmpty else { return [] }
        var withdrawn: [Announcement.NLRI] = []
        var announced: [Announcement] = []
        var postponed: Set<Announcement.NLRI> = []
        for nlri in changed where families.contains(nlri.family) {
            let attributes = probation.heldBack.contains(nlri) ? nil : exportSet.attributes[nlri]
            guard attributes != advertised[nlri] else { continue }
            if let attributes {
                guard !nlri.family.isFlowSpec || probation.admit(nlri, now: now) else {
                    postponed.insert(nlri)
                    continue
                }
                announced.append(Announcement(nlri, attributes))
            } else {
                withdrawn.append(nlri)
            }
            advertised[nlri] = attributes
        }
        changed = postponed
        routesAdvertisedTotal += announced.count { !$0.nlri.family.isFlowSpec }
        routesWithdrawnTotal += withdrawn.count { !$0.family.isFlowSpec }
        var writer = UpdateWriter(capabilities)
        writer.withdraw(withdrawn)
        writer.announce(announced)
        for family in Family.allCases where unfinished.contains(family) { writer.end(of: family) }
        unfinished = []
        return writer.messages
    }
}
