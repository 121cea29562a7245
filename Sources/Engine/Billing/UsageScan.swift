// Reads the five-minute rates of the selected ports in one process.

internal import Bytes
internal import History
internal import Labels
internal import QueryScope
internal import Wire

struct UsageScan: Sendable {
    var selection: Selection
    let steps: Steps
    let filter: PortFilter

    /// By shard: the times that no source holds.
    let unheld: [Intervals]
    /// It is set if each byte must count once. Groups then have the addresses and ifIndexes of their time.
    var lags: DatedLAGs?
    var listsPeriods = false
    /// The first slot that any source holds.
    var recordedSince: Int64 = 0
    /// By shard: the hours with a move in which polls count entirely.
    var undividedHours: [Int: Intervals] = [:]

    /// Omits the split hours, whose pieces the coordinator merges.
    /// - Parameter subset: limits the scan to these of the selected agents.
    /// - Returns: the times that could not be read.
    func readPieces(
        _ context: ScanContext, in partition: AgentPartition, among subset: Set<IPAddress>?,
        until isDone: () -> Bool, _ body: (UsagePiece) -> Void
    ) -> Intervals {
        guard let partition = partition.limited(to: selection.agents.restriction.part) else { return Intervals() }
        let wanted = steps.interval
        let hasNoFilter = filter.list == nil && filter.attributes == .none && selection.agents.portClass == nil
        var agents = ScannedAgents(context, selection, partition: partition)
        func isCancelled() -> Bool { context.isCancelled() || isDone() }

        func visit(_ address: IPAddress, during interval: Range<Int64>, count: Int, _ hours: (Int) -> PortHour) {
            guard let agent = agents[address], !isSplit(address, at: interval.lowerBound) else { return }
            let read = agent.times.clamped(to: interval)
            if hasNoFilter, agent.hasOnlySelectedPorts {
                for times in read.clamped(to: wanted).ranges {
                    UsagePiece.forEach(count: count, hours, of: agent, times: times, read: read, body)
                }
                return
            }
            for index in 0..<count where !read.isEmpty { select(hours(index), of: agent, during: read, body) }
        }

        var unreadable = Intervals()
        let slots = PortHour.slots(overlapping: wanted).interval
        for (recorded, part) in reads(context, in: partition, among: subset) {
            let damaged = context.readPortHours(
                of: selection, in: slots, agents: recorded, partition: part, isCancelled: isCancelled, visit)
            unreadable.formUnion(damaged)
            readGaps(context, during: wanted, of: recorded, in: part, &agents, isCancelled: isCancelled) { piece, _ in
                if !isSplit(piece.agent.address, at: piece.times.lowerBound) { body(piece) }
            }
        }
        return unreadable
    }

    /// The recorded agents that have the ports of a partition.
    func reads(_ context: ScanContext, in partition: AgentPartition, among subset: Set<IPAddress>?)
        -> [(agents: Set<IPAddress>?, partition: AgentPartition)]
    {
        var listed: Set<IPAddress>? = filter.agents(among: context.addresses(selection.agents))
        if let subset { listed = listed?.intersection(subset) ?? subset }
        return selection.identities.reads(of: listed, in: partition)
    }

    private func isSplit(_ agent: IPAddress, at time: Int64) -> Bool {
        !selection.splitHours.isEmpty && selection.splitHours[selection.shard(of: agent)]?.contains(time) == true
    }

    /// Calls `body` with the selected pieces of a port's hour.
    /// - Parameter polled: a time at which the port had its ifIndex, if that is known better than the hour shows it.
    func select(
        _ hour: PortHour, polledAt polled: Int64? = nil, of agent: ScannedAgent, during read: Intervals,
        _ body: (UsagePiece) -> Void
    ) {
        guard let bounds = read.bounds else { return }
        guard let past = agent.past else { return emit(hour, of: agent, during: read, isGap: false, body) }
        let covered: Int64 = polled ?? hour.coveredTime(inHourOf: bounds.lowerBound)
        for period in past.times(of: hour.ifIndex, inHourAt: covered) {
            let isEntire: Bool = bounds.clamped(to: period) == bounds
            emit(hour, of: agent, during: isEntire ? read : read.clamped(to: period), isGap: false, body)
        }
    }

