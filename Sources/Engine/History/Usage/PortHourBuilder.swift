// Computes the five-minute rates of an hour from the finest port counters that are left of it. A poll counts for each
// slot by the time that they share, so the slots of all ports are aligned, and can be added.

internal import AgentCoverage
internal import AgentRecords
internal import Bytes
internal import Vectors

struct PortHourBuilder {
    let snapshot: HistorySnapshot
    let profiles: [IPAddress: AgentProfile]
    let numberings: [IPAddress: [FormerNumbering]]
    /// The snapshot's time minus the clock's.
    var offset: Int64 = 0

    /// About 48 MB.
    private static let portsMax = 56_000

    /// - Parameters:
    ///   - interval: within one hour.
    ///   - agents: nil for all.
    /// - Returns: the times that could not be read.
    func build(
        _ interval: Range<Int64>, agents: Set<IPAddress>? = nil, in all: AgentPartition = .all,
        isCancelled: () -> Bool = { false }, _ body: (IPAddress, [PortHour]) -> Void
    ) -> Intervals {
        let start = PortHour.interval(at: interval.lowerBound - offset).lowerBound + offset
        let slots = Steps(interval: start..<start + PortHour.length, length: PortHour.slotLength)
        // Earlier polls show the speed that a port had before.
        let arrivals =
            max(0, interval.lowerBound - HistorySnapshot.pollingMax)..<interval.upperBound + HistorySnapshot.pollingMax
        let parts = snapshot.portParts(in: arrivals, tier: 0)
        var unreadable = Intervals()
        all.forEach { partition in
            var byAgent: [IPAddress: AgentSums] = [:]
            var room = PortHourBuilder.portsMax
            var isFull: Bool { room == 0 }
            let damaged = HistorySnapshot(snapshot).readPorts(
                parts, metrics: Set(PortTable.speedMetrics), agents: agents, hashRange: partition.hashes,
                isCancelled: { isFull && partition.canSplit || isCancelled() }
            ) { columns, part in
                let rates = PollRates(columns)
                let wanted = part.interval.clamped(to: interval)
                for group in columns.groups {
                    let known = byAgent[group.agent]
                    let sums = known ?? AgentSums(succession(of: group.agent))
                    for row in group.rows {
                        let poll = columns.interval(row, of: group)
                        sums.port(columns.ifIndexes[row], during: poll, slots, room: &room)?.add(
                            rates[row], during: poll, counted: poll.clamped(to: wanted))
                    }
                    if known == nil, !sums.ports.isEmpty { byAgent[group.agent] = sums }
                }
            }
            if isFull, partition.canSplit { return false }
            unreadable.formUnion(damaged)
            for (agent, sums) in byAgent {
                body(
                    agent,
                    sums.ports.flatMap { port in port.finish { profiles[agent]?.isVirtual(port.ifIndex) ?? false } })
            }
            return true
        }
        return unreadable
    }

    private func succession(of agent: IPAddress) -> PortSuccession {
        PortSuccession(numberings[agent] ?? [], current: profiles[agent], offset: offset)
    }
}

/// The columns that usage needs.
private struct PollRates {
    let input: [Float], output: [Float]
    private let inputUtilization: [Float], outputUtilization: [Float]

    init(_ columns: PollColumns) {
        // Positions in `PortReading.metrics`.
        (input, output) = (columns.means[0], columns.means[1])
        (inputUtilization, outputUtilization) = (columns.means[4], columns.means[5])
    }

    @inline(__always)
    subscript(row: Int) -> PortRates {
        PortRates(octets: (input[row], output[row]), utilizations: (inputUtilization[row], outputUtilization[row]))
    }
}

extension AgentProfile {
    /// The speed of such a port does not limit its traffic.
    func isVirtual(_ ifIndex: UInt32) -> Bool {
        let type = interfacesByType.first { $0.value.contains(ifIndex) }?.key
        return InterfaceMedium(type: type ?? "", name: interfaceNames[ifIndex] ?? "") == .virtual
    }
}

private final class AgentSums {
    /// By ifIndex, and then by generation.
    private(set) var ports: [HourSums] = []
    private var keys: [UInt64] = []
    /// That of the last poll. Most agents poll their ports in order.
    private var position = 0
    private let succession: PortSuccession

    init(_ succession: PortSuccession) { self.succession = succession }

    /// nil for a new port without room, and for a poll across a renumbering, which mixes two ports.
    @inline(__always)
    func port(_ ifIndex: UInt32, during poll: Range<Int64>, _ slots: Steps, room: inout Int) -> HourSums? {
        let generation = succession.generation(of: ifIndex, at: poll.upperBound)
        guard generation == succession.generation(of: ifIndex, at: PortPoint.start(of: poll)) else { return nil }
        let key = UInt64(high: ifIndex, low: UInt32(generation))
        let isNext = position + 1 < keys.count && keys[position + 1] == key
        position = isNext ? position + 1 : keys.partitionPoint { $0 < key }
        if position == keys.count || keys[position] != key {
            guard room > 0 else { return nil }
            room -= 1
            keys.insert(key, at: position)
            ports.insert(HourSums(ifIndex, slots: slots), at: position)
        }
        return ports[position]
    }
}
