// Joins what the leader knows about the former addresses and ifIndexes of switches with the names that this host has
// recorded.

package import AgentCoverage
internal import AgentRecords
package import Bytes
internal import QueryScope
internal import Synchronization

/// The switch that had an address at some time.
struct RecordedSwitch {
    let currentAddress: IPAddress
    /// The switch's names at that time.
    let profile: AgentProfile?
    /// The last one that it had at the address.
    let hostName: String?
    /// nil if its ifIndexes are the current ones.
    var renumbering: PortRenumbering?
}

package final class ScannedIdentities {
    private typealias Entry = (use: AddressUse, missed: PortRenumbering?)

    private let context: ScanContext
    private let agents: AgentSelector
    private var byAddress: [IPAddress: [Entry]] = [:], byCurrentAddress: [IPAddress: [Entry]] = [:]

    package init(_ context: ScanContext, _ selection: Selection) {
        self.context = context
        agents = selection.agents
        guard !selection.identities.uses.isEmpty else { return }
        let listening = ListeningTimes(context.store)
        let timeline = context.store.state.withLock { $0.metadata.timeline }
        for use in selection.identities.uses {
            let recorded = listening[use.address].last.map { $0.upperBound - timeline.span(at: $0.lowerBound).offset }
            let entry = (use, use.renumbering(after: recorded ?? .max))
            byAddress[use.address, default: []].append(entry)
            byCurrentAddress[use.currentAddress, default: []].append(entry)
        }
    }

    /// The agent addresses whose data may need a translation.
    var changedAddresses: Set<IPAddress> { Set(byAddress.keys).union(context.numberings.keys) }

    /// The part of some times in which an address belonged to a selected switch.
    func selected(_ times: Intervals, of address: IPAddress) -> Intervals {
        guard let entries = byAddress[address] else { return times }
        var selected = Intervals()
        var rest = times
        for (use, _) in entries {
            if agents.mayInclude(use.currentAddress) { selected.formUnion(rest.clamped(to: use.interval)) }
            rest = rest.subtracting(Intervals(use.interval))
        }
        return agents.mayInclude(address) ? selected.union(rest) : selected
    }

    /// The times in which an address had one switch with one numbering, in order. Later data needs no translation.
    func periods(of address: IPAddress) -> [(until: Int64, owner: RecordedSwitch)] {
        let entries = byAddress[address] ?? []
        let renumbered = (context.numberings[address] ?? []).map(\.until)
        let departures = entries.map(\.use.left).filter { (0..<historyTimeMax).contains($0) }.map {
            $0 + IdentityHistory.timeResolution
        }
        let ends =
            renumbered + departures + entries.flatMap { [$0.use.interval.lowerBound, $0.use.interval.upperBound] }
        return Set(ends).ordered().map { end in
            (end, owner(of: address, at: end - 1, entries.first { $0.use.interval.contains(end - 1) }))
        }
    }

    /// When switches have taken an address. The leader's times are rounded down, so these are a moment later.
    func arrivals(at address: IPAddress) -> [Int64] {
        Set(
            byAddress[address, default: []].map {
                min($0.use.interval.lowerBound, historyTimeMax) + IdentityHistory.timeResolution
            }
        ).ordered()
    }

    private func owner(of address: IPAddress, at time: Int64, _ entry: Entry?) -> RecordedSwitch {
        let left = entry?.use.left ?? .max
        let then = profile(of: address, at: min(time, left))
        let last = profile(of: address, at: left)
        var seen: PortRenumbering?
        if let then, let last { seen = PortRenumbering(from: then.interfaceNames, to: last.interfaceNames) }
        return RecordedSwitch(
            currentAddress: entry?.use.currentAddress ?? address, profile: then, hostName: last?.hostName,
            renumbering: PortRenumbering(composing: [seen, entry?.missed]))
    }

    private func profile(of address: IPAddress, at time: Int64) -> AgentProfile? {
        context.numberings[address]?.first { time < $0.until }?.profile ?? context.profiles[address]
    }

    /// - Parameter port: with its current address and ifIndex.
    package func name(of port: PortID) -> String? {
        let entries = byCurrentAddress[port.agent] ?? []
        let hasOutdatedNames = entries.contains { !$0.use.hasEnded && $0.missed != nil }
        if !hasOutdatedNames, let name = recordedName(of: port) { return name }
        let names = entries.compactMap { use, missed -> String? in
            let ifIndex = missed?.formerIfIndex(of: port.ifIndex) ?? port.ifIndex
            guard missed?[ifIndex] ?? ifIndex == port.ifIndex else { return nil }
            return profile(of: use.address, at: use.left)?.interfaceNames[ifIndex]
        }
        return names.last
    }

    private func recordedName(of port: PortID) -> String? {
        guard let current = context.profiles[port.agent]?.interfaceNames else { return nil }
        if let name = current[port.ifIndex] { return name }
        let ifIndex = port.ifIndex & ~PortRenumbering.removedFlag
        let former = (context.numberings[port.agent] ?? []).map(\.profile.interfaceNames)
        return former.last { PortRenumbering(from: $0, to: current)?[ifIndex] == port.ifIndex }?[ifIndex]
    }
}

extension ScanContext {
    /// The addresses under which the listed agents of a selection have data; nil if it does not list them.
    package func recordedAddresses(_ selection: Selection) -> Set<IPAddress>? {
        addresses(selection.agents).map(selection.identities.recordedAddresses)
    }
}

extension IdentityHistory {
    /// What has to be read for the switches whose current address is in a partition.
    /// - Parameter listed: nil for all of them.
    package func reads(of listed: Set<IPAddress>?, in partition: AgentPartition) -> [(
        agents: Set<IPAddress>?, partition: AgentPartition
    )] {
        let outside = uses.filter { use in
            let isWanted = partition.contains(use.currentAddress) && listed?.contains(use.currentAddress) != false
            return isWanted && !partition.contains(use.address)
        }
        let inside = (agents: listed.map(recordedAddresses), partition: partition)
        return outside.isEmpty ? [inside] : [inside, (Set(outside.map(\.address)), .all)]
    }
}
