// The problems that name a faulty link between Weir's own nodes.

import Testing

@testable import FabricHealth

@Suite struct FaultyLinkTests {
    @Test(arguments: [false, true]) func theLinkIsNamedUntilItWorksAgain(affectsResults: Bool) {
        var tracker = FabricTracker()
        var status = CollectorStatus()
        status.ingestNodes = [CollectorStatus.IngestNode(name: "i", isReceiving: true)]
        status.faultyLinks = [
            CollectorStatus.FaultyLink(ingestNode: "i", worker: "w", isCut: true, affectsResults: affectsResults)
        ]
        for time: Int64 in 0..<10 { tracker.update([], status, at: epoch + time * second) }
        #expect(tracker.report.problems.isEmpty)
        for time: Int64 in 10..<20 { tracker.update([], status, at: epoch + time * second) }
        let effect = affectsResults ? "results are partial" : "results are complete, but shards cannot move"
        #expect(
            tracker.report.problems.map(\.summary) == [
                "The link from the ingest node i to the worker w is cut; \(effect)"
            ])
        #expect(tracker.report.problems.map(\.severity) == [affectsResults ? .critical : .warning])
        #expect((tracker.report.listeningSince == nil) == affectsResults, "no switch is blamed meanwhile")

        status.faultyLinks = []
        for time: Int64 in 20..<40 { tracker.update([], status, at: epoch + time * second) }
        #expect(tracker.report.problems.isEmpty)
        let result = tracker.report.result(
            of: Check(.collectorDown, of: affectsResults ? .collector : .clusterLinks, since: epoch))
        let isHealthy = if case .healthy = result { true } else { false }
        #expect(isHealthy)
    }
}
