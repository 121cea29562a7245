// Collects the ports whose sampling rate the shards suspect or correct. It reports them as problems, and retains the
// corrections for queries, and for shards that restart.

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
        var job = Job("sampling-rates", every: .zero, [.leaderOnly, .followsData]) { try await self.readRates(on: $0) }
        // A shard that has restarted counts with the reported rates until the next run.
        job.pause = { [known = queries.history.rateCorrections] in .seconds($0.runs <= 5 || known.hasActive ? 1 : 5) }
        return job
    }

    private func readRates(on clock: JobClock) async throws {
        guard persistence.isLoaded else { return }
        let instant = Instant(nanoseconds: clock.dataTime())
        let query = RateFindingQuery(resuming: rateCorrections.active)
        let findings: [RateFinding] = try await queries.gather(query, at: instant)
        // The leader term may have ended meanwhile.
        guard persistence.isLoaded else { return }
        rateCorrections.note(findings, at: instant.nanoseconds, uptime: clock.elapsed())
        tracker.note(findings, at: instant.nanoseconds)
        mismatchStarts.withLock { [starts = report.mismatchStarts] in $0 = starts }
        publishRateCorrections()
    }

    func publishRateCorrections() {
        queries.history.rateCorrections.publish(decided: rateCorrections.decided, suspected: rateCorrections.suspected)
    }
}
