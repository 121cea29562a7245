// Tracks for each worker since when it has been sent every datagram of its shards. Pure.

internal import Datagrams

struct ProgressLedger {
    /// In the order of the map's workers.
    private var workers: [(deliveredSince: Int64, completeSince: Int64)] = []
    private var trafficSince: Int64 = 0, until: Int64 = 0
    private var hasTrafficUnderMap = false

    /// Arrivals that are older by this much follow a step of the clock. Unit: nanoseconds.
    private static let stepMin: Int64 = 450_000_000_000

    var hasTraffic: Bool { until > 0 }

    subscript(worker: Int) -> ForwardProgress {
        var progress = ForwardProgress()
        progress.trafficSince = trafficSince
        progress.deliveredSince = workers[worker].deliveredSince
        progress.completeSince = workers[worker].completeSince
        progress.until = until
        return progress
    }

    /// Traffic begins anew under each map, so that a worker that gives up shards in a pause is not expected to have it.
    /// - Parameter formerIndices: for each worker of a new map, its index in the last one if it retains its queue.
    mutating func adopt(formerIndices: [Int?]) {
        workers = formerIndices.map { index in index.map { workers[$0] } ?? (until, until) }
        hasTrafficUnderMap = false
    }

    /// Called with the arrivals of datagrams before their messages are queued.
    mutating func note(_ arrivals: Range<Int64>) {
        if until - arrivals.upperBound >= Self.stepMin { restart(at: arrivals.lowerBound) }
        trafficSince = hasTrafficUnderMap ? min(trafficSince, arrivals.lowerBound) : arrivals.lowerBound
        until = max(until, arrivals.upperBound)
        hasTrafficUnderMap = true
    }

    mutating func noteDownsampling(for worker: Int) { workers[worker].completeSince = until }

    mutating func noteDrop(for worker: Int) { workers[worker] = (until, until) }

    private mutating func restart(at time: Int64) {
        workers = workers.map { (min($0.deliveredSince, time), min($0.completeSince, time)) }
        until = time
        hasTrafficUnderMap = false
    }
}
