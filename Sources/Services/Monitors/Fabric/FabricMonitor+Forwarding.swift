// Scans the samples of the switches that are suspect of a loop, a storm or a black hole.

internal import AgentRecords
internal import Bytes
package import FabricHealth
internal import History
internal import QueryDistribution
internal import QueryScope

extension FabricMonitor {
    /// Requests evidence for an open incident that is no longer reported.
    package func recheck(_ kind: FabricProblem.Kind, at site: FaultSite, start: Int64) {
        guard report.liveness.isReporting(site.port.agent, at: report.time) else { return }
        tracker.changeForwarding { $0.recheck(kind, at: site, start: start, now: $1.time) }
    }

    func checkForwarding(_ failures: inout CheckFailures) async {
        await failures.attempt("loops and storms") { try await checkFloods() }
        await failures.attempt("routing loops") { try await checkRoutingLoops() }
        await failures.attempt("black holes") { try await checkBlackHoles() }
    }

    private func checkFloods() async throws {
        guard var scan = tracker.changeForwarding({ $0.floods.nextScan(in: $1) }) else { return }
        let frames: [FloodedFrames] = try await read(&scan) { try await $0.floodedFrames() }
        tracker.changeForwarding { $0.floods.note(frames, of: scan, in: $1) }
        for sender in report.forwarding.floods.unratedSenders {
            let start: Int64 = report.firstArrival(of: sender.port.agent)
            let rates: [Double] = try await read(&scan) { try await $0.earlierRates(of: sender, since: start) }
            tracker.changeForwarding { faults, _ in faults.floods.note(earlierRates: rates, of: sender) }
        }
    }

    private func checkRoutingLoops() async throws {
        guard var scan = tracker.changeForwarding({ $0.routingLoops.nextScan(in: $1) }) else { return }
        let packets: [RoutedPackets] = try await read(&scan) { try await $0.packetsWithLowTTLs() }
        tracker.changeForwarding { $0.routingLoops.note(packets, of: scan, in: $1) }
    }

    private func checkBlackHoles() async throws {
        guard var scan = tracker.changeForwarding({ $0.blackHoles.nextScan(in: $1) }) else { return }
        let sampled: [FaultSite] = try await read(&scan) { try await $0.discardingSites() }
        let sites: [FaultSite] = report.forwarding.blackHoles.sitesToCheck(sampled: sampled, scan, in: report)
        let forwarded: [FaultSite: Int64] = try await read(&scan) { try await $0.lastForwarded(at: sites) }
        let stopped: [BlackHoles.StoppedPort] = tracker.changeForwarding {
            $0.blackHoles.selectStoppedPorts(among: sites, lastForwarded: forwarded, scan, in: $1)
        }
        for stop in stopped {
            let evidence: BlackHoles.Evidence = try await read(&scan) { try await $0.evidence(of: stop) }
            tracker.changeForwarding { $0.blackHoles.judge(stop, by: evidence, scan, in: $1) }
        }
    }

    /// Records in the scan whether a shard was missing.
    private func read<Result: Sendable>(
        _ scan: inout ForwardingScan, _ query: @Sendable (ForwardingSamples) async throws -> Result
    ) async throws -> Result {
        let completeness = Completeness()
        let samples = ForwardingSamples(history: queries.reporting(to: completeness).history, scan: scan)
        let result: Result = try await query(samples)
        if completeness.share?.isComplete == false { scan.isComplete = false }
        return result
    }
}
