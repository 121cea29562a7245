// Computes the five-minute rates of an hour from the finest port counters that are left of it. A poll counts for each
// slot by the time that they share, so the slots of all ports are aligned, and can be added.

internal import Bytes
internal import NetworkModel

struct PortHourBuilder {
    let snapshot: HistorySnapshot
    let numberings: [IPAddress: [FormerNumbering]]
    /// The snapshot's time minus the clock's.
    var offset: Int64 = 0

    /// About 48 MB, just below a size at which the dictionary doubles.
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
            var sums = SumsOfPorts()
            var isFull: Bool { sums.all.count >= PortHourBuilder.portsMax }
            let damaged = HistorySnapshot(snapshot).read(
                parts, agents: agents, hashRange: partition.hashes,
                isCancelled: { isFull && partition.canSplit || isCancelled() }
            ) { entry, payload, part in
                let former = numberings[entry.agent] ?? []
                PortPoint.forEach(in: payload, arrival: entry.arrival, isRollup: part.level > 0) { point in
                    let times = point.interval.clamped(to: part.interval).clamped(to: interval)
                    let port = NumberedPort(point, of: entry.agent, former, offset: offset)
                    // A poll across a renumbering mixes two ports.
                    guard !times.isEmpty, port.first == port.last else { return }
                    sums.find(port, countMax: PortHourBuilder.portsMax)?.add(point, during: times, slots)
                }
            }
            if isFull, partition.canSplit { return false }
            unreadable.formUnion(damaged)
            for (agent, ports) in Dictionary(grouping: sums.all, by: { $0.id.port.agent }) {
                body(agent, ports.sorted { $0.id.port.ifIndex < $1.id.port.ifIndex }.compactMap { $0.hour })
            }
            return true
        }
        return unreadable
    }
}

private struct SumsOfPorts {
    private(set) var all: [HourSums] = []
    private var positions: [NumberedPort: Int] = [:]
    /// Ports are polled in the same order each time, which saves most of the hashing.
    private var next = 0

    /// nil for a new port beyond the limit.
    mutating func find(_ port: NumberedPort, countMax: Int) -> HourSums? {
        let isNext = next < all.count && all[next].id == port
        let position = isNext ? next : positions[port] ?? all.count
        if position == all.count {
            guard position < countMax else { return nil }
            positions[port] = position
            all.append(HourSums(port))
        }
        next = position + 1
        return all[position]
    }
}

private final class HourSums {
    private struct Slot {
        var input = 0.0, output = 0.0
        var seconds = 0.0, coarseSeconds = 0.0
    }

    let id: NumberedPort
    private var slots = InlineArray<12, Slot>(repeating: Slot())
    private var speed: (time: Int64, megabits: Float) = (0, 0)

    /// A five-minute rollup of five-minute polls, with some jitter. Longer points hide the peaks of a slot.
    private static let fineLengthMax = 630 * second
    /// Positions in `PortReading.metrics`.
    private static let input = (octets: 0, utilization: 4), output = (octets: 1, utilization: 5)

    init(_ id: NumberedPort) { self.id = id }

    func add(_ point: PortPoint, during times: Range<Int64>, _ steps: Steps) {
        let input = point.means[HourSums.input.octets]
        let output = point.means[HourSums.output.octets]
        guard PortHour.Rates.isPlausible(input), PortHour.Rates.isPlausible(output) else { return }
        steps.forEach(overlapping: times) { slot, overlap in
            let seconds = Double(overlap) / 1e9
            slots[slot].input += Double(input) * seconds
            slots[slot].output += Double(output) * seconds
            slots[slot].seconds += seconds
            if point.interval.count > HourSums.fineLengthMax { slots[slot].coarseSeconds += seconds }
        }
        // Points have no speed, but their utilization implies it.
        let busier = input > output ? HourSums.input : HourSums.output
        let megabits = point.means[busier.octets] * 8e-4 / point.means[busier.utilization]
        if megabits.isFinite, times.upperBound > speed.time { speed = (times.upperBound, megabits) }
    }

    var hour: PortHour? {
        guard PortHour.slots.contains(where: { slots[$0].seconds > 0 }) else { return nil }
        func rate(_ bytes: Double, _ slot: Int) -> Float { bytes > 0 ? Float(bytes / slots[slot].seconds) : 0 }
        let isInteger = abs(speed.megabits - speed.megabits.rounded()) < 1e-5 * speed.megabits
        return PortHour(
            ifIndex: id.port.ifIndex, speed: isInteger ? speed.megabits.rounded() : speed.megabits,
            input: PortHour.Rates { rate(slots[$0].input, $0) }, output: PortHour.Rates { rate(slots[$0].output, $0) },
            covers: InlineArray {
                PortHour.Cover(seconds: slots[$0].seconds, isCoarse: slots[$0].coarseSeconds > slots[$0].seconds / 2)
            })
    }
}
