// A stack of switches. NetBox has a device for each member, with its own rack and interfaces, while one agent reports
// the ports of all members.

struct VirtualChassis: Equatable, Sendable {
    let name: String?
    let master: Int?
    /// The IDs of the member devices, in ascending order.
    var members: [Int] = []
    /// The number of members that have a primary address.
    var managedMemberCount = 0

    /// The member whose labels apply to an agent that has the name of the chassis.
    var representative: Int? { members.first { $0 == master } ?? members.first }

    /// Whether the members share an agent. MLAG pairs are often entered as a virtual chassis too, and do not.
    var isOneSwitch: Bool { managedMemberCount <= 1 }
}
