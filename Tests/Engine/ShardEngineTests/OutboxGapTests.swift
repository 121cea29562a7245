// Which lost records leave a gap for the clients that poll.

import AgentRecords
import Bytes
import Testing
import Wire

@testable import ShardEngine

@Suite struct OutboxGapTests {
    @Test func aRefusedEventIsOnlyCounted() throws {
        var outbox = Outbox()
        outbox.noteRefusedEvent()
        let received = try Outbox(wireBytes: outbox.wireBytes)
        #expect(received.eventsLost == 1)
        #expect(received.gaps == Outbox.Gaps())
    }

    @Test(arguments: [false, true]) func onlyALoggedRecordLeavesAGap(isLogged: Bool) {
        let record = FlowRecord(
            name: "f", agent: IPAddress(v4: 1), source: .named("4"), flowKey: "k", value: 1, values: [], start: 0,
            end: 1, isLogged: isLogged, exported: nil)
        var outbox = Outbox()
        for _ in 0...Outbox.countMax { outbox.add(record) }
        #expect(outbox.flowsLost == 1)
        #expect(outbox.gaps.inFlows == isLogged)
    }
}
