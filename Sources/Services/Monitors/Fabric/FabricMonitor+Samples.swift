// Reads packet samples where the counters raise a question: what fills a port, where a switch's missing traffic should
// have gone, and whether a port had a burst.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import FlowLanguage
internal import History
internal import NetworkModel
internal import QueryDistribution
internal import QueryScope
package import Supervision

extension FabricMonitor {
    /// Unit: nanoseconds.
    private static let switchLossPeriod: Int64 = 8_000_000_000, burstPeriod: Int64 = 20_000_000_000
    private static let sampledTimeMax: Int64 = 180_000_000_000
    /// A source or destination with this share of a port's bytes takes part in filling it.
    private static let hostShareMin = 0.25
    /// A host with less than this share of the largest host's bytes is a bystander. Sampling cannot rank closer ones.
    private static let shareOfLargestHostMin = 2.0 / 3
    /// A switch that floods this share of its packets is in a loop or a broadcast storm.
    private static let floodedShareMin = 0.5

    package nonisolated var trafficJob: Job {
        Job("traffic-check", every: .seconds(2), [.leaderOnly, .followsData]) { _ in try await self.checkTraffic() }
    }

    /// Without the history, the counters alone decide.
    private func checkTraffic() async throws {
        var failures = CheckFailures()
        await checkForwarding(&failures)
        // After a failed query they remain unread.
        let overloads = await failures.attempt("the causes of overloads") {
            try await dominantTraffic(at: report.unreadOverloads)
        }
        tracker.note(overloads: overloads ?? [:])
        if abs(report.time - report.silentLoss.inSwitches.lastRead) >= Self.switchLossPeriod {
            let forwarded = await failures.attempt("silent loss in switches") {
                try await forwardedTraffic(of: report.silentLoss.inSwitches.candidates)
            }
            tracker.note(forwarded: forwarded ?? [:])
            let arrivals = await failures.attempt("isolated switches") {
                try await self.arrivals(at: report.silentLoss.cutOff.candidates)
            }
            tracker.note(arrivals: arrivals ?? [:])
            let links = await failures.attempt("recorded loss") { try await lossAcrossRestarts() }
            tracker.note(recorded: links ?? [])
        }
        if abs(report.time - report.bursts.lastRead) >= Self.burstPeriod {
            let ports = report.bursts.candidates(in: report.survey.inventory)
            let interval = latest(Self.burstPeriod + 2 * pollingCycle(of: ports))
            let bursts =
                await failures.attempt("bursts") {
                    try await RecordedBursts(history: queries.history, interval: interval).read(
                        at: ports, report.survey)
                } ?? nil
            tracker.note(bursts: bursts ?? [:], readAt: bursts == nil ? [] : ports)
        }
        try failures.report()
    }

    private func lossAcrossRestarts() async throws -> [RecordedLink] {
        let links = report.linksWithUnmeasuredLoss(countMax: RecordedLoss.portsMax / 2)
        do {
            return try await RecordedLoss.measure(
                links, during: latest(Self.sampledTimeMax), in: queries.history, now: report.time)
        } catch HistoryError.disabled { return [] }
    }

    private func pollingCycle(of ports: [SwitchPort]) -> Int64 {
        ports.map { report.liveness.pollingCycle($0.agent) }.max() ?? 0
    }

    private func latest(_ length: Int64) -> Range<Int64> {
        max(0, report.time - min(length, Self.sampledTimeMax))..<report.time + 1
    }

    private func dominantTraffic(at overloads: [Overloads.Port]) async throws -> [Overloads.Port: [String]] {
        let flooding = try await floodingAgents(at: overloads.map(\.port))
        var found: [Overloads.Port: [String]] = [:]
        for overload in overloads {
            found[overload] = flooding.contains(overload.port.agent) ? ["flooded traffic"] : []
        }
        for (isOutput, overloads) in Dictionary(grouping: overloads.filter(\.isBusy), by: \.isOutput) {
            let portKey: SampleKey<SampledPort> = .port(isOutput: isOutput)
            let ports = overloads.flatMap { report.survey.inventory.portsInSamples(of: $0.port) }
            let filter: SampleFilter = portKey.isIn(ifIndexes: Set(ports.map(\.ifIndex)).ordered())
            // A longer interval would count the traffic from before the overload.
            let lastPoll = latest(ports.map { report.liveness.pollingInterval($0.agent) }.max() ?? 0)
            for end in PacketEnd.allCases {
                let address = Grouping<IPAddress>(.address(of: end, in: .inner))
                let grouping = Grouping.switchPort(portKey).followed(by: address) { (port: $0, address: $1) }
                let query = query(by: grouping, where: filter, in: lastPoll)
                let rows = Dictionary(
                    grouping: try await largestRows(of: query, at: ports.map(\.agent)), by: \.key.port)
                for overload in overloads {
                    let own = report.survey.inventory.portsInSamples(of: overload.port).flatMap { rows[$0] ?? [] }
                    let total = own.reduce(0) { $0 + $1.flow.total }
                    let largest: Double = own.map(\.flow.total).max() ?? 0
                    let bytesMin: Double = max(Self.hostShareMin * total, Self.shareOfLargestHostMin * largest)
                    found[overload]? += own.filter { $0.flow.total >= bytesMin }.map { "traffic of \($0.key.address)" }
                }
            }
        }
        return found
    }

