// Who owned an address or a host, and when. A copy is a snapshot that costs nothing, and two versions are compared in a
// time proportional to their differences, which is how changes reach the store and the workers.

package import Bytes
internal import Synchronization

package struct WorkloadTable: Sendable {
    private struct PrefixLength {
        let isIPv6: Bool, bits: Int
        var count = 0
    }

    private var byID = PersistentDictionary<String, Workload>()
    private var index = ClaimIndex()
    /// Those in use, the longest first, except that of single addresses.
    private var prefixLengths: [PrefixLength] = []
    private var hostCount = 0
    /// The number of entries with the source `adapter`.
    package private(set) var adapterCount = 0
    /// An estimate of its memory.
    package private(set) var byteCount = 0
    /// Set while the Kubernetes API is lost: the pods that end at this time may still be running. Not replicated.
    package var podsUnknownSince: Int64?

    package init() {}

    package var count: Int { byID.count }
    /// In no particular order.
    package var all: [Workload] { byID.values }
    package var adapters: [Workload] {
        var found: [Workload] = []
        forEachClaim { if $0.key.kind == .adapterIPv4 || $0.key.kind == .adapterIPv6 { found.append($0.workload) } }
        return found
    }

    package subscript(id: String) -> Workload? { byID[id] }

    // MARK: Owners

    /// The most specific assignment wins: that of the address itself, then that of its host, then that of the longest
    /// prefix.
    package func owner(of address: IPAddress, at time: Int64) -> Workload? {
        if let owner = index.owner(of: ClaimKey(address, length: address.bitCount), at: time) { return owner }
        if hostCount > 0, let adapter = index.owner(of: ClaimKey(adapter: address), at: time),
            let owner = owner(adapter.hostKeys, time)
        {
            return owner
        }
        for length in prefixLengths where length.isIPv6 == address.isIPv6 {
            if let prefix = AddressPrefix(address, length: length.bits),
                let owner = index.owner(of: ClaimKey(prefix), at: time)
            {
                return owner
            }
        }
        return nil
    }

    /// Case is ignored, and a short name matches a qualified one.
    package func owner(ofHost host: String, at time: Int64) -> Workload? { owner(ClaimKey.matching(host: host), time) }

    package func host(of address: IPAddress, at time: Int64) -> String? {
        index.owner(of: ClaimKey(adapter: address), at: time)?.name
    }

    private func owner(_ hostKeys: [ClaimKey], _ time: Int64) -> Workload? {
        var latest: Workload?
        for key in hostKeys {
            guard let owner = index.owner(of: key, at: time), owner.start > latest?.start ?? .min else { continue }
            // A later assignment may have spelled the host differently.
            if owner.canResume
                || !hostKeys.contains(where: { $0 != key && index.isClaimed($0, after: owner.start, through: time) })
            {
                latest = owner
            }
        }
        return latest
    }

    /// Whether a workload lasts at a time, even if later ones own all its addresses and hosts.
    package func canResume(_ name: String, at time: Int64) -> Bool {
        guard let workload = timeline(ofName: name).latest(startingBefore: time + 1) else { return false }
        return workload.canResume && time < workload.end ?? .max
    }

    /// The pod that had an address when the Kubernetes API was lost.
    package func unconfirmedOwner(of address: IPAddress) -> Workload? {
        guard let podsUnknownSince, let last = owner(of: address, at: podsUnknownSince - 1) else { return nil }
        return last.source == .kubernetes ? last : nil
    }

    // MARK: Assignments

    /// Only those from the API.
    package func timeline(ofName name: String) -> WorkloadTimeline { index[ClaimKey(.name, name)] }
    package func timeline(of prefix: AddressPrefix) -> WorkloadTimeline { index[ClaimKey(prefix)] }
    package func timeline(ofAdapter address: IPAddress) -> WorkloadTimeline { index[ClaimKey(adapter: address)] }

    package func isAssigned(host: String) -> Bool {
        ClaimKey.matching(host: host).contains { !index[$0].claims.isEmpty }
    }

    /// From the first start to the last end of the assignments that have hosts.
    package var hostInterval: Range<Int64>? {
        guard hostCount > 0 else { return nil }
        var start = Int64.max
        var end = Int64.min
        forEachClaim { if $0.key.kind == .host { (start, end) = (min(start, $0.start), max(end, $0.end)) } }
        return start < end ? start..<end : nil
    }

    /// The addresses that each of a workload's hosts had during its interval.
    package func hostAddresses(of workload: Workload) -> [[IPAddress]] {
        guard !workload.hosts.isEmpty else { return [] }
        var found: [ClaimKey: [IPAddress]] = [:]
        for adapter in adapters where adapter.start < workload.end ?? .max && effectiveEnd(of: adapter) > workload.start
        {
            for key in adapter.hostKeys { found[key, default: []] += adapter.addresses.map(\.address) }
        }
        return workload.hosts.map { Set(ClaimKey.claiming(host: $0).flatMap { found[$0] ?? [] }).ordered() }
    }

    /// Its end, or else the time when the last of its addresses and hosts was reassigned, or else `Int64.max`.
    /// - Parameter workload: one of this table.
    package func effectiveEnd(of workload: Workload) -> Int64 {
        if workload.canResume { return workload.end ?? .max }
        return workload.end ?? workload.claimedKeys.map { index.claim(after: workload, at: $0)?.start ?? .max }.max()
            ?? .max
    }

    /// Whether any of its addresses and hosts has been reassigned by a time.
    package func isSuperseded(_ workload: Workload, at time: Int64) -> Bool {
        !workload.isShared
            && workload.claimedKeys.contains { index.isClaimed($0, after: workload.start, through: time) }
    }

    /// Whether removing a workload of this table would return an address or a host to its previous owner. A shared one
    /// does not count: it had the host too, and would keep all other jobs there from expiring.
    package func supersedesAnother(_ workload: Workload) -> Bool {
        workload.claimedKeys.contains { index.owner(of: $0, before: workload)?.isShared == false }
    }

    /// nil if no owner changes in the interval.
    package func periods(in interval: Range<Int64>) -> OwnershipPeriods? {
        var times: Set<Int64> = []
        forEachClaim { claim in
            if interval.contains(claim.start) { times.insert(claim.start) }
            if interval.contains(claim.end) { times.insert(claim.end) }
        }
        return times.isEmpty ? nil : OwnershipPeriods(boundaries: times.ordered())
    }

    private func forEachClaim(_ body: (ClaimIndex.Claim) -> Void) {
        for bucket in index.buckets { for claim in bucket { body(claim) } }
    }

    // MARK: Changes

    /// Replaces the one with the same ID.
    package mutating func insert(_ workload: Workload) { set(workload.id, to: workload) }
    package mutating func remove(_ id: String) { set(id, to: nil) }

    /// The IDs that were added, changed or removed.
    package func changedIDs(since old: WorkloadTable) -> [String] { byID.changedKeys(since: old.byID) }

    private mutating func set(_ id: String, to new: Workload?) {
        let old = byID[id]
        guard old != new else { return }
        byID[id] = new
        if let old { account(for: old, sign: -1) }
        if let new { account(for: new, sign: 1) }
    }

    private mutating func account(for workload: Workload, sign: Int) {
        for key in Array(workload.claimedKeys) + (workload.source == .api ? [ClaimKey(.name, workload.name)] : []) {
            if sign > 0 { index.insert(workload, at: key) } else { index.remove(workload, at: key) }
        }
        byteCount += sign * workload.byteCount
        hostCount += sign * workload.hosts.count
        if workload.source == .adapter { adapterCount += sign }
        for prefix in workload.addresses where prefix.length < prefix.address.bitCount {
            let known = prefixLengths.firstIndex { $0.isIPv6 == prefix.address.isIPv6 && $0.bits == prefix.length }
            let slot = known ?? prefixLengths.partitionPoint { $0.bits > prefix.length }
            if known == nil {
                prefixLengths.insert(PrefixLength(isIPv6: prefix.address.isIPv6, bits: prefix.length), at: slot)
            }
            prefixLengths[slot].count += sign
            if prefixLengths[slot].count == 0 { prefixLengths.remove(at: slot) }
        }
    }
}

/// Divides time into periods during which no address changes its owner.
package struct OwnershipPeriods: Sendable {
    let boundaries: [Int64]

    package func number(at time: Int64) -> Int { boundaries.partitionPoint { $0 <= time } }
}

/// The latest table of a process. Executors fetch it when they need it, so a change does not interrupt them.
package final class CurrentWorkloads: Sendable {
    private let state = Mutex<WorkloadTable?>(nil)

    package init() {}

    /// nil until the table has come from the store or the leader.
    package var loaded: WorkloadTable? { state.withLock { $0 } }

    package var table: WorkloadTable {
        get { loaded ?? WorkloadTable() }
        set {
            // The old table is released outside the lock.
            let old = table
            withExtendedLifetime(old) { state.withLock { $0 = newValue } }
        }
    }
}

extension IPAddress {
    fileprivate var bitCount: Int { isIPv6 ? 128 : 32 }
}
