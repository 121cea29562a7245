// Reads the five-minute rates of the selected ports in one process. Hours that are not in the usage layer, such as the
// current one, are computed from the port counters in the same way, so a result does not change when they are stored.

internal import Bytes
internal import NetworkModel
internal import Queries
internal import Wire

struct UsageScan: Sendable {
    let selection: Selection
    let steps: Steps
    let filter: PortFilter

    /// Calls `body` with each selected hour of a port, and a part of it that lies in one step.
    /// - Parameter subset: limits the scan to these of the selected agents.
    /// - Returns: the times that could not be read.
    func run(
        _ context: ScanContext, in partition: AgentPartition = .all, among subset: Set<IPAddress>? = nil,
        until isDone: () -> Bool = { false },
        _ body: (PortID, PortHour, _ times: Range<Int64>, _ step: Int) -> Void
    ) -> Intervals {
        guard let partition = partition.limited(to: selection.agents.restriction.part) else { return Intervals() }
        var listed = filter.agents(among: context.addresses(selection.agents))
        if let subset { listed = listed?.intersection(subset) ?? subset }
        let portClass = selection.agents.portClass
        var agents = ScannedAgents(context, selection, partition: partition)
        func isCancelled() -> Bool { context.isCancelled() || isDone() }
        func visit(_ address: IPAddress, during interval: Range<Int64>, count: Int, _ hours: (Int) -> PortHour) {
            guard let agent = agents[address] else { return }
            for range in agent.times.clamped(to: interval).ranges {
                for index in 0..<count {
                    let hour = hours(index)
                    let time = hour.coveredTime(inHourOf: range.lowerBound)
                    for period in agent.periods(ofHourAt: time) {
                        let start = period.lowerBound
                        guard let port = agent.port(hour.ifIndex, from: start, to: start, filter, portClass) else {
                            continue
                        }
                        let own = range.clamped(to: period)
                        steps.forEach(overlapping: own) { step, _ in
                            body(port, hour, own.clamped(to: steps[step]), step)
                        }
                    }
                }
            }
        }

        var unreadable = Intervals()
        for (recorded, part) in selection.identities.reads(of: listed, in: partition) {
            unreadable.formUnion(read(recorded, in: part, context, isCancelled: isCancelled, visit))
        }
        return unreadable
    }

    private func read(
        _ listed: Set<IPAddress>?, in partition: AgentPartition, _ context: ScanContext, isCancelled: () -> Bool,
        _ visit: (IPAddress, Range<Int64>, _ count: Int, (Int) -> PortHour) -> Void
    ) -> Intervals {
        let snapshot = HistorySnapshot(context.store)
        let wanted = selection.times.reduce(into: Intervals()) { $0.formUnion($1) }.clamped(to: steps.interval)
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
        let builder = PortHourBuilder(snapshot: snapshot, numberings: context.numberings)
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

extension HistorySnapshot {
    /// The times that the usage layer has.
    var usageTimes: Intervals {
        timeline.clockTimes(Intervals(0..<metadata.usageUntil)).subtracting(missing(of: Layer.usage))
    }
}

extension PortHour {
    static func slots(overlapping interval: Range<Int64>) -> Steps {
        let start = interval.lowerBound / slotLength * slotLength
        let end = (interval.upperBound + slotLength - 1) / slotLength * slotLength
        return Steps(interval: start..<end, length: slotLength)
    }

    /// - Parameter times: within the hour.
    @inline(__always)
    func forEachSlot(during times: Range<Int64>, _ body: (SlotRates) -> Void) {
        let first = PortHour.interval(at: times.lowerBound).lowerBound
        for slot in PortHour.slots {
            let start = first + Int64(slot) * PortHour.slotLength
            let overlap = (start..<start + PortHour.slotLength).clamped(to: times)
            let seconds = min(covers[slot].seconds, Double(overlap.count) / 1e9)
            guard seconds > 0 else { continue }
            body(
                SlotRates(
                    start: start, input: input[slot], output: output[slot], seconds: seconds,
                    isCoarse: covers[slot].isCoarse))
        }
    }

    /// A time at which the port had its ifIndex. Slots may be covered only in part, but a boundary between two covered
    /// ones is certain. A single slot is covered towards the edge of the hour, if the port exists beyond it.
    fileprivate func coveredTime(inHourOf time: Int64) -> Int64 {
        let start = PortHour.interval(at: time).lowerBound
        let first = PortHour.slots.first { covers[$0].seconds > 0 } ?? 0
        let isOnlyAtStart = first == 0 && covers[1].seconds == 0
        return isOnlyAtStart ? start : start + Int64(first + 1) * PortHour.slotLength
    }
}

extension UsageScan: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(selection)
        writer.write(steps)
        writer.write(filter)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(selection: try reader.value(), steps: try reader.value(), filter: try reader.value())
        guard steps.interval.count <= UsageQuery.lengthMax else { throw reader.fault(.badValue) }
    }
}
