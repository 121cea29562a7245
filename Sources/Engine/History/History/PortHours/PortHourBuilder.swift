// Computes the five-minute rates of an hour from the finest port counters that are left of it. A poll counts for each
// slot by the time that they share, so the slots of all ports are aligned, and can be added.

package import AgentRecords
internal import Bytes
internal import Vectors

struct PortHourBuilder {
    let snapshot: HistorySnapshot
    let profiles: [IPAddress: AgentProfile]
    let ports: DatedPorts
    /// The snapshot's time minus the clock's.
    var offset: Int64 = 0
    /// For a split hour: only the polls that arrived at its times count.
    var owner: Selection?

    /// About 48 MB.
    fileprivate static let portsMax = 56_000

    /// - Parameters:
    ///   - interval: within one hour.
    ///   - agents: nil for all.
    /// - Returns: the times that could not be read.
    func build(
        _ interval: Range<Int64>, agents: Set<IPAddress>? = nil, in all: AgentPartition = .all,
        isCancelled: () -> Bool = { false }, _ body: (IPAddress, [PortHour]) -> Void
    ) -> Intervals {
        sum(interval, agents: agents, in: all, isCancelled: isCancelled) { address, count, ports in
            var hours: [PortHour] = []
            hours.reserveCapacity(count)
            let isRenamed: Bool = self.ports.nameChanges(at: address).contains { interval.contains($0 + offset) }
            for index in 0..<count {
                let (ifIndex, sums) = ports(index)
                sums.finish(as: ifIndex, isRenamed: isRenamed, into: &hours) {
                    profiles[address]?.isVirtual(ifIndex) ?? false
                }
            }
            body(address, hours)
        }
    }

    /// As ``build(_:agents:in:isCancelled:_:)``, but `body` gets the sums of the agent's ports by index.
    func sum(
        _ interval: Range<Int64>, agents: Set<IPAddress>?, in all: AgentPartition, isCancelled: () -> Bool,
        _ body: (IPAddress, _ count: Int, (Int) -> (ifIndex: UInt32, sums: PortSums)) -> Void
    ) -> Intervals {
        let start = PortHour.interval(at: interval.lowerBound - offset).lowerBound + offset
        var unreadable = Intervals()
        all.forEach { partition in
            var byAgent: [IPAddress: PolledAgent] = [:]
            var sums = HourSums(
                hour: start..<start + PortHour.length, counted: interval,
                expectedPorts: agents == nil ? Self.portsMax : 0)
            var isFull: Bool { sums.portCount == Self.portsMax }
            let damaged: Intervals = readPolls(
                for: interval, agents: agents, in: partition,
                isCancelled: { isFull && partition.canSplit || isCancelled() }
            ) { columns, counted in
                add(columns, during: counted, to: &sums, &byAgent)
            }
            if isFull, partition.canSplit { return false }
            unreadable.formUnion(damaged)
            for (address, agent) in byAgent {
                let ports: [PortSequence.Port] = agent.sequence.ports
                body(address, ports.count) { (UInt32(ports[$0].key >> 32), sums[ports[$0].number]) }
            }
            return true
        }
        return unreadable
    }

    private func readPolls(
        for interval: Range<Int64>, agents: Set<IPAddress>?, in partition: AgentPartition, isCancelled: () -> Bool,
        _ body: (PollColumns, _ counted: Range<Int64>) -> Void
    ) -> Intervals {
        let arrivals: Range<Int64> = PortHour.arrivals(for: interval)
        func visit(_ columns: PollColumns, counted: Range<Int64>) {
            guard let owner else { return body(columns, counted) }
            let owned: PollColumns = columns.selecting { group in
                arrivals.contains(group.arrival) && owner.times[owner.shard(of: group.agent)].contains(group.arrival)
            }
            body(owned, counted)
        }

        let hour: Range<Int64> = PortHour.interval(at: interval.lowerBound)
        if owner != nil, snapshot.usageTimes.contains(hour.upperBound - 1) {
            return HistorySnapshot(snapshot).readRetainedPolls(
                of: hour, agents: agents, hashRange: partition.hashes, isCancelled: isCancelled
            ) { visit($0, counted: interval) }
        }
        // Earlier polls show the speed that a port had before.
        let read: Range<Int64> = max(0, interval.lowerBound - HistorySnapshot.pollingMax)..<arrivals.upperBound
        return HistorySnapshot(snapshot).readPorts(
            snapshot.portParts(in: read, tier: 0), metrics: Set(PortTable.speedMetrics), agents: agents,
            hashRange: partition.hashes, isCancelled: isCancelled
        ) { visit($0, counted: $1.interval.clamped(to: interval)) }
    }

