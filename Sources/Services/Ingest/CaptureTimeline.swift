// Times for replaying a capture. The clock of the capturing machine may have been set during the capture: then time
// stamps jump back or forward within the file, and single ones may be wrong. The time of the state only increases, so
// after a jump back it would stay in the future, where all new data counts as expired.
//
// Agents have clocks of their own that nobody sets, the uptimes in their datagrams. They distinguish a clock that was
// set forward from a pause in the traffic.

internal import Bytes
internal import SFlow

/// Converts time stamps to continuous times, even if the capturing machine's clock was set. Otherwise the times equal
/// the stamps.
struct CaptureTimeline {
    /// A detected change of the capturing machine's clock.
    struct Step: Equatable {
        /// Size of the change; negative when the clock was set back.
        let nanoseconds: Int64
    }

    /// Frames of several interfaces or queues may be out of order in a capture by up to this much.
    private static let disorderNanoseconds: Int64 = 1_000_000_000
    /// Merged captures may be out of order by this much. Only an agent's uptime can show such a small step.
    private static let latenessNanoseconds: Int64 = 15_000_000_000
    /// Longest pause in the traffic that is accepted without checking the agents' uptimes.
    private static let pauseNanoseconds: Int64 = 10_000_000_000
    /// Time between two passes. Without it a capture of a single moment would be repeated without any pause.
    static let gapNanoseconds: Int64 = 1_000_000_000

    /// Added to the time stamps.
    private var shift: Int64 = 0
    /// The shift before the last change of the clock. Used again when the following stamps fit it: after a single wrong
    /// stamp, or when the file mixes two clocks.
    private var formerShift: Int64?
    /// The latest time returned so far.
    private(set) var latest: Int64?
    /// Whether the previous frame was taken to be out of order. The next one may still reveal a step.
    private var isLagging = false
    /// The value of `latest` at the last step, or when frames last proved to be out of order.
    private var lastDisorder: Int64?
    private var beginsRound = true
    private var uptimes = AgentUptimes()

    /// Called when the capture is replayed from its first frame: time continues after a gap.
    mutating func beginRound() {
        beginsRound = true
        formerShift = nil
        isLagging = false
        uptimes = AgentUptimes()
    }

    /// - Parameters:
    ///   - stamp: time stamp of the next frame in the file. Unit: nanoseconds since the Unix epoch.
    ///   - header: header of the sFlow datagram in the frame, if it has one.
    /// - Returns: the frame's time, and the change of the clock before it, if there was one.
    mutating func place(_ stamp: Int64, _ header: DatagramHeader?) -> (time: Int64, step: Step?) {
        // Times before 1970 are not valid between nodes.
        let stamp = max(0, stamp)
        if beginsRound, let latest {
            shift = latest.saturatingAdding(CaptureTimeline.gapNanoseconds).saturatingSubtracting(stamp)
        }
        var time = stamp.saturatingAdding(shift)
        var step: Step?
        if !beginsRound, let latest {
            if let formerShift, case let undone = stamp.saturatingAdding(formerShift),
                fits(undone, betterThan: time, after: latest, header)
            {
                (shift, self.formerShift) = (formerShift, shift)
                time = undone
            } else if !isExpected(time, after: latest), !isOutOfOrder(time, after: latest, header),
                let corrected = corrected(time, after: latest, header)
            {
                step = Step(nanoseconds: time.saturatingSubtracting(corrected))
                formerShift = shift
                shift = corrected.saturatingSubtracting(stamp)
                time = corrected
            }
            let lags = latest.saturatingSubtracting(time) > Self.disorderNanoseconds
            if step != nil || isLagging && !lags { lastDisorder = latest }
            isLagging = lags
        }
        beginsRound = false
        latest = max(latest ?? time, time)
        if let header, !isLagging { uptimes.note(header, at: time) }
        return (time, step)
    }

    private func isExpected(_ time: Int64, after latest: Int64) -> Bool {
        let ahead = time.saturatingSubtracting(latest)
        return ahead >= -CaptureTimeline.disorderNanoseconds && ahead <= CaptureTimeline.pauseNanoseconds
    }

    private func fits(_ other: Int64, betterThan time: Int64, after latest: Int64, _ header: DatagramHeader?) -> Bool {
        guard isExpected(other, after: latest) else { return false }
        let lag = latest.saturatingSubtracting(time)
        guard (-Self.pauseNanoseconds...Self.latenessNanoseconds).contains(lag) else { return true }
        // Both are plausible.
        guard let byUptime = header.flatMap(uptimes.time(of:)) else { return false }
        func matches(_ time: Int64) -> Bool {
            time.saturatingSubtracting(byUptime).magnitude <= Self.disorderNanoseconds
        }
        return matches(other) && !matches(time)
    }

