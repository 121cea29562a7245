// Converts an agent's uptime to the collector's time, so that datagrams that were delayed in the network or in a queue
// count when they were sent. By arrival time, a backlog of four seconds would look like a burst of many times the real
// rate.

struct AgentClock {
    /// Of the previous datagram; nil before the first.
    private var last: (uptimeMilliseconds: UInt32, arrival: Int64)?
    /// How much later than the fastest recent datagram the previous one has arrived. Unit: seconds, as are all
    /// durations.
    private var delay = 0.0
    /// A datagram that is faster than all before it shows that those were placed too late. The time between them is
    /// lost, and this much may be lost before datagrams are skipped.
    private var allowance = AgentClock.allowanceMax
    private var isSkipping = false
    /// Some agents' uptimes stand still, or run at the wrong speed. Their datagrams count when they arrive.
    private var isTrusted = true
    private var check = Check()
    /// Time lost in consecutive checks.
    private var lost = 0.0
    /// The smallest delay since a time, which is no longer a delay if it lasts.
    private var lasting = (delay: Double.infinity, seconds: 0.0)

    private struct Check {
        /// Time in which datagrams arrived, how far the uptime has advanced meanwhile, and the time that was lost.
        var active = 0.0, advanced = 0.0, lost = 0.0
    }

    private static let delayMax = 60.0
    private static let checkInterval = 2.0, lastingInterval = 10.0
    /// A gap between arrivals may be a pause of the collector, so only this much of it counts against the uptime.
    private static let gapMax = 0.5
    private static let allowanceMax = 0.5, allowancePerSecond = 0.2

    /// - Parameter arrival: not negative. Unit: nanoseconds since the Unix epoch.
    /// - Returns: when the datagram would have arrived without delay; nil if it is part of a backlog that began before
    ///   the clock was known, which would count as a burst.
    mutating func time(uptimeMilliseconds: UInt32, arrival: Int64) -> Int64? {
        defer { last = (uptimeMilliseconds, arrival) }
        guard let last else { return arrival }
        let sent = Double(Int32(bitPattern: uptimeMilliseconds &- last.uptimeMilliseconds)) / 1e3
        let waited = Double(arrival - last.arrival) / 1e9
        let active = min(max(0, waited), AgentClock.gapMax)
        let loss = max(0, sent - waited - delay)
        delay = max(0, delay + waited - sent)
        if delay > AgentClock.delayMax { delay = 0 }
        forgetLastingDelay(after: active)
        checkUptime(active: active, sent: sent, loss: loss)
        guard isTrusted else {
            (delay, isSkipping) = (0, false)
            return arrival
        }
        allowance = min(AgentClock.allowanceMax, allowance + active * AgentClock.allowancePerSecond)
        // Where the uptime advances in whole seconds, the datagrams of a second share the fate of the first.
        if sent != 0 || waited > 0.005 { isSkipping = loss > allowance }
        guard !isSkipping else { return nil }
        allowance -= loss
        return arrival - Int64(delay * 1e9)
    }

    /// This also absorbs the drift between the clocks.
    private mutating func forgetLastingDelay(after seconds: Double) {
        lasting = (min(lasting.delay, delay), lasting.seconds + seconds)
        guard lasting.seconds >= AgentClock.lastingInterval else { return }
        delay -= lasting.delay
        lasting = (.infinity, 0)
    }

    private mutating func checkUptime(active: Double, sent: Double, loss: Double) {
        check = Check(active: check.active + active, advanced: check.advanced + sent, lost: check.lost + loss)
        // No backlog is that long.
        if lost + check.lost > AgentClock.delayMax { isTrusted = false }
        guard check.active >= AgentClock.checkInterval else { return }
        lost = check.lost > check.active / 2 ? lost + check.lost : 0
        isTrusted = check.advanced >= check.active * 0.5 && lost <= AgentClock.delayMax
        check = Check()
    }
}
