// Resolved incidents that wait for a full mailbox.

import Alerts
import Definitions
import Testing

@Suite struct DeferredMailboxTests {
    @Test func aWaitingIncidentIsReopenedAndFinallyGivenUp() throws {
        var cable = condition(1, 1, .critical)
        cable.subjects = [AlertSubject("cable")]
        cable.pollingCycle = 30 * second
        var bench = Bench()
        bench.rule = AlertRule(.problem, name: "link_down", destinations: ["noc": .info])
        bench.run([cable], seconds: 60)
        let id = try #require(bench.incidents.first).id
        bench.tracker.setDeferredMailboxes(["full@example.com"], of: id, at: "noc")
        bench.run([], seconds: 60)
        bench.run([cable], seconds: 60)
        bench.run([], seconds: 7200, step: 60)
        #expect(bench.sent.map(\.status) == [.firing, .resolved, .firing, .resolved])
        #expect(bench.incidents.map(\.id) == [id])
        let givenUp = bench.tracker.giveUpUndelivered(at: bench.now + 86_400 * second)
        bench.run([])
        #expect(givenUp == ["noc"] && bench.tracker.active.isEmpty)
    }
}
