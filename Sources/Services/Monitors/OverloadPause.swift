// Decides when background analysis pauses because ingest loses datagrams. The history retains what it has not read yet.

internal import FabricHealth

struct OverloadPause {
    private var totals: (received: UInt64, dropped: UInt64) = (0, 0)
    /// The first and the latest poll of the current overload.
    private var overload: ClosedRange<Duration>?

    /// Overload is the loss of more than one datagram for so many that were received.
    private static let receivedPerDropMax: UInt64 = 100
    private static let recoveryTime = Duration.seconds(10)
    /// In a lasting overload, analysis runs in the last part of each cycle, which is longer than the period of any job.
    private static let cycleSeconds: Int64 = 300, pausedSeconds: Int64 = 230

    /// - Returns: whether analysis pauses.
    mutating func update(_ status: CollectorStatus, at time: Duration) -> Bool {
        let dropped = status.dropped - min(status.dropped, totals.dropped)
        let received = status.received - min(status.received, totals.received)
        totals = (status.received, status.dropped)
        // A suspended process also loses datagrams.
        let isLosing = dropped > received / Self.receivedPerDropMax && status.pause == 0
        if isLosing { overload = min(overload?.lowerBound ?? time, time)...time }
        if let latest = overload?.upperBound, time - latest > Self.recoveryTime { overload = nil }
        guard let start = overload?.lowerBound else { return false }
        return (time - start).components.seconds % Self.cycleSeconds < Self.pausedSeconds
    }
}
