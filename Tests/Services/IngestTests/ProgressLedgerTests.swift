// What an ingest node states to each worker about the datagrams that it has sent.

import Datagrams
import Testing

@testable import Ingest

@Suite struct ProgressLedgerTests {
    @Test func anOmissionConcernsOnlyItsWorker() {
        var ledger = ProgressLedger()
        ledger.adopt(formerIndices: [nil, nil, nil])
        ledger.note(10..<20)
        ledger.noteDrop(for: 1)
        ledger.note(20..<30)
        ledger.noteDownsampling(for: 2)
        ledger.note(30..<40)
        #expect((0..<3).map { ledger[$0].deliveredSince } == [0, 20, 0])
        #expect((0..<3).map { ledger[$0].completeSince } == [0, 20, 30])
        #expect(ledger[0].trafficSince == 10 && ledger[0].until == 40)
    }

    @Test func aNewQueueHasOnlyLaterDatagrams() {
        var ledger = ProgressLedger()
        ledger.adopt(formerIndices: [nil])
        ledger.note(10..<20)
        ledger.adopt(formerIndices: [nil, 0])
        #expect(ledger[0].deliveredSince == 20 && ledger[1].deliveredSince == 0 && ledger[0].trafficSince == 10)
        ledger.note(50..<60)
        #expect(ledger[0].trafficSince == 50)
    }

    @Test func followsAClockThatStepsBack() {
        let hour: Int64 = 3_600_000_000_000
        var ledger = ProgressLedger()
        ledger.adopt(formerIndices: [nil])
        ledger.note(2 * hour..<2 * hour + 1)
        ledger.noteDrop(for: 0)
        ledger.note(hour..<hour + 1)
        #expect(ledger[0].completeSince == hour && ledger[0].trafficSince == hour && ledger[0].until == hour + 1)
    }
}
