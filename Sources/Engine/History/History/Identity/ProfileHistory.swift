// The names that one source has recorded for an agent address, by time. A port is recognized by its name, so these show
// when an ifIndex has passed to another port.

internal import AgentCoverage
package import AgentRecords

package struct ProfileHistory {
    /// The replacement of one profile by the next.
    struct Change {
        let time: Int64
        /// Under another host name, the agent may be another switch.
        fileprivate let isOfHostName: Bool
        fileprivate let renumbering: PortRenumbering?

        /// Whether an ifIndex may belong to another port afterwards.
        func affects(_ ifIndex: UInt32) -> Bool {
            if isOfHostName { return true }
            guard let renumbering else { return false }
            return renumbering[ifIndex] != ifIndex || renumbering.formerIfIndex(of: ifIndex) != ifIndex
        }
    }

    /// Oldest first.
    private let former: [FormerNumbering]
    private let current: AgentProfile?

    init(_ former: [FormerNumbering], current: AgentProfile?) {
        self.former = former
        self.current = current
    }

    package func profile(at time: Int64) -> AgentProfile? { former.first { time < $0.until }?.profile ?? current }

    /// In ascending order.
    var changeTimes: [Int64] { former.map(\.until) }

    /// Oldest first.
    var changes: [Change] {
        former.map { old in
            let new: AgentProfile? = profile(at: old.until)
            return Change(
                time: old.until, isOfHostName: old.profile.hostName != nil && old.profile.hostName != new?.hostName,
                renumbering: new.flatMap { PortRenumbering(from: old.profile.interfaceNames, to: $0.interfaceNames) })
        }
    }

    /// Translates the ifIndexes of one time to those of a later one; nil if they are the same.
    /// - Parameter changes: the value of ``changes``, which is expensive to compute for each call.
    func renumbering(from start: Int64, to end: Int64, through changes: [Change]) -> PortRenumbering? {
        let between: [Change] = changes.filter { start < $0.time && $0.time <= end }
        guard between.count > 1 else { return between.first?.renumbering }
        guard let first = profile(at: start)?.interfaceNames, let last = profile(at: end)?.interfaceNames else {
            return nil
        }
        guard let steps = PortRenumbering(composing: between.map(\.renumbering)) else {
            return PortRenumbering(from: first, to: last)
        }
        return PortRenumbering(from: first, to: last, through: steps)
    }

    /// The name of the port with a current ifIndex. A port that was removed has the name that it had last.
    func lastName(of currentIfIndex: UInt32) -> String? {
        if let name = current?.interfaceNames[currentIfIndex] { return name }
        let ifIndex: UInt32 = currentIfIndex & ~PortRenumbering.removedFlag
        guard former.contains(where: { $0.profile.interfaceNames[ifIndex] != nil }) else { return nil }
        let changes: [Change] = changes
        let last: FormerNumbering? = former.last {
            renumbering(from: $0.until - 1, to: .max, through: changes)?[ifIndex] == currentIfIndex
        }
        return last?.profile.interfaceNames[ifIndex]
    }

    /// The last time before another at which an ifIndex or its agent had a different name; 0 if there is none.
    package func lastRenaming(of ifIndex: UInt32, before time: Int64) -> Int64 {
        func differs(_ old: String?, _ new: String?) -> Bool { old != nil && new != nil && old != new }
        let latest: AgentProfile? = profile(at: time - 1)
        let renaming: FormerNumbering? = former.last { old in
            let hasOtherName: Bool = differs(old.profile.interfaceNames[ifIndex], latest?.interfaceNames[ifIndex])
            let hasOtherHostName: Bool = differs(old.profile.hostName, latest?.hostName)
            return old.until < time && (hasOtherName || hasOtherHostName)
        }
        return renaming?.until ?? 0
    }
}
