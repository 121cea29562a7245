// Selects the polls and rollups that a scan of port counters reads, and finds the ports to which they belong now.

internal import AgentCoverage
package import AgentRecords
package import Bytes
internal import SFlow
internal import Vectors

/// The selected polls or rollups of one frame or block.
package struct SelectedPolls {
    let columns: PollColumns
    package let tier: Int
    private(set) var rows = Vector()
    /// The ports, with their current addresses and ifIndexes.
    package private(set) var ports: [PortID] = []
    /// The selected part of each row's time.
    private(set) var intervals: [Range<Int64>] = []

    /// One selected poll. It has the ifIndex of its time.
    package func point(_ index: Int) -> PortPoint { columns.point(Int(rows[index]), during: intervals[index]) }

    /// - Parameter times: to which the polls are clamped.
    @inline(__always)
    fileprivate mutating func append(
        _ group: PollColumns.Group, during times: Range<Int64>, _ scope: PortScope,
        port: (_ ifIndex: UInt32, Range<Int64>) -> PortID?
    ) {
        for row in group.rows {
            let entire = columns.interval(row, of: group)
            let interval = entire.clamped(to: times)
            guard interval.overlaps(scope.interval), let port = port(columns.ifIndexes[row], entire) else { continue }
            rows.append(UInt32(truncatingIfNeeded: row))
            ports.append(port)
            intervals.append(interval)
        }
    }
}

/// The ports of a selection that a scan reads.
package struct PortScope {
    /// nil for all.
    package var agents: Set<IPAddress>?
    var partition = AgentPartition.all
    var filter = PortFilter.none
    /// Positions in `PortReading.metrics`.
    package var metrics: Set<Int>
    /// Polls must overlap it.
    var interval = Int64.min..<Int64.max

    package init(
        agents: Set<IPAddress>? = nil, partition: AgentPartition = AgentPartition.all,
        filter: PortFilter = PortFilter.none, metrics: Set<Int>, interval: Range<Int64> = Int64.min..<Int64.max
    ) {
        self.agents = agents
        self.partition = partition
        self.filter = filter
        self.metrics = metrics
        self.interval = interval
    }
}

extension ScannedAgent {
    /// The port that had an ifIndex at these times, as it is now; nil if it is not selected.
    @inline(__always)
    package func port(_ ifIndex: UInt32, from start: Int64, to end: Int64, _ filter: PortFilter, _ wanted: PortClass?)
        -> PortID?
    {
        let agent = at(end)
        let port = PortID(agent: agent.currentAddress, ifIndex: agent.currentIfIndex(ifIndex))
        // A poll across a renumbering mixes two ports.
        let earlier = at(start)
        let isOnePort = earlier.currentIfIndex(ifIndex) == port.ifIndex && earlier.currentAddress == port.agent
        guard isOnePort, agent.isInScope else { return nil }
        guard agent.isSelected(ifIndex, by: filter.attributes), filter.lists(port) else { return nil }
        let source = DataSource(classNumber: 0, index: ifIndex)
        guard agent.admits(source), wanted == nil || agent.portClass(source) == wanted else { return nil }
        return port
    }

    /// The time that stands for a poll, which may reach back into a time that was not recorded.
    fileprivate func middle(of poll: Range<Int64>) -> Int64 {
        let recorded: Range<Int64> = times.range(containing: poll.upperBound - 1)?.clamped(to: poll) ?? poll
        return recorded.lowerBound + Int64(recorded.count / 2)
    }
}

