// A part of one port's hour, in which nothing that a query selects by changes.

internal import AgentRecords
internal import Bytes
internal import History

/// An agent with the address and the ifIndexes under which some polls were recorded.
protocol RecordedAgent: AnyObject {
    var address: IPAddress { get }
    func isVirtual(_ ifIndex: UInt32) -> Bool
}

extension ScannedAgent: RecordedAgent {
    func isVirtual(_ ifIndex: UInt32) -> Bool { profile?.isVirtual(ifIndex) == true }
}

struct UsagePiece {
    /// It has the port's current address and ifIndex, and `agent` has the names of the time.
    var port: PortID
    let agent: any RecordedAgent
    var hour: PortHour
    var times: Range<Int64>
    /// The times of the hour that are read, whatever the query selects of them.
    let read: Intervals
    var isGap = false
    /// Whether another source's polls of the same times are a piece of their own.
    var isUnmerged = false
    /// The index of its sum.
    var group = 0
    /// Whether the same bytes count at its LAG, or at its members.
    var isRepeated = false
    /// Whether it is unknown if they do.
    var isAmbiguous = false

    var hasData: Bool { hour.hasData(during: times) }

    var warnings: UsageWarnings {
        var warnings: UsageWarnings = isAmbiguous ? .unknownLAGMembers : []
        guard !isRepeated else { return warnings }
        if isUnmerged { warnings.insert(.approximateHour) }
        let capacity = hour.capacity ?? .infinity
        if hour.peak > capacity, !agent.isVirtual(hour.ifIndex) {
            forEachSlot { if max($0.input, $0.output) > capacity { warnings.insert(.beyondSpeed) } }
        }
        if hour.hasRejectedPoll(during: times) { warnings.insert(.impossibleRate) }
        return warnings
    }

    /// The common case: the ports of an agent whose address and ifIndexes are the current ones.
    static func forEach(
        count: Int, _ hours: (Int) -> PortHour, of agent: ScannedAgent, times: Range<Int64>, read: Intervals,
        _ body: (UsagePiece) -> Void
    ) {
        guard count > 0 else { return }
        var piece = UsagePiece(
            port: PortID(agent: agent.address, ifIndex: 0), agent: agent, hour: hours(0), times: times, read: read)
        for index in 0..<count {
            piece.hour = hours(index)
            piece.port = PortID(agent: agent.address, ifIndex: piece.hour.ifIndex)
            body(piece)
        }
    }

    @inline(__always)
    func limited(to part: Range<Int64>) -> UsagePiece {
        var piece = self
        piece.times = times.clamped(to: part)
        return piece
    }

    @inline(__always)
    func forEachSlot(_ body: (SlotRates) -> Void) {
        hour.forEachSlot(during: times, read: read) { [isGap] slot in
            body(
                SlotRates(
                    start: slot.start, input: slot.input, output: slot.output, seconds: slot.seconds,
                    isCoarse: slot.isCoarse, isGap: isGap))
        }
    }
}
