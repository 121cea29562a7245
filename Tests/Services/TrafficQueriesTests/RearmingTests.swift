// What leaders store about the re-arming of thresholds.

import Testing

@testable import TrafficQueries

@Suite struct RearmingTests {
    private let empty: StoredRearmings = StoredRearmings([], term: 1)
    private let armed: Rearming = Rearming(time: 20, triggered: [])
    private let now: ContinuousClock.Instant = .now

    @Test func aReturningLeaderRetainsTheNewerEntry() throws {
        var stored = StoredRearmings(try #require(empty.dueRecord(["a": armed], at: now)), term: 2)
        #expect(stored.dueRecord(["a": Rearming(time: 10, triggered: [])], at: now) == nil)
        let record = try #require(stored.dueRecord(["a": Rearming(time: 30, triggered: [""])], at: now))
        stored.noteWritten(record, at: now)
        #expect(stored.inherited == ["a": armed])
    }

    @Test func theSizeAndTheRateAreLimited() throws {
        let busy = Rearming(time: 20, triggered: Set((0..<100).map { "10.0.0.\($0),10.0.1.1" }))
        var own: [String: Rearming?] = ["small": armed]
        for number in 0..<100 { own["busy\(number)"] = busy }
        var stored: StoredRearmings = empty
        let record = try #require(stored.dueRecord(own, at: now))
        #expect(record.count <= StoredRearmings.bytesMax)
        #expect(StoredRearmings(record, term: 2).inherited["small"] == armed)
        stored.noteWritten(record, at: now)
        #expect(stored.dueRecord([:], at: now + .seconds(60)) == nil)
        #expect(stored.dueRecord([:], at: now + .seconds(300)) != nil)
    }
}