    private func add(
        _ columns: PollColumns, during wanted: Range<Int64>, to sums: inout HourSums,
        _ byAgent: inout [IPAddress: PolledAgent]
    ) {
        var polls = UsagePolls(columns)
        var start = 0
        while start < columns.groups.count {
            // Frames have the polls of an agent in a row.
            let address = columns.groups[start].agent
            let end =
                (start..<columns.groups.count).first { columns.groups[$0].agent != address } ?? columns.groups.count
            let known = byAgent[address]
            let agent = known ?? PolledAgent(changes: ports.names(at: address).changes, offset: offset)
            agent.number(start..<end, of: columns, &polls.ports, in: &sums)
            if known == nil, !agent.sequence.ports.isEmpty { byAgent[address] = agent }
            start = end
        }
        sums.add(polls, during: wanted)
    }
}

extension UsagePolls {
    /// The ports have no numbers yet.
    fileprivate init(_ columns: PollColumns) {
        var runs: [Run] = []
        runs.reserveCapacity(columns.groups.count)
        for group in columns.groups {
            var start = group.rows.lowerBound
            while start < group.rows.upperBound {
                let interval = columns.interval(start, of: group)
                var end = start + 1
                while end < group.rows.upperBound, columns.interval(end, of: group) == interval { end += 1 }
                runs.append(Run(start: start, end: end, from: interval.lowerBound, until: interval.upperBound))
                start = end
            }
        }
        // Positions in `PortReading.metrics`.
        self.init(
            octets: (columns.means[0], columns.means[1]), utilizations: (columns.means[4], columns.means[5]),
            ports: Vector(repeating: Self.noPort, count: columns.ifIndexes.count), runs: runs)
    }
}

extension AgentProfile {
    /// The speed of such a port does not limit its traffic.
    package func isVirtual(_ ifIndex: UInt32) -> Bool {
        let type = interfacesByType.first { $0.value.contains(ifIndex) }?.key
        return InterfaceMedium(type: type ?? "", name: interfaceNames[ifIndex] ?? "") == .virtual
    }
}

private final class PolledAgent {
    /// By ifIndex, and then by generation.
    private(set) var sequence = PortSequence()
    /// An hour is divided only where an ifIndex passes to another port, so a change of one costs the others no poll.
    private let changes: [ProfileHistory.Change]
    /// The polls' time minus the clock's.
    private let offset: Int64

    init(changes: [ProfileHistory.Change], offset: Int64) {
        self.changes = changes
        self.offset = offset
    }

    /// Sets the port number of each row of these groups.
    @inline(never)
    func number(_ groups: Range<Int>, of columns: PollColumns, _ allNumbers: inout Vector, in sums: inout HourSums) {
        let isRenumbered = !changes.isEmpty
        var numbers = allNumbers.mutableSpan
        // A local variable stays in registers.
        var sequence = exchange(&self.sequence, with: PortSequence())
        for index in groups {
            let group = columns.groups[index]
            for row in group.rows {
                let ifIndex = columns.ifIndexes[row]
                let generation = isRenumbered ? generation(of: ifIndex, during: columns.interval(row, of: group)) : 0
                guard let generation else { continue }
                let port = sequence.number(of: UInt64(high: ifIndex, low: generation)) {
                    sums.portCount < PortHourBuilder.portsMax ? sums.addPort() : nil
                }
                if let port { numbers[row] = UInt32(truncatingIfNeeded: port) }
            }
        }
        self.sequence = sequence
    }

    /// nil for a poll across a renumbering, which mixes two ports.
    private func generation(of ifIndex: UInt32, during poll: Range<Int64>) -> UInt32? {
        let atEnd: Int = generation(of: ifIndex, at: poll.upperBound)
        return atEnd == generation(of: ifIndex, at: PortPoint.start(of: poll)) ? UInt32(atEnd) : nil
    }

    /// How often an ifIndex had passed to another port by a time.
    @inline(__always)
    private func generation(of ifIndex: UInt32, at time: Int64) -> Int {
        changes.count { $0.time &+ offset <= time && $0.affects(ifIndex) }
    }
}
