// Sequence numbers of a sub-agent's datagrams. A number that goes back means a late datagram, a duplicate, or a
// restarted agent, and no single sign tells them apart: the uptime may be the device's, which goes on when only the
// agent restarts, or always 0. So several signs decide together. A late datagram was sent before the newest one and not
// long ago; a duplicate has the same bytes. Anything else is a restart. In doubt a datagram is accepted: counting a
// duplicate does less harm than ignoring a device.

internal import AgentRecords

/// The properties that distinguish a datagram from others of its sub-agent.
struct DatagramStamp: Sendable, BitwiseCopyable {
    let number: UInt32
    /// Unit: milliseconds.
    let uptimeMilliseconds: UInt32
    /// Unit: nanoseconds since the Unix epoch.
    let arrival: Int64
    /// Digest of the bytes; 0 when it was not needed.
    var contents: UInt32 = 0
    /// Whether it came from another address than the previous ones.
    var isFromElsewhere = false
}

/// State of the sequence numbers of one sub-agent.
struct DatagramSequence: Sendable {
    /// Longest delay of a datagram that fills a gap in both the numbers and the uptimes. Unit: milliseconds.
    private static let gapLatenessMilliseconds = Int32(SubAgentReport.latenessMax / 1_000_000)
    /// Longest delay of any other. What seems to be later belongs to another run of the agent. Unit: milliseconds.
    private static let latenessMilliseconds: UInt32 = 5_000
    private static let latenessNanoseconds = Int64(latenessMilliseconds) * 1_000_000
    /// Agents that work on several processors may give a datagram a later uptime than the next one, by up to this much.
    /// Unit: milliseconds.
    private static let disorderMilliseconds: Int32 = 1_000
    /// The uptime wraps after 49.7 days: a fall from the last minutes before the wrap to the first minutes after it is
    /// no restart.
    private static let wrapMarginMilliseconds: UInt32 = 600_000

    /// A sequence number and its arrival.
    struct Mark: Hashable, Sendable, BitwiseCopyable {
        var number: UInt32 = 0
        /// Unit: nanoseconds since the Unix epoch.
        var arrival: Int64 = 0
    }

    var last: UInt32 = 0
    var uptimeMilliseconds: UInt32 = 0
    var isRunning = false
    var recent = RecentNumbers()
    /// Two earlier numbers, more than the longest delay apart: a number at or before them that arrives now cannot be
    /// late.
    var older = Mark(), newer = Mark()
    /// The last number before the latest restart, and the time of that restart; nil before the first.
    var former: Mark?
    /// Digests of the last 16 datagrams, by number modulo 16; kept only once numbers and uptimes have proved
    /// insufficient.
    var contents = InlineArray<16, UInt32>(repeating: 0)
    var needsContents = false

    mutating func observe(_ datagram: DatagramStamp) -> SequenceVerdict {
        guard isRunning else {
            isRunning = true
            start(datagram)
            return .first
        }
        let step = datagram.number &- last
        if step == 1 {
            advance(to: datagram)
            return .inOrder
        }
        if former != nil, isOfFormerRun(datagram, step) { return .late }
        if step != 0, step <= windowNumbers {
            advance(to: datagram)
            return .gap(lost: step - 1)
        }
        if step == 0, isUnnumbered(datagram) {
            note(datagram)
            newer.arrival = datagram.arrival
            return .inOrder
        }
        guard step == 0 || step >= 0 &- windowNumbers, !isOfNewRun(datagram) else {
            former = Mark(number: last, arrival: datagram.arrival)
            start(datagram)
            return .restart
        }
        if recent.insert(datagram.number, newest: last) { return .late }
        if datagram.isFromElsewhere || datagram.uptimeMilliseconds == 0 { needsContents = true }
        return .duplicate
    }

    static func uptimeFell(from old: UInt32, to new: UInt32) -> Bool {
        guard new < old, old - new > latenessMilliseconds else { return false }
        return !(old > UInt32.max - wrapMarginMilliseconds && new < wrapMarginMilliseconds)
    }