extension ScanContext {
    /// Calls `body` with some of the selected polls or rollups at a time.
    /// - Returns: the times that could not be read.
    package func scanPorts(
        _ selection: Selection, in bounds: Range<Int64>, _ scope: PortScope, until isDone: () -> Bool = { false },
        _ body: (SelectedPolls) -> Void
    ) -> Intervals {
        let snapshot = HistorySnapshot(store)
        let portClass = selection.agents.portClass
        let parts = snapshot.portParts(in: bounds, tier: min(selection.level, Layer.ports.count - 1))
        var agents = ScannedAgents(self, selection, partition: scope.partition)
        let rollups = parts.filter { $0.level > 0 }.map {
            (end: $0.interval.upperBound, arrivals: snapshot.rolledUp(tier: $0.level))
        }
        let selectsAllPorts = scope.filter.coversAllTraffic && portClass == nil
        // With former addresses, it differs from agent to agent whether it is in the scope.
        let usesRepresentatives = selectsAllPorts && selection.identities.uses.isEmpty
        func visit(_ columns: PollColumns, _ part: HistorySnapshot.Part) {
            var polls = SelectedPolls(columns: columns, tier: part.level)
            let rolledUp = rollups.filter { $0.end == part.interval.lowerBound }.map(\.arrivals)
            for group in columns.groups {
                let representative = usesRepresentatives ? agents.representative(of: group.agent)?.object : nil
                guard let agent = representative ?? agents[group.agent] else { continue }
                let isUnfiltered = selectsAllPorts && agent.hasOnlySelectedPorts
                let repeated: [UInt32: Intervals]? = scope.filter.repeated[group.agent]
                func append(during times: Range<Int64>) {
                    polls.append(group, during: times, scope) { ifIndex, interval in
                        if let omitted = repeated?[ifIndex],
                            omitted.contains(agent.middle(of: interval.clamped(to: scope.interval)))
                        {
                            return nil
                        }
                        if isUnfiltered { return PortID(agent: group.agent, ifIndex: ifIndex) }
                        let start = PortPoint.start(of: interval)
                        return agent.port(ifIndex, from: start, to: interval.upperBound, scope.filter, portClass)
                    }
                }
                if part.level > 0 {
                    // A rollup may reach into times that are read from another tier or another worker.
                    agent.times.clamped(to: part.interval).ranges.forEach(append)
                } else if agent.times.contains(group.arrival) {
                    // The first polls reach back into the time of a rollup, which may include them.
                    append(
                        during: rolledUp.contains { $0.contains(group.arrival) } ? part.interval : Int64.min..<Int64.max
                    )
                }
            }
            if !polls.rows.isEmpty { body(polls) }
        }
        var unreadable = Intervals()
        for (listed, partition) in selection.identities.reads(of: scope.agents, in: scope.partition) {
            let damaged = HistorySnapshot(snapshot).readPorts(
                parts, metrics: scope.metrics, agents: listed, hashRange: partition.hashes,
                isCancelled: { isCancelled() || isDone() }
            ) { visit($0, $1) }
            unreadable.formUnion(damaged)
        }
        return unreadable
    }
}

extension HistorySnapshot {
    /// The longest polling interval for which a poll that arrives after the end of a query is found.
    package static let pollingMax = 300 * second

    /// The arrivals of the polls that a tier includes.
    func rolledUp(tier: Int) -> Intervals { timeline.clockTimes(Intervals(0..<metadata.rolledUntil[tier])) }

    /// What has to be read for the port counters of an interval: the wanted tier, else a finer one, else a coarser one.
    /// - Returns: parts whose level is their tier.
    func portParts(in interval: Range<Int64>, tier wanted: Int) -> [Part] {
        var left = Intervals(interval)
        var parts: [Part] = []
        for tier in Array((0...wanted).reversed()) + (wanted + 1..<Layer.ports.count) {
            let layer = Layer.ports.lowerBound + tier
            let times = left.intersection(rolledUp(tier: tier)).subtracting(missing(of: layer))
            // A rollup has the time of the end of its step.
            let reach = tier == 0 ? 0 : Layer.portSteps[tier] + HistorySnapshot.pollingMax
            parts += times.ranges.map { Part(layer: layer, interval: $0, level: tier, reach: reach) }
            left = left.subtracting(times)
        }
        return parts
    }
}
