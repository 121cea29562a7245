// Converts the kernel's receive timestamps of one socket to arrival times, so that the time which a datagram spends in
// the socket's buffer cannot change a rate. The kernel uses the wall clock, which may be stepped while datagrams wait;
// arrival times follow `SteadyClock`. A timestamp therefore only gives a datagram's age, within the bounds that the
// reads of the socket prove.

internal import CSocket
internal import Clocks

struct ArrivalTimes {
    /// The clocks at one moment. All times here are in nanoseconds.
    struct Clocks {
        let sinceBoot: Int64, wall: Int64, steady: Int64

        fileprivate var wallOffset: Int64 { wall - sinceBoot }
    }

    /// No unread datagram has arrived before this time since boot.
    private(set) var readUntil: Int64
    /// The clocks after the latest read, and after the one before it.
    private var now: Clocks, before: Clocks
    /// The wall clock's offset when the socket was last empty.
    private var formerOffset: Int64
    private var lastArrival: Int64 = 0

    /// - Parameter opened: the clocks before the socket was bound.
    init(opened: Clocks) {
        readUntil = opened.sinceBoot
        now = opened
        before = opened
        formerOffset = opened.wallOffset
    }

    /// Called after each read, before its datagrams are converted.
    mutating func beginRead(at clocks: Clocks) {
        before = now
        now = clocks
        // The steady clock has jumped back, and arrival times must follow it.
        if lastArrival > now.steady { lastArrival = 0 }
    }

    /// Called after the datagrams of a read that has emptied the socket. It may have done so long before it returned.
    mutating func noteEmpty() {
        readUntil = max(readUntil, before.sinceBoot)
        formerOffset = before.wallOffset
    }

    /// The arrival time of the next datagram, which is never before that of the previous one.
    /// - Parameter timestamp: the kernel's; 0 for a datagram that arrived before the kernel had enabled timestamps.
    mutating func next(timestamp: Int64) -> Int64 {
        // The datagram was stamped before or after a step of the wall clock. Prefer the earlier time, which does not
        // constrain the following datagrams, unless the other one is closer to what is possible.
        let early = timestamp - max(formerOffset, now.wallOffset)
        let late = timestamp - min(formerOffset, now.wallOffset)
        let time = excess(of: early) <= excess(of: late) ? early : late
        readUntil = min(max(time, readUntil), now.sinceBoot)
        lastArrival = max(lastArrival, now.steady - (now.sinceBoot - readUntil))
        return lastArrival
    }

    private func excess(of time: Int64) -> Int64 { max(0, readUntil - time, time - now.sinceBoot) }
}

extension ArrivalTimes.Clocks {
    /// The thread may be suspended between two readings, which would look like a step of a clock.
    private static let spreadMax: Int64 = 1_000_000, attemptsMax = 3

    static func read() -> Self {
        var attempts = 0
        while true {
            let clocks = Self(sinceBoot: SteadyClock.sinceBoot, wall: csocket_now_ns(), steady: SteadyClock.now)
            attempts += 1
            if attempts == attemptsMax || SteadyClock.sinceBoot - clocks.sinceBoot <= spreadMax { return clocks }
        }
    }
}