    /// Time from the newest datagram's uptime to this one's, negative if it was sent earlier. Unit: milliseconds.
    private func lead(of datagram: DatagramStamp) -> Int32 {
        Int32(bitPattern: datagram.uptimeMilliseconds &- uptimeMilliseconds)
    }

    /// Whether a datagram whose number is not higher than the newest shows that the agent has restarted.
    private func isOfNewRun(_ datagram: DatagramStamp) -> Bool {
        if fillsGap(datagram) { return false }
        if DatagramSequence.uptimeFell(from: uptimeMilliseconds, to: datagram.uptimeMilliseconds) { return true }
        if wasLongAgo(datagram, older) || wasLongAgo(datagram, newer) { return true }
        let lead = lead(of: datagram)
        let isSeen = recent.contains(datagram.number, newest: last)
        if lead > 0 { return isSeen || lead > DatagramSequence.disorderMilliseconds }
        return isSeen && isOther(datagram)
    }

    private func fillsGap(_ datagram: DatagramStamp) -> Bool {
        let wasSentLately = (-DatagramSequence.gapLatenessMilliseconds..<0).contains(lead(of: datagram))
        let isRunCurrent = datagram.arrival - newer.arrival <= SubAgentReport.latenessMax
        // Another source address may be another device with the same agent address.
        guard wasSentLately, isRunCurrent, !datagram.isFromElsewhere else { return false }
        return recent.wasSkipped(datagram.number, newest: last)
    }

    /// Whether the datagram differs from the earlier one with the same number. Only checked where the uptime cannot
    /// tell.
    private func isOther(_ datagram: DatagramStamp) -> Bool {
        guard datagram.isFromElsewhere || datagram.uptimeMilliseconds == 0, last &- datagram.number < 16 else {
            return false
        }
        let known = contents[Int(datagram.number % 16)]
        return known != 0 && datagram.contents != 0 && known != datagram.contents
    }

    /// Whether the datagram's number was already passed so long ago that it cannot be late.
    private func wasLongAgo(_ datagram: DatagramStamp, _ mark: Mark) -> Bool {
        Int32(bitPattern: datagram.number &- mark.number) <= 0
            && datagram.arrival - mark.arrival > DatagramSequence.latenessNanoseconds
    }

    /// Whether the datagram was sent before the latest restart and arrives after it: it continues the old numbers.
    private func isOfFormerRun(_ datagram: DatagramStamp, _ step: UInt32) -> Bool {
        guard let former, datagram.arrival - former.arrival <= DatagramSequence.latenessNanoseconds,
            lead(of: datagram) <= 0
        else {
            return false
        }
        let distance = Int32(bitPattern: datagram.number &- former.number).magnitude
        return distance < RecentNumbers.capacity && distance < min(step, 0 &- step)
    }

    /// Whether the agent numbers all datagrams alike: this one is from the same device and no duplicate.
    private func isUnnumbered(_ datagram: DatagramStamp) -> Bool {
        guard !datagram.isFromElsewhere,
            !DatagramSequence.uptimeFell(from: uptimeMilliseconds, to: datagram.uptimeMilliseconds)
        else {
            return false
        }
        return lead(of: datagram) > 0 || wasLongAgo(datagram, newer) || isOther(datagram)
    }

    private mutating func advance(to datagram: DatagramStamp) {
        recent.advance(from: last, to: datagram.number)
        note(datagram)
        guard datagram.arrival - newer.arrival > DatagramSequence.latenessNanoseconds else { return }
        older = newer
        newer = Mark(number: datagram.number, arrival: datagram.arrival)
    }

    private mutating func start(_ datagram: DatagramStamp) {
        recent = RecentNumbers()
        _ = recent.insert(datagram.number, newest: datagram.number)
        contents = InlineArray(repeating: 0)
        note(datagram)
        newer = Mark(number: datagram.number, arrival: datagram.arrival)
        older = newer
    }

    private mutating func note(_ datagram: DatagramStamp) {
        (last, uptimeMilliseconds) = (datagram.number, datagram.uptimeMilliseconds)
        if needsContents { contents[Int(datagram.number % 16)] = datagram.contents }
    }
}