    /// - Parameter read: lies within one hour, in which the ifIndex belongs to one port.
    private func emit(
        _ hour: PortHour, of agent: ScannedAgent, during read: Intervals, isGap: Bool, _ body: (UsagePiece) -> Void
    ) {
        let portClass = selection.agents.portClass
        for range in read.ranges {
            agent.forEachFactPeriod(in: range.clamped(to: steps.interval)) { times in
                let start = times.lowerBound
                guard let port = agent.port(hour.ifIndex, from: start, to: start, filter, portClass) else { return }
                body(UsagePiece(port: port, agent: agent.at(start), hour: hour, times: times, read: read, isGap: isGap))
            }
        }
    }

    /// Calls `body` with the selected pieces of the gaps that this source counts. Gaps that cannot be read only lower
    /// the coverage.
    func readGaps(
        _ context: ScanContext, during wanted: Range<Int64>, of listed: Set<IPAddress>?, in partition: AgentPartition,
        _ agents: inout ScannedAgents, isCancelled: () -> Bool, _ body: (UsagePiece, CounterGap) -> Void
    ) {
        let snapshot = HistorySnapshot(context.store)
        // Without its stored hours, a time is read from rollups, whose means span the gaps.
        let evicted = snapshot.evictedUsageTimes
        snapshot.readCounterGaps(from: wanted.lowerBound, agents: listed, in: partition, isCancelled: isCancelled) {
            address, payload in
            guard let agent = agents[address], let found = try? AgentGaps(wireBytes: payload) else { return }
            let shard: Int = selection.shard(of: address)
            let returned = found.unrecorded.subtracting(unheld[shard])
            for gap in found.gaps where !evicted.contains(gap.interval.upperBound) && agent.owns(gap) {
                let polled: Intervals = gap.polledTimes(returned: returned, undividedHours: undividedHours[shard])
                var rest = gap.interval.clamped(to: wanted)
                while !rest.isEmpty {
                    let part = rest.clamped(to: PortHour.interval(at: rest.lowerBound))
                    let read: Intervals = Intervals(part).subtracting(polled)
                    emit(gap.hour, of: agent, during: read, isGap: true) { body($0, gap) }
                    rest = part.upperBound..<rest.upperBound
                }
            }
        }
    }
}

extension ScannedAgent {
    /// Whether this source counts a gap, which its replicas have too, and both ends belong to one port.
    fileprivate func owns(_ gap: CounterGap) -> Bool {
        let resumed = gap.interval.upperBound + PortPoint.millisecond
        let isOnePort: Bool = past?.isSamePort(gap.ifIndex, at: gap.interval.lowerBound, and: resumed) ?? true
        return isOnePort && times.contains(resumed)
    }
}

extension Intervals {
    var firstSlot: Int64 { PortHour.slots(overlapping: bounds ?? 0..<0).interval.lowerBound }
}

extension UsageScan: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(selection)
        writer.write(steps)
        writer.write(filter)
        writer.write(unheld)
        writer.write(lags)
        writer.write(listsPeriods)
        writer.write(recordedSince)
        writer.write(undividedHours)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            selection: try reader.value(), steps: try reader.value(), filter: try reader.value(),
            unheld: try reader.value())
        lags = try reader.value(DatedLAGs?.self)
        listsPeriods = try reader.value()
        recordedSince = try reader.value()
        undividedHours = try reader.value()
        guard unheld.count == selection.times.count else { throw reader.fault(.badValue) }
        guard steps.interval.count <= UsageQuery.lengthMax else { throw reader.fault(.badValue) }
    }
}
