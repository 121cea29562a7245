// Computes the five-minute rates of an hour from the finest port counters that are left of it. A poll counts for each
// slot by the time that they share, so the slots of all ports are aligned, and can be added.

internal import Bytes
internal import Vectors
internal import NetworkModel

struct PortHourBuilder {
    let snapshot: HistorySnapshot
    let numberings: [IPAddress: [FormerNumbering]]
    /// The snapshot's time minus the clock's.
    var offset: Int64 = 0

    /// About 48 MB.
    private static let portsMax = 98_000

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
        let arrivals = interval.lowerBound..<interval.upperBound + HistorySnapshot.pollingMax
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
                    let sums = known ?? AgentSums(numberings[group.agent] ?? [], offset: offset)
                    for row in group.rows {
                        let poll = columns.interval(row, of: group)
                        let times = poll.clamped(to: wanted)
                        guard !times.isEmpty else { continue }
                        sums.port(columns.ifIndexes[row], during: poll, room: &room)?
                            .add(rates, row, pollLength: poll.count, during: times, slots)
                    }
                    if known == nil, !sums.ports.isEmpty { byAgent[group.agent] = sums }
                }
            }
            if isFull, partition.canSplit { return false }
            unreadable.formUnion(damaged)
            for (agent, sums) in byAgent { body(agent, sums.ports.compactMap { $0.hour }) }
            return true
        }
        return unreadable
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

    /// Polls have no speed, but their utilization implies it.
    func megabits(_ row: Int) -> Float {
        input[row] > output[row]
            ? input[row] * 8e-4 / inputUtilization[row] : output[row] * 8e-4 / outputUtilization[row]
    }
}

private final class AgentSums {
    /// By ifIndex, and then by numbering.
    private(set) var ports: [HourSums] = []
    private var keys: [UInt64] = []
    private let renumberings: [Int64]

    init(_ former: [FormerNumbering], offset: Int64) { renumberings = former.map { $0.until &+ offset } }

    /// nil for a new port without room, and for a poll across a renumbering, which mixes two ports.
    @inline(__always)
    func port(_ ifIndex: UInt32, during poll: Range<Int64>, room: inout Int) -> HourSums? {
        let numbering = renumberings.count { $0 <= poll.upperBound }
        guard numbering == renumberings.count(where: { $0 <= PortPoint.start(of: poll) }) else { return nil }
        let key = UInt64(high: ifIndex, low: UInt32(numbering))
        let position = keys.partitionPoint { $0 < key }
        if position == keys.count || keys[position] != key {
            guard room > 0 else { return nil }
            room -= 1
            keys.insert(key, at: position)
            ports.insert(HourSums(ifIndex), at: position)
        }
        return ports[position]
    }
}

private final class HourSums {
    private struct Slot {
        var input = 0.0, output = 0.0
        var seconds = 0.0, coarseSeconds = 0.0
    }

    private let ifIndex: UInt32
    private var slots = InlineArray<12, Slot>(repeating: Slot())
    private var speed: (time: Int64, megabits: Float) = (0, 0)

    /// A five-minute rollup of five-minute polls, with some jitter. Longer points hide the peaks of a slot.
    private static let fineLengthMax = 630 * second

    init(_ ifIndex: UInt32) { self.ifIndex = ifIndex }

    @inline(__always)
    func add(_ rates: PollRates, _ row: Int, pollLength: Int, during times: Range<Int64>, _ steps: Steps) {
        let (input, output) = (rates.input[row], rates.output[row])
        guard PortHour.Rates.isPlausible(input), PortHour.Rates.isPlausible(output) else { return }
        steps.forEach(overlapping: times) { slot, overlap in
            let seconds = Double(overlap) / 1e9
            slots[slot].input += Double(input) * seconds
            slots[slot].output += Double(output) * seconds
            slots[slot].seconds += seconds
            if pollLength > HourSums.fineLengthMax { slots[slot].coarseSeconds += seconds }
        }
        let megabits = rates.megabits(row)
        if megabits.isFinite, times.upperBound > speed.time { speed = (times.upperBound, megabits) }
    }

    var hour: PortHour? {
        guard PortHour.slots.contains(where: { slots[$0].seconds > 0 }) else { return nil }
        func rate(_ bytes: Double, _ slot: Int) -> Float { bytes > 0 ? Float(bytes / slots[slot].seconds) : 0 }
        let isInteger = abs(speed.megabits - speed.megabits.rounded()) < 1e-5 * speed.megabits
        return PortHour(
            ifIndex: ifIndex, speed: isInteger ? speed.megabits.rounded() : speed.megabits,
            input: PortHour.Rates { rate(slots[$0].input, $0) }, output: PortHour.Rates { rate(slots[$0].output, $0) },
            covers: InlineArray {
                PortHour.Cover(seconds: slots[$0].seconds, isCoarse: slots[$0].coarseSeconds > slots[$0].seconds / 2)
            })
    }
}
