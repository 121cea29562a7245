// Reads the five-minute rates of ports. Hours that are not in the usage layer, such as the current one, are computed
// from the port counters in the same way. Storing them changes only the rounding, which is relative to the peak of the
// hour.

package import Bytes

extension ScanContext {
    /// - Parameters:
    ///   - agents: nil for all.
    ///   - visit: gets an agent, the times that were read of one hour, and the agent's hours by index.
    /// - Returns: the times that could not be read.
    package func readPortHours(
        of selection: Selection, in interval: Range<Int64>, agents: Set<IPAddress>?, partition: AgentPartition,
        isCancelled: () -> Bool, _ visit: (IPAddress, Range<Int64>, _ count: Int, (Int) -> PortHour) -> Void
    ) -> Intervals {
        let snapshot = HistorySnapshot(store)
        // The polls before and after a restart can share a slot, which must be read once.
        let held = selection.allTimes.ranges.map { PortHour.slots(overlapping: $0).interval }
        let wanted = Intervals(union: held).clamped(to: interval)
        let stored = wanted.intersection(snapshot.usageTimes)
        // An entry has the time of the end of its hour.
        let parts = stored.ranges.map { HistorySnapshot.Part(layer: Layer.usage, interval: $0, reach: PortHour.length) }
        var rows = Buffer()
        var unreadable = HistorySnapshot(snapshot).read(
            parts, agents: agents, hashRange: partition.hashes, isCancelled: isCancelled
        ) { entry, payload, part in
            rows.removeAll()
            rows.append(bytes: payload)
            guard !rows.hasRetainedPolls else { return }
            let interval = PortHour.interval(at: entry.arrival).clamped(to: part.interval)
            visit(entry.agent, interval, rows.count / PortHour.byteCount) { rows[row: $0] }
        }
        let builder = PortHourBuilder(snapshot: snapshot, profiles: profiles, ports: recordedPorts)
        // An hour is computed once, whatever this source lacks of it, because rates are rounded relative to its peak.
        for range in Intervals(interval).subtracting(snapshot.usageTimes).ranges {
            let pending: Intervals = wanted.clamped(to: range)
            for hour in PortHour.hours(overlapping: pending) where !isCancelled() {
                let slots: Range<Int64> = PortHour.computedSlots(of: hour, for: range)
                let damaged = builder.build(slots, agents: agents, in: partition, isCancelled: isCancelled) {
                    agent, hours in
                    for times in pending.clamped(to: hour).ranges { visit(agent, times, hours.count) { hours[$0] } }
                }
                unreadable.formUnion(damaged)
            }
        }
        return unreadable
    }

    /// Adds up this source's polls of a split hour.
    /// - Parameters:
    ///   - counted: the slots that are wanted.
    ///   - visit: gets an agent, and the sums of its ports by index.
    /// - Returns: the times that could not be read.
    package func readPortSums(
        of selection: Selection, in counted: Range<Int64>, agents: Set<IPAddress>?, partition: AgentPartition,
        isCancelled: () -> Bool,
        _ visit: (IPAddress, _ count: Int, (Int) -> (ifIndex: UInt32, sums: PortSums)) -> Void
    ) -> Intervals {
        let builder = PortHourBuilder(
            snapshot: HistorySnapshot(store), profiles: profiles, ports: recordedPorts, owner: selection)
        return builder.sum(counted, agents: agents, in: partition, isCancelled: isCancelled, visit)
    }
}

extension PortHour {
    /// The slots of an hour that are computed for a query of some times, until the hour is stored. A single slot would
    /// not show on which side of a change its port was.
    package static func computedSlots(of hour: Range<Int64>, for times: Range<Int64>) -> Range<Int64> {
        let margins: Range<Int64> = times.lowerBound - slotLength..<times.upperBound + slotLength
        return slots(overlapping: hour.clamped(to: margins)).interval
    }

    /// The time from the end of an hour until it is stored.
    package static var storingDelay: Int64 { HistorySnapshot.pollingMax + HistoryMaintenance.rollupDelay }
}

extension HistorySnapshot {
    /// The times that the usage layer has.
    var usageTimes: Intervals {
        timeline.clockTimes(Intervals(0..<metadata.usageUntil)).subtracting(missing(of: Layer.usage))
    }

    /// The times whose stored hours have been evicted or have expired.
    package var evictedUsageTimes: Intervals { missing(of: Layer.usage).union(expired) }
}
