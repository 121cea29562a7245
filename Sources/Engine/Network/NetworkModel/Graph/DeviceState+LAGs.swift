// A LAG and its members are one port. Counters may come from both, and samples name either.

package import AgentRecords

extension DeviceState {
    /// The ifIndexes of the busy ports whose packets are sampled neither under their own ifIndex nor their LAG's.
    package var unsampledPorts: [UInt32] {
        guard let listed = facts?.unsampledPorts, !listed.isEmpty else { return [] }
        let lags = lagIfIndexes
        let unsampled = Set(listed)
        return listed.filter { ifIndex in
            // A LAG has no packets besides those of its members.
            guard !lags.contains(ifIndex) else { return false }
            guard let lag = lag(ofMember: ifIndex) else { return true }
            return lastOwnSample(at: lag) == 0 || unsampled.contains(lag)
        }
    }

    /// The LAGs that a member, a type or a name shows.
    var lagIfIndexes: Set<UInt32> {
        Set(ports.indices.compactMap { lag(ofMember: ports[$0].ifIndex) } + (facts?.aggregates ?? []))
    }

    /// The time of the latest inspected sample of a port or of its LAG; 0 for none.
    func lastSample(at ifIndex: UInt32) -> Int64 {
        max(lastOwnSample(at: ifIndex), lag(ofMember: ifIndex).map(lastOwnSample) ?? 0)
    }

    private func lastOwnSample(at ifIndex: UInt32) -> Int64 {
        index(ofPort: ifIndex).map { ports[$0].frames.seen } ?? 0
    }

    private func lag(ofMember ifIndex: UInt32) -> UInt32? {
        let lag = index(ofPort: ifIndex).flatMap { ports[$0].aggregation?.ifIndex }
        return lag == ifIndex ? nil : lag
    }
}