    /// Whether a frame is merely out of order. Taken for a step, each such frame would add its lag to all later times.
    private func isOutOfOrder(_ time: Int64, after latest: Int64, _ header: DatagramHeader?) -> Bool {
        guard time < latest, latest.saturatingSubtracting(time) <= Self.latenessNanoseconds else { return false }
        // Nobody sets a clock back again and again.
        if let lastDisorder, latest.saturatingSubtracting(lastDisorder) <= Self.latenessNanoseconds { return true }
        guard let byUptime = header.flatMap(uptimes.time(of:)) else { return true }
        return byUptime.saturatingSubtracting(time) <= Self.disorderNanoseconds
    }

    /// The corrected time of a frame whose stamp is far from the latest time; nil if the stamp is right and the traffic
    /// just paused.
    private func corrected(_ time: Int64, after latest: Int64, _ header: DatagramHeader?) -> Int64? {
        let byUptime = header.flatMap(uptimes.time(of:)).map { max(latest, $0) }
        guard time > latest else {
            // Only the agent's uptime reveals how long the capture paused; without it, assume no pause.
            return byUptime.flatMap { isExpected($0, after: latest) ? $0 : nil } ?? latest
        }
        guard let byUptime, byUptime.saturatingSubtracting(latest) < time.saturatingSubtracting(latest) / 2 else {
            return nil
        }
        return byUptime
    }
}

/// The uptimes of recently heard agents, in a table of fixed size. When an agent displaces another one, only that
/// evidence is lost.
private struct AgentUptimes {
    private struct Agent {
        let key: UInt64
        /// Uptime and time of its first datagram since the last restart, and of its latest.
        var first: (uptime: UInt32, time: Int64)
        var last: (uptime: UInt32, time: Int64)

        /// Whether the uptime advances like a clock, which is known after some seconds, even if it counts whole
        /// seconds. Some agents put other values into the field, or nothing.
        var keepsTime: Bool {
            let passed = last.time.saturatingSubtracting(first.time)
            let counted = Int64(last.uptime - first.uptime) * 1_000_000
            return passed >= 5_000_000_000 && counted.saturatingSubtracting(passed).magnitude <= passed.magnitude / 5
        }
    }

    private static let slotCount = 4096
    /// Differences up to this come from datagrams that overtook each other; larger ones from a restart.
    private static let disorderMilliseconds: UInt32 = 1_000

    private var slots = [Agent?](repeating: nil, count: slotCount)

    /// The time at which a datagram was sent, according to its agent's uptime; nil if that is not reliable.
    func time(of header: DatagramHeader) -> Int64? {
        let key = AgentUptimes.key(header)
        guard let agent = slots[AgentUptimes.slot(key)], agent.key == key, agent.keepsTime,
            header.uptimeMilliseconds > agent.last.uptime
        else { return nil }
        return agent.last.time.saturatingAdding(Int64(header.uptimeMilliseconds - agent.last.uptime) * 1_000_000)
    }

    mutating func note(_ header: DatagramHeader, at time: Int64) {
        let key = AgentUptimes.key(header)
        let slot = AgentUptimes.slot(key)
        let now = (uptime: header.uptimeMilliseconds, time: time)
        guard let agent = slots[slot], agent.key == key, now.uptime >= agent.first.uptime else {
            slots[slot] = Agent(key: key, first: now, last: now)
            return
        }
        if now.uptime >= agent.last.uptime {
            slots[slot]?.last = now
        } else if agent.last.uptime - now.uptime > AgentUptimes.disorderMilliseconds {
            slots[slot] = Agent(key: key, first: now, last: now)
        }
    }

    /// The table's key: each sub-agent has its own uptime.
    private static func key(_ header: DatagramHeader) -> UInt64 { header.agent.stableHash &+ UInt64(header.subAgent) }
    private static func slot(_ key: UInt64) -> Int { Int(truncatingIfNeeded: key) & (slotCount - 1) }
}

extension Int64 {
    // A file may contain any times, so the arithmetic saturates instead of overflowing.

    func saturatingAdding(_ other: Int64) -> Int64 {
        let (sum, isOver) = addingReportingOverflow(other)
        return isOver ? (other > 0 ? .max : .min) : sum
    }

    func saturatingSubtracting(_ other: Int64) -> Int64 {
        let (difference, isOver) = subtractingReportingOverflow(other)
        return isOver ? (other < 0 ? .max : .min) : difference
    }
}
