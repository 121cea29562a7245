// Decides from which sources each hour of usage is read, and finds the hours whose figures may differ from those of a
// single server.

internal import AgentCoverage
package import Bytes

extension ScanPlan {
    package func hasApproximateHour(of agents: Set<IPAddress>, in times: Range<Int64>) -> Bool {
        if overlaps(approximateHours, of: agents, times) { return true }
        return identities.uses.contains { use in
            let isSelected: Bool = agents.contains(use.currentAddress) || agents.contains(use.address)
            return isSelected && changesInSplitHour(use, within: times)
        }
    }

    /// Each source matches its own polls with the times of an address or an ifIndex, so the parts of such an hour may
    /// not fit together.
    private func changesInSplitHour(_ use: AddressUse, within times: Range<Int64>) -> Bool {
        let shard: Int = self.shard(of: use.address)
        return use.changeTimes.contains { change in
            let isSplit: Bool = splitHours.values.contains { $0[shard]?.contains(change) == true }
            return isSplit && PortHour.interval(at: change).overlaps(times)
        }
    }

    /// The hours in which a shard of these agents had no source for a while, although the cluster was running. Its
    /// counters give the volume of that time, but not the rates that a single server would have.
    package func hasInterruptedHour(of agents: Set<IPAddress>, in times: Range<Int64>) -> Bool {
        overlaps(interruptedHours, of: agents, times)
    }

    package func lacksDatagrams(of agents: Set<IPAddress>, in times: Range<Int64>) -> Bool {
        overlaps(incomplete, of: agents, times)
    }

    private func overlaps(_ byShard: [Int: Intervals], of agents: Set<IPAddress>, _ times: Range<Int64>) -> Bool {
        guard !byShard.isEmpty else { return false }
        return identities.recordedAddresses(of: agents).contains { address in
            byShard[shard(of: address)]?.overlaps(times) ?? false
        }
    }

    /// Sets `splitHours`.
    mutating func assignHoursOfUsage(_ times: inout [[Intervals]], among all: [ShardPreference.Candidate]) {
        splitHours = [:]
        undividedHours = [:]
        approximateHours = [:]
        guard surveys.contains(where: \.survey.isForBill) else { return }
        findInterruptedHours()
        guard surveys.count > 1 else { return }
        for (shard, candidates) in Dictionary(grouping: all, by: \.recorded.shard) {
            let owners = HourOwners(times.map { $0[shard] }, candidates: candidates, surveys: surveys, in: interval)
            if !owners.undividedHours.isEmpty { undividedHours[shard] = owners.undividedHours }
            if !owners.approximateHours.isEmpty { approximateHours[shard] = owners.approximateHours }
            for source in surveys.indices {
                times[source][shard] = owners.times[source]
                let hours: Intervals = owners.splitHours(of: source)
                if !hours.isEmpty { splitHours[source, default: [:]][shard] = hours }
            }
        }
    }

    private mutating func findInterruptedHours() {
        let running: Intervals = surveys.reduce(into: Intervals()) { running, one in
            let owned = Intervals(union: one.survey.ownershipIntervals.map(\.interval))
            running.formUnion(owned.subtracting(one.survey.withheld))
        }
        interruptedHours = missing.compactMapValues { times in
            let interruptions: [Range<Int64>] = times.ranges.filter { Intervals($0).subtracting(running).isEmpty }
            // The polls on both sides reach into an interruption, and rates are rounded by the hour.
            let hours: [Range<Int64>] = interruptions.map {
                let first: Range<Int64> = PortHour.interval(at: max(0, $0.lowerBound - HistorySnapshot.pollingMax))
                return first.lowerBound..<PortHour.interval(at: $0.upperBound + HistorySnapshot.pollingMax).upperBound
            }
            return hours.isEmpty ? nil : Intervals(union: hours)
        }
    }
}
