// Says which port an agent address and an ifIndex were at a time. The history stores both as they were sent, and a
// switch can change either.
//
// This is a view of two stored forms. `AgentProfiles` has the names that this source has recorded. `IdentityHistory`
// comes with a query, and has what only the leader sees: new addresses, and new ifIndexes after a shard has moved away.
// Times are nanoseconds since the Unix epoch.

internal import AgentCoverage
internal import AgentRecords
package import Bytes
internal import QueryScope
internal import Synchronization

package struct DatedPorts: Sendable {
    /// A time in which an address belonged to one switch.
    struct Tenancy: Sendable {
        let use: AddressUse
        /// The changes of that switch's ifIndexes which this source has not recorded.
        let missed: PortRenumbering?
    }

    private let profiles: [IPAddress: AgentProfile]
    private let numberings: [IPAddress: [FormerNumbering]]
    private var byAddress: [IPAddress: [Tenancy]] = [:]
    private var byCurrentAddress: [IPAddress: [Tenancy]] = [:]

    init(profiles: [IPAddress: AgentProfile], numberings: [IPAddress: [FormerNumbering]]) {
        self.profiles = profiles
        self.numberings = numberings
    }

    /// The ports that a source has recorded, joined with what the leader has sent with a query.
    init(_ context: ScanContext, identities: IdentityHistory) {
        self = context.recordedPorts
        guard !identities.uses.isEmpty else { return }
        let listening = ListeningTimes(context.store)
        let timeline = context.store.state.withLock { $0.metadata.timeline }
        for use in identities.uses {
            let recordedUntil: Int64? = listening[use.address].last.map {
                $0.upperBound - timeline.span(at: $0.lowerBound).offset
            }
            let tenancy = Tenancy(use: use, missed: use.renumbering(after: recordedUntil ?? .max))
            byAddress[use.address, default: []].append(tenancy)
            byCurrentAddress[use.currentAddress, default: []].append(tenancy)
        }
    }

    // MARK: Recorded addresses

    /// The past of an address. It is nil in the common case, in which its switch and its names have never changed.
    package subscript(address: IPAddress) -> DatedAgent? {
        let former: [FormerNumbering] = numberings[address] ?? []
        let tenancies: [Tenancy] = byAddress[address] ?? []
        guard !former.isEmpty || !tenancies.isEmpty else { return nil }
        return DatedAgent(address, names: ProfileHistory(former, current: profiles[address]), tenancies: tenancies)
    }

    /// The addresses that have a past.
    var changedAddresses: Set<IPAddress> { Set(byAddress.keys).union(numberings.keys) }

    /// The names that were reported from an address, whichever switch had it.
    package func names(at address: IPAddress) -> ProfileHistory {
        ProfileHistory(numberings[address] ?? [], current: profiles[address])
    }

    /// The times at which the names at an address changed, in ascending order.
    func nameChanges(at address: IPAddress) -> [Int64] { numberings[address]?.map(\.until) ?? [] }

    /// The part of some times in which an address belonged to one of some switches.
    func times(_ times: Intervals, inWhich address: IPAddress, belongsTo agents: AgentSelector) -> Intervals {
        guard let tenancies = byAddress[address] else { return times }
        var selected = Intervals()
        var rest: Intervals = times
        for use in tenancies.map(\.use) {
            if agents.mayInclude(use.currentAddress) { selected.formUnion(rest.clamped(to: use.interval)) }
            rest = rest.subtracting(Intervals(use.interval))
        }
        return agents.mayInclude(address) ? selected.union(rest) : selected
    }

    // MARK: Current ports

    /// The last known name of a port, which is given with its current address and ifIndex.
    func name(of port: PortID) -> String? {
        let tenancies: [Tenancy] = byCurrentAddress[port.agent] ?? []
        let hasOutdatedNames: Bool = tenancies.contains { !$0.use.hasEnded && $0.missed != nil }
        if !hasOutdatedNames, let name = names(at: port.agent).lastName(of: port.ifIndex) { return name }
        return tenancies.compactMap { name(of: port.ifIndex, atEndOf: $0) }.last
    }

    private func name(of currentIfIndex: UInt32, atEndOf tenancy: Tenancy) -> String? {
        let ifIndex: UInt32 = tenancy.missed?.formerIfIndex(of: currentIfIndex) ?? currentIfIndex
        let isSamePort: Bool = tenancy.missed?[ifIndex] ?? ifIndex == currentIfIndex
        guard isSamePort else { return nil }
        return names(at: tenancy.use.address).profile(at: tenancy.use.left)?.interfaceNames[ifIndex]
    }
}
