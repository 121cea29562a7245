// Collects the ports whose sampling rate the shards suspect or correct. It reports them as problems, and retains the
// corrections of recorded samples for queries.

internal import AgentRecords
internal import Bytes
internal import Clocks
internal import FabricHealth
internal import History
internal import Queries
internal import QueryDistribution
internal import RecordStorage
internal import ShardEngine
package import Supervision
internal import Synchronization

extension FabricMonitor {
    package nonisolated var samplingRatesJob: Job {
        Job("sampling-rates", every: .seconds(5), [.leaderOnly, .followsData]) { try await self.readRates(on: $0) }
    }

    private func readRates(on clock: JobClock) async throws {
        guard persistence.isLoaded else { return }
        let instant = Instant(nanoseconds: clock.dataTime())
        let findings: [RateFinding] = try await queries.gather(RateFindingQuery(), at: instant)
        // The leader term may have ended meanwhile.
        guard persistence.isLoaded else { return }
        rateCorrections.note(findings)
        tracker.note(findings, at: instant.nanoseconds)
        mismatchStarts.withLock { [starts = report.mismatchStarts] in $0 = starts }
        publishRateCorrections()
    }

    func publishRateCorrections() {
        queries.history.rateCorrections.publish(decided: rateCorrections.decided, suspected: rateCorrections.suspected)
    }
}
