// Reads the five-minute rates of the selected ports in one process. Hours that are not in the usage layer, such as the
// current one, are computed from the port counters in the same way. Storing them changes only the rounding, which is
// relative to the peak of the hour.

internal import Bytes
internal import Labels
internal import QueryScope
internal import Wire

struct UsageScan: Sendable {
    let selection: Selection
    let steps: Steps
    let filter: PortFilter

    /// By shard: the times that no host holds. It is empty if the coordinator does not know counter gaps.
    var unheld: [Intervals] = []
    /// It is set if each byte must count once. Groups then have the addresses and ifIndexes of their time.
    var lagRoles: [IPAddress: PortTimelines<LAGRole?>]?
    var listsPeriods = false
    /// The first slot that any host holds.
    var recordedSince: Int64 = 0

    /// - Parameter subset: limits the scan to these of the selected agents.
    /// - Returns: the times that could not be read.
    func readPieces(
        _ context: ScanContext, in partition: AgentPartition, among subset: Set<IPAddress>?,
        until isDone: () -> Bool, _ body: (UsagePiece) -> Void
    ) -> Intervals {
        guard let partition = partition.limited(to: selection.agents.restriction.part) else { return Intervals() }
        var listed = filter.agents(among: context.addresses(selection.agents))
        if let subset { listed = listed?.intersection(subset) ?? subset }
        let wanted = steps.interval
        let portClass = selection.agents.portClass
        let hasNoFilter = filter.list == nil && filter.attributes == .none && portClass == nil
        var agents = ScannedAgents(context, selection, partition: partition)
        func isCancelled() -> Bool { context.isCancelled() || isDone() }
        /// - Parameter read: lies within one hour, in which the ifIndex belongs to one port.
        func emit(_ hour: PortHour, of agent: ScannedAgent, during read: Intervals, isGap: Bool) {
            for range in read.ranges {
                agent.forEachFactPeriod(in: range.clamped(to: wanted)) { times in
                    let start = times.lowerBound
                    guard let port = agent.port(hour.ifIndex, from: start, to: start, filter, portClass) else { return }
                    body(
                        UsagePiece(
                            port: port, agent: agent.at(start), hour: hour, times: times, read: read, isGap: isGap))
                }
            }
        }

        func visit(_ address: IPAddress, during interval: Range<Int64>, count: Int, _ hours: (Int) -> PortHour) {
            guard let agent = agents[address] else { return }
            let read = agent.times.clamped(to: interval)
            if hasNoFilter, agent.hasOnlySelectedPorts {
                for times in read.clamped(to: wanted).ranges {
                    UsagePiece.forEach(count: count, hours, of: agent, times: times, read: read, body)
                }
                return
            }
            for index in 0..<count where !read.isEmpty {
                let hour = hours(index)
                let covered = hour.coveredTime(inHourOf: interval.lowerBound)
                for period in agent.periods(of: hour.ifIndex, inHourAt: covered) {
                    let isEntire = interval.clamped(to: period) == interval
                    emit(hour, of: agent, during: isEntire ? read : read.clamped(to: period), isGap: false)
                }
            }
        }
        func visit(_ address: IPAddress, _ found: AgentGaps) {
            guard let agent = agents[address] else { return }
            let returned = found.unrecorded.subtracting(unheld[selection.shard(of: address)])
            for gap in found.gaps where agent.owns(gap) {
                var rest = gap.interval.clamped(to: wanted)
                while !rest.isEmpty {
                    let part = rest.clamped(to: PortHour.interval(at: rest.lowerBound))
                    emit(gap.hour, of: agent, during: Intervals(part).subtracting(returned), isGap: true)
                    rest = part.upperBound..<rest.upperBound
                }
            }
        }

        var unreadable = Intervals()
        let slots = PortHour.slots(overlapping: wanted).interval
        for (recorded, part) in selection.identities.reads(of: listed, in: partition) {
            unreadable.formUnion(readHours(in: slots, recorded, in: part, context, isCancelled: isCancelled, visit))
            readGaps(from: wanted.lowerBound, recorded, in: part, context, isCancelled: isCancelled, visit)
        }
        return unreadable
    }

    /// Gaps that cannot be read only lower the coverage.
    private func readGaps(
        from start: Int64, _ listed: Set<IPAddress>?, in partition: AgentPartition, _ context: ScanContext,
        isCancelled: () -> Bool,
        _ visit: (IPAddress, AgentGaps) -> Void
    ) {
        guard unheld.count == selection.times.count else { return }
        let snapshot = HistorySnapshot(context.store)
        // Without its stored hours, a time is read from rollups, whose means span the gaps.
        let evicted = snapshot.missing(of: Layer.usage).union(snapshot.expired)
        let parts = [HistorySnapshot.Part(layer: Layer.counterGaps, interval: start..<historyTimeMax)]
        _ = snapshot.read(parts, agents: listed, hashRange: partition.hashes, isCancelled: isCancelled) {
            entry, payload, _ in
            // The bytes are copied at once.
            guard let found = try? AgentGaps(wireBytes: unsafe payload.withUnsafeBytes { unsafe Array($0) }) else {
                return
            }
            visit(
                entry.agent,
                AgentGaps(
                    gaps: found.gaps.filter { !evicted.contains($0.interval.upperBound) }, unrecorded: found.unrecorded)
            )
        }
    }

