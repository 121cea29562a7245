// Infers the ports at which DDoS detection adds up the traffic of several agents.

package import CountingAnalysis
internal import CountingScans
internal import History
package import QueryDistribution
internal import QueryScope

extension CountingMonitor {
    /// It reuses no earlier inference: that would lack the attack, and make a replay depend on its pace.
    /// - Throws: `HistoryError`.
    @concurrent
    package nonisolated func entryPorts(in window: Range<Int64>, _ queries: QueryCoordinator) async throws -> EntryPorts
    {
        let history: HistoryCoordinator = queries.reporting(to: nil).history
        let collected: CollectedEvidence = try await history.countingEvidence(of: .all, source: nil, in: window)
        let known: KnownPorts = await knownPorts(in: .network, during: window, updatesGraph: false)
        var options: InferenceOptions = InferenceOptions()
        options.needsEntryPorts = true
        return try await history.inferRules(of: window, collected, known, options).entryPorts
    }
}
