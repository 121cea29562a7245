// When background analysis yields to ingest.

import FabricHealth
import Testing

@testable import Monitors

@Suite struct OverloadPauseTests {
    /// Each poll finds 1,000 further datagrams.
    private func pausedSeconds(pollingEvery period: Int, dropped: (Int) -> UInt64) -> [Int] {
        var pause = OverloadPause()
        var status = CollectorStatus()
        return stride(from: 0, to: 600, by: period).filter { time in
            status.received += 1_000
            status.dropped += dropped(time)
            return pause.update(status, at: .seconds(time))
        }
    }

    @Test func aSmallLossPausesNothing() {
        #expect(pausedSeconds(pollingEvery: 2) { _ in 10 }.isEmpty)
    }

    @Test func analysisResumesAfterABurst() {
        #expect(pausedSeconds(pollingEvery: 5) { $0 == 20 ? 11 : 0 } == [20, 25, 30])
    }

    @Test(arguments: [2, 15]) func aLastingOverloadLeavesTimeForAnalysis(period: Int) {
        let paused = pausedSeconds(pollingEvery: period) { _ in 500 }
        #expect([0, 210, 240, 270, 300, 540].map(paused.contains) == [true, true, false, false, true, false])
    }
}
