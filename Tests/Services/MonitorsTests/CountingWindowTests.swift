// The windows for the counting rules of a part of the network.

import Testing

@testable import Monitors

@Suite struct CountingWindowTests {
    private let minute: Int64 = 60_000_000_000
    private let start: Int64 = 1_700_006_403_000_000_000

    @Test(arguments: [1, 7, 120, 121, 1_440, 50_000] as [Int64])
    func theyCoverTheIntervalAndDoNotChangeWithAge(minutes: Int64) {
        let interval = start..<start + minutes * minute
        let windows = CountingWindow.ofPart(during: interval, at: interval.upperBound + 20 * minute)
        #expect(windows == CountingWindow.ofPart(during: interval, at: interval.upperBound + 1_000_000 * minute))
        #expect(windows.reduce(0) { $0 + $1.times.clamped(to: interval).count } == interval.count)
        #expect(windows.count <= 7)
    }

    @Test(arguments: [1, 120, 50_000] as [Int64])
    func onlyTheLastMinutesAreLive(minutes: Int64) {
        let now = start + 50_000 * minute
        let windows = CountingWindow.ofPart(during: now - minutes * minute..<now, at: now)
        let live = windows.filter { CountingWindow.isLive(evidence: $0.evidence, at: now) }
        #expect(live == (minutes <= 120 ? Array(windows.suffix(1)) : []))
    }

    @Test func theHalvesOfAnIntervalHaveItsWindows() {
        func windows(_ first: Int64, _ last: Int64) -> [CountingWindow] {
            CountingWindow.ofPart(during: start + first * minute..<start + last * minute, at: start + 100 * minute)
        }
        let whole = windows(0, 120)
        #expect((windows(0, 50) + windows(50, 120)).allSatisfy(whole.contains))
        #expect(whole.last?.times.upperBound == .max, "the present")
    }
}
