// Which samples at the end of a job's traffic are retransmissions.

import Testing

@testable import GPUJobs

@Suite struct RetransmissionsTests {
    private func bursts(_ count: Int, of samples: Int, everySeconds seconds: Int) -> [Int] {
        (0..<count).flatMap { _ in [Int](repeating: 0, count: seconds * binsPerSecond - 1) + [samples] }
    }

    @Test(arguments: [3, 30, 100]) func strayOnesAfterTraining(seconds: Int) {
        let strays = bursts(300 / seconds, of: 1, everySeconds: seconds)
        #expect(Retransmissions.trailingBins(of: bursts(50, of: 40, everySeconds: 2) + strays) == strays.count)
    }

    @Test func alsoWhenTheyClusterByChance() {
        let strays = bursts(20, of: 1, everySeconds: 5) + bursts(12, of: 1, everySeconds: 1)
        #expect(Retransmissions.trailingBins(of: bursts(50, of: 40, everySeconds: 2) + strays) == strays.count)
    }

    @Test func noneOfAJobThatHasResumed() {
        let stalled = bursts(50, of: 40, everySeconds: 2) + bursts(9, of: 1, everySeconds: 30)
        #expect(Retransmissions.trailingBins(of: stalled + bursts(1, of: 10, everySeconds: 30)) == 0)
    }

    @Test func noneOfAJobThatIsRarelySampledOrSlowed() {
        #expect(Retransmissions.trailingBins(of: bursts(150, of: 1, everySeconds: 4)) == 0)
        #expect(
            Retransmissions.trailingBins(of: bursts(100, of: 4, everySeconds: 2) + bursts(10, of: 4, everySeconds: 20))
                == 0)
    }
}
