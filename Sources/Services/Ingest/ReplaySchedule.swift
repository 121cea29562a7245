// When the moments of a capture come: at once, or as far apart as they were recorded. What counts is the time at which
// a datagram is due, not the time at which a busy machine comes to it. Otherwise samples would come in bursts that
// nobody has sent.

internal import Clocks

struct ReplaySchedule {
    /// Time between two steps. Unit: nanoseconds, as of all times here.
    static let stepNanoseconds: Int64 = 200_000_000
    /// After so much silence all steps until the next datagram are alike, and one of them is enough.
    private static let quietNanoseconds: Int64 = 10_000_000_000
    /// The machine's clock may be set meanwhile: then the times follow it.
    private static let differenceMax: Int64 = 250_000_000

    /// nil: everything comes at once, with the capture's own times.
    private let pace: Pace?
    /// The capture's time at the begin, and the state's time then.
    private let start: Int64
    private var origin: Int64
    private var latest: Int64
    private var next: Int64

    init(from start: Int64, isFast: Bool) {
        pace = isFast ? nil : Pace()
        self.start = start
        origin = isFast ? start : SteadyClock.now
        (latest, next) = (start, start)
    }

    /// The state's time at a time of the capture.
    func moment(of time: Int64) -> Int64 {
        pace == nil ? time : origin.saturatingAdding(time.saturatingSubtracting(start))
    }

    /// Time to wait; negative if that time has passed.
    func left(until time: Int64) -> Int64 { pace?.left(until: time.saturatingSubtracting(start)) ?? 0 }

    /// Waits, but not longer than a tenth of a second.
    /// - Returns: false when the time has come.
    func waitAWhile(until time: Int64) -> Bool { pace?.waitAWhile(until: time.saturatingSubtracting(start)) ?? false }

    /// The next step if it comes before a time, or then. The first one is at the begin.
    mutating func nextStep(until time: Int64) -> Int64? {
        guard next <= time, next < .max else { return nil }
        if pace == nil, next.saturatingSubtracting(latest) > ReplaySchedule.quietNanoseconds {
            next += time.saturatingSubtracting(next) / ReplaySchedule.stepNanoseconds * ReplaySchedule.stepNanoseconds
        }
        defer { next = next.saturatingAdding(ReplaySchedule.stepNanoseconds) }
        return next
    }

    /// Called when a datagram's time has come.
    mutating func arrive(at time: Int64) {
        latest = max(latest, time)
        guard pace != nil else { return }
        let late = max(0, Int64(0).saturatingSubtracting(left(until: time)))
        let difference = SteadyClock.now.saturatingSubtracting(late).saturatingSubtracting(moment(of: time))
        if difference.magnitude > ReplaySchedule.differenceMax { origin = origin.saturatingAdding(difference) }
    }
}