    private func floodingAgents(at ports: [SwitchPort]) async throws -> Set<IPAddress> {
        let grouping = Grouping(.agent, .outputPort) { (agent: $0, output: $1) }
        let query = query(by: grouping, counting: .frames, where: nil, in: latest(pollingCycle(of: ports)))
        let rows = try await queries.history.allRows(of: query, at: ports.map(\.agent))
        let flooding = Dictionary(grouping: rows, by: \.key.agent).filter { _, rows in
            let flooded: Double = rows.first { $0.key.output == .multiple }?.flow.total ?? 0
            return flooded > Self.floodedShareMin * rows.reduce(0) { $0 + $1.flow.total }
        }
        return Set(flooding.keys)
    }

    private func forwardedTraffic(of agents: [IPAddress]) async throws -> [IPAddress: SilentSwitchLoss.Forwarded] {
        let interval = latest(LossLimits.window)
        func outputs(where filter: SampleFilter, dropped: Bool) async throws -> [FlowRow<SwitchPort>] {
            let query = query(by: .switchPort(.outputPort), where: filter, dropped: dropped, in: interval)
            return try await queries.history.allRows(of: query, at: agents)
        }
        let sampled = try await outputs(where: .isIngress, dropped: false)
        let denied = Set(try await outputs(where: SampleKey.dropReason.equals("acl"), dropped: true).map(\.key))
        var found = Dictionary(agents.map { ($0, SilentSwitchLoss.Forwarded()) }) { $1 }
        let seconds = Double(LossLimits.window) / 1e9
        for (port, flow) in sampled where !denied.contains(port) {
            found[port.agent]?[port.ifIndex] = (8 * flow.total / seconds, flow.samples)
        }
        return found
    }

    private func arrivals(at agents: [IPAddress]) async throws -> [SwitchPort: CutOffSwitches.Arrivals] {
        let interval = latest(LossLimits.window)
        func samples(where filter: SampleFilter, at agents: [IPAddress]) async throws -> [SwitchPort: Int] {
            var query = query(by: .switchPort(.inputPort), where: filter, in: interval)
            // The evidence is a number of samples, which must not depend on how many switches are read.
            query.isExact = true
            let rows: [FlowRow<SwitchPort>] = try await queries.history.allRows(of: query, at: agents)
            return Dictionary(rows.map { ($0.key, $0.flow.samples) }) { first, _ in first }
        }
        let isDiscarded: SampleFilter = SampleKey.outputPort.equals(.discard)
        let discarded = try await samples(where: .all([.isIngress, isDiscarded]), at: agents)
        let all = try await samples(where: .isIngress, at: discarded.keys.map(\.agent))
        return Dictionary(uniqueKeysWithValues: all.map { ($0, (discarded[$0] ?? 0, $1)) })
    }

    private func query<Key>(
        by grouping: Grouping<Key>, counting value: FlowValue = .bytes, where filter: SampleFilter?,
        dropped: Bool = false, in interval: Range<Int64>
    ) -> GroupedQuery<Key> {
        var query = GroupedQuery(by: grouping, counting: value, where: filter, dropped: dropped, in: interval)
        query.usesCurrentPorts = true
        query.mode = .sum
        return query
    }

    private func largestRows<Key>(of query: GroupedQuery<Key>, at agents: [IPAddress]) async throws -> [FlowRow<Key>] {
        var query = query
        query.agents = .listed(addresses: Set(agents), names: [])
        query.count = HistoryFlowsQuery.countMax
        query.needsOther = false
        do { return try await queries.history.rows(of: query) } catch HistoryError.disabled { return [] }
    }
}
