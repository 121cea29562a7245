// Reads packet samples where the counters raise a question: what fills a port, where a switch's missing traffic should
// have gone, and whether a port had a burst.

internal import Bytes
internal import FabricHealth
internal import FlowLanguage
internal import History
internal import Queries
internal import QueryDistribution
internal import ShardEngine
package import Supervision

extension FabricMonitor {
    /// Unit: nanoseconds.
    private static let blackHolePeriod: Int64 = 8_000_000_000, burstPeriod: Int64 = 20_000_000_000
    private static let sampledTimeMax: Int64 = 180_000_000_000
    /// A source or destination with this share of a port's bytes takes part in filling it.
    private static let hostShareMin = 0.25
    /// A switch that floods this share of its packets is in a loop or a broadcast storm.
    private static let floodedShareMin = 0.5

    package nonisolated var trafficJob: Job {
        Job("traffic-check", every: .seconds(2), [.leaderOnly, .followsData]) { _ in await self.checkTraffic() }
    }

    /// Without the history, the counters alone decide.
    private func checkTraffic() async {
        // After a failed query they remain unread.
        let overloads = try? await dominantTraffic(at: report.unreadOverloads)
        tracker.note(overloads: overloads ?? [:])
        if abs(report.time - report.blackHoles.lastRead) >= Self.blackHolePeriod {
            let forwarded = try? await forwardedTraffic(of: report.blackHoles.candidates)
            tracker.note(forwarded: forwarded ?? [:])
            let arrivals = try? await arrivals(at: report.cutOff.candidates)
            tracker.note(arrivals: arrivals ?? [:])
        }
        if abs(report.time - report.bursts.lastRead) >= Self.burstPeriod {
            let ports = report.bursts.candidates
            let interval = latest(Self.burstPeriod + 2 * pollingCycle(of: ports))
            let bursts = try? await RecordedBursts(history: queries.history, interval: interval)
                .read(at: ports, report.survey)
            tracker.note(bursts: bursts ?? [:], readAt: bursts == nil ? [] : ports)
        }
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
            let portKey = isOutput ? "outputifindex" : "inputifindex"
            let ports = overloads.flatMap { withLAG($0.port) }
            let filter = "\(portKey)=" + Set(ports.map { String($0.ifIndex) }).ordered().joined(separator: ",")
            for end in ["source", "destination"] {
                let flows = try await flows(
                    by: [portKey, "or:ip\(end):ip6\(end)"], filter: filter, at: ports.map(\.agent),
                    in: latest(pollingCycle(of: ports)))
                for overload in overloads {
                    let own = withLAG(overload.port).flatMap { flows[$0] ?? [] }
                    let total = own.reduce(0) { $0 + $1.total }
                    let large = own.filter { $0.total >= Self.hostShareMin * total }
                    found[overload]? += large.compactMap { $0.key.split(separator: ",").last }.map {
                        "traffic of \($0)"
                    }
                }
            }
        }
        return found
    }

    private func floodingAgents(at ports: [SwitchPort]) async throws -> Set<IPAddress> {
        let definition = FlowDefinition(keys: ["agent", "outputifindex"], value: "frames", filter: nil, dropped: false)
        let flows = try await read(definition, at: ports.map(\.agent), in: latest(pollingCycle(of: ports)))
        let flooding = Dictionary(grouping: flows) { $0.key.prefix { $0 != "," } }.filter { _, flows in
            let flooded = flows.first { $0.key.hasSuffix(",multiple") }?.total ?? 0
            return flooded > Self.floodedShareMin * flows.reduce(0) { $0 + $1.total }
        }
        return Set(flooding.keys.compactMap { IPAddress(String($0)) })
    }

    /// Samples may name either.
    private func withLAG(_ port: SwitchPort) -> [SwitchPort] {
        let lag = report.liveness.inventory.switches[port.agent]?.lagOfMember[port.ifIndex]
        return [port] + (lag.map { [SwitchPort(port.agent, $0)] } ?? [])
    }

    private func forwardedTraffic(of agents: [IPAddress]) async throws -> [IPAddress: BlackHoles.Forwarded] {
        let interval = latest(BlackHoles.window)
        let sampled = try await flows(by: ["outputifindex"], filter: "direction=ingress", at: agents, in: interval)
        let denied = try await flows(
            by: ["outputifindex"], filter: "reason=acl", dropped: true, at: agents, in: interval)
        var found = Dictionary(agents.map { ($0, BlackHoles.Forwarded()) }) { $1 }
        let seconds = Double(BlackHoles.window) / 1e9
        for (port, flows) in sampled where denied[port] == nil {
            found[port.agent]?[port.ifIndex] = (8 * flows[0].total / seconds, flows[0].samples)
        }
        return found
    }

    private func arrivals(at agents: [IPAddress]) async throws -> [SwitchPort: CutOffSwitches.Arrivals] {
        let keys = ["inputifindex", "null:outputifindex:unknown"]
        let flows = try await flows(by: keys, filter: "direction=ingress", at: agents, in: latest(BlackHoles.window))
        return flows.mapValues { flows in
            (flows.first { $0.key.hasSuffix(",discard") }?.samples ?? 0, flows.reduce(0) { $0 + $1.samples })
        }
    }

    private func read(_ definition: FlowDefinition, at agents: [IPAddress], in interval: Range<Int64>) async throws
        -> [HistoryFlow]
    {
        guard !agents.isEmpty else { return [] }
        var query = HistoryFlowsQuery(
            definition, agents: .listed(addresses: Set(agents), names: []), interval: interval)
        query.usesCurrentPorts = true
        query.mode = .sum
        query.count = HistoryFlowsQuery.countMax
        query.needsOther = false
        do { return try await queries.history.flows(query).flows } catch HistoryError.disabled { return [] }
    }

    /// - Parameter keys: the first is that of the port.
    private func flows(
        by keys: [String], filter: String, dropped: Bool = false, at agents: [IPAddress], in interval: Range<Int64>
    ) async throws -> [SwitchPort: [HistoryFlow]] {
        let definition = FlowDefinition(keys: ["agent"] + keys, value: "bytes", filter: filter, dropped: dropped)
        let flows = try await read(definition, at: agents, in: interval)
        var found: [SwitchPort: [HistoryFlow]] = [:]
        for flow in flows {
            let fields = flow.key.split(separator: ",").map(String.init)
            guard fields.count > 1, let agent = IPAddress(fields[0]), let ifIndex = UInt32(fields[1]) else { continue }
            found[SwitchPort(agent, ifIndex), default: []].append(flow)
        }
        return found
    }
}