    private func readHours(
        in interval: Range<Int64>, _ listed: Set<IPAddress>?, in partition: AgentPartition, _ context: ScanContext,
        isCancelled: () -> Bool,
        _ visit: (IPAddress, Range<Int64>, _ count: Int, (Int) -> PortHour) -> Void
    ) -> Intervals {
        let snapshot = HistorySnapshot(context.store)
        // The polls before and after a restart can share a slot, which must be read once.
        let held = selection.allTimes.ranges.map { PortHour.slots(overlapping: $0).interval }
        let wanted = Intervals(union: held).clamped(to: interval)
        let stored = wanted.intersection(snapshot.usageTimes)
        // An entry has the time of the end of its hour.
        let parts = stored.ranges.map { HistorySnapshot.Part(layer: Layer.usage, interval: $0, reach: PortHour.length) }
        var rows = Buffer()
        var unreadable = HistorySnapshot(snapshot).read(
            parts, agents: listed, hashRange: partition.hashes, isCancelled: isCancelled
        ) { entry, payload, part in
            rows.removeAll()
            rows.append(bytes: payload)
            let interval = PortHour.interval(at: entry.arrival).clamped(to: part.interval)
            visit(entry.agent, interval, rows.count / PortHour.byteCount) { rows[row: $0] }
        }
        let builder = PortHourBuilder(snapshot: snapshot, profiles: context.profiles, numberings: context.numberings)
        for range in wanted.subtracting(stored).ranges {
            var hour = PortHour.interval(at: range.lowerBound)
            while hour.overlaps(range), !isCancelled() {
                // A single slot would not show on which side of a change its port was.
                let margins = range.lowerBound - PortHour.slotLength..<range.upperBound + PortHour.slotLength
                let slots = PortHour.slots(overlapping: hour.clamped(to: margins)).interval
                let damaged = builder.build(slots, agents: listed, in: partition, isCancelled: isCancelled) {
                    agent, hours in
                    visit(agent, hour.clamped(to: range), hours.count) { hours[$0] }
                }
                unreadable.formUnion(damaged)
                hour = hour.shifted(by: PortHour.length)
            }
        }
        return unreadable
    }
}

extension ScannedAgent {
    /// Whether this host counts a gap, which its replicas have too, and both ends belong to one port.
    fileprivate func owns(_ gap: CounterGap) -> Bool {
        let resumed = gap.interval.upperBound + PortPoint.millisecond
        let (before, after) = (at(gap.interval.lowerBound), at(resumed))
        // A later renaming can change the current ifIndex of one end, but not its name at that time.
        let name = reportedName(of: gap.ifIndex, at: gap.interval.lowerBound)
        let hasOneName = name != nil && name == reportedName(of: gap.ifIndex, at: resumed)
        let isOnePort = hasOneName || before.currentIfIndex(gap.ifIndex) == after.currentIfIndex(gap.ifIndex)
        return isOnePort && before.currentAddress == after.currentAddress
            && times.contains(resumed)
    }
}

extension HistorySnapshot {
    /// The times that the usage layer has.
    var usageTimes: Intervals {
        timeline.clockTimes(Intervals(0..<metadata.usageUntil)).subtracting(missing(of: Layer.usage))
    }
}

extension Intervals {
    var firstSlot: Int64 { PortHour.slots(overlapping: bounds ?? 0..<0).interval.lowerBound }
}

extension PortHour {
    static func slots(overlapping interval: Range<Int64>) -> Steps {
        let start = interval.lowerBound / slotLength * slotLength
        let end = (interval.upperBound + slotLength - 1) / slotLength * slotLength
        return Steps(interval: start..<end, length: slotLength)
    }

    /// A time at which the port had its ifIndex. Slots may be covered only in part, but a boundary between two covered
    /// ones is certain. A single slot is covered towards the edge of the hour, if the port exists beyond it.
    fileprivate func coveredTime(inHourOf time: Int64) -> Int64 {
        let start = PortHour.interval(at: time).lowerBound
        let first = PortHour.slots.first { covers[$0].seconds > 0 } ?? 0
        let slot = PortHour.slots(overlapping: PortHour.interval(at: time))[first]
        if let known = covers[first].coveredTime(in: slot) { return known }
        let isOnlyAtStart = first == 0 && covers[1].seconds == 0
        return isOnlyAtStart ? start : start + Int64(first + 1) * PortHour.slotLength
    }
}

extension UsageScan: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(selection)
        writer.write(steps)
        writer.write(filter)
        writer.write(unheld, tag: .unheldTimes)
        writer.write(lagRoles, tag: .lagRoles)
        writer.write(flag: listsPeriods, tag: .listsPeriods)
        writer.write(recordedSince, tag: .recordedSince)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(selection: try reader.value(), steps: try reader.value(), filter: try reader.value())
        unheld = try reader.value([Intervals].self, tag: .unheldTimes) ?? []
        lagRoles = try reader.value([IPAddress: PortTimelines<LAGRole?>].self, tag: .lagRoles)
        listsPeriods = try reader.flag(tag: .listsPeriods)
        recordedSince = try reader.value(Int64.self, tag: .recordedSince) ?? 0
        guard steps.interval.count <= UsageQuery.lengthMax else { throw reader.fault(.badValue) }
    }
}
