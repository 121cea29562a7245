// Which cached port roles a query may use.

import Testing

@testable import QueryDistribution

@Suite struct RoleCacheTests {
    private func isReused(endingAt cached: Int64, for wanted: Int64) -> Bool {
        RoleCache.Window(interval: cached - 300..<cached, now: 1_000)
            .substitutes(for: RoleCache.Window(interval: wanted - 300..<wanted, now: 1_010), shiftMax: 20)
    }

    @Test func aWindowMayFollowThePresent() {
        #expect(isReused(endingAt: 1_000, for: 1_010))
        #expect(!isReused(endingAt: 985, for: 1_010))
    }

    @Test func aPastIntervalHasItsOwnRoles() {
        #expect(isReused(endingAt: 500, for: 500))
        #expect(!isReused(endingAt: 500, for: 510))
    }
}
