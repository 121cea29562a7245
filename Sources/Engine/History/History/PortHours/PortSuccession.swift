// When the ifIndexes of an agent have passed to other ports. An hour of usage is divided only there, so a change of one
// port costs the others no poll.

internal import AgentCoverage
internal import AgentRecords

struct PortSuccession {
    struct Change {
        let time: Int64
        /// Under another host name, the agent may be another switch.
        fileprivate let isOfHostName: Bool
        fileprivate let renumbering: PortRenumbering?

        func affects(_ ifIndex: UInt32) -> Bool {
            guard !isOfHostName, let renumbering else { return isOfHostName }
            return renumbering[ifIndex] != ifIndex || renumbering.formerIfIndex(of: ifIndex) != ifIndex
        }
    }

    /// Oldest first.
    let changes: [Change]

    init(_ former: [FormerNumbering], current: AgentProfile?, offset: Int64 = 0) {
        let successors: [AgentProfile?] = former.dropFirst().map(\.profile) + [current]
        changes = zip(former, successors).map { old, new in
            Change(
                time: old.until &+ offset,
                isOfHostName: old.profile.hostName != nil && old.profile.hostName != new?.hostName,
                renumbering: new.flatMap { PortRenumbering(from: old.profile.interfaceNames, to: $0.interfaceNames) })
        }
    }

    /// How often an ifIndex had passed to another port by a time.
    @inline(__always)
    func generation(of ifIndex: UInt32, at time: Int64) -> Int {
        changes.count { $0.time <= time && $0.affects(ifIndex) }
    }
}
