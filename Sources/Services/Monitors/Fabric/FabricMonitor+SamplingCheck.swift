// Compares the packet samples of each port with its counters, which reveals wrong sampling rates.

internal import AgentRecords
internal import Bytes
internal import Clocks
internal import FabricHealth
internal import History
internal import QueryDistribution
package import QueryScope
internal import SamplingScans
package import Supervision
internal import Synchronization

extension FabricMonitor {
    /// Takes the agents in turn, so that a run stays short.
    package nonisolated var samplingJob: Job {
        var job = Job("sampling-check", every: .zero, [.leaderOnly, .followsData]) {
            try await self.compareSamples(at: $0.dataTime())
        }
        // A new installation is the most likely to be misconfigured, so the first results come sooner.
        job.pause = { .seconds($0.runs < 4 ? 20 : 60) }
        return job
    }

    /// Whether a current mismatch at one of these agents began before a time. It does not wait for a poll.
    package nonisolated func hasSamplingMismatch(at agents: AgentSelector, before end: Int64) -> Bool {
        if queries.history.rateCorrections.hasSuspicion(at: agents, during: 0..<max(0, end)) { return true }
        return mismatchStarts.withLock { $0 }.contains { $0.value < end && agents.mayInclude($0.key) }
    }

    private func compareSamples(at now: Int64) async throws {
        var verdicts: [SamplingVerdict] = []
        // Earlier verdicts expire also while there are no new ones.
        defer {
            tracker.note(verdicts, at: now)
            mismatchStarts.withLock { [starts = report.mismatchStarts] in $0 = starts }
        }
        guard !isCatchingUp, !yieldsToIngest else { return }
        var rotation = samplingRotation
        let batches = rotation.next(among: report.survey.inventory.devices.map { ($0.agent, $0.ports.count) })
        do {
            for batch in batches {
                let result = try await queries.history.samplingVerdicts(of: batch, at: now)
                verdicts += result.verdicts
                rotation.charge(result.cost)
            }
            // After a failure, the same agents have the next turn.
            samplingRotation = rotation
        } catch HistoryError.disabled {
            // Without the history, nothing is known.
        } catch {
            try Task.checkCancellation()
            throw JobError("failed to read the history: \(error)")
        }
    }
}
