// Weir's own outages.

import Testing

@testable import FabricHealth

@Suite struct CollectorHealthTests {
    @Test(arguments: [(Int64(10), 0), (45, 1)]) func aLongPauseIsRecordedWithoutLoss(seconds: Int64, count: Int) {
        var tracker = FabricTracker()
        var paused = CollectorStatus()
        paused.pause = seconds * second
        tracker.update([], at: epoch)
        tracker.update([], paused, at: epoch + paused.pause)
        for later: Int64 in [60, 70] { tracker.update([], at: epoch + later * second) }
        let losses: [Bool] = tracker.report.pastOutages.map(\.hasLostData)
        #expect(losses == Array(repeating: false, count: count))
        #expect(tracker.report.problems.isEmpty)
    }
}
