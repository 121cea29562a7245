// Reads the coverage that sources have recorded: what a result lacks, and which sub-agents fail now.

package import AgentCoverage
internal import AgentRecords
package import Bytes
internal import NetworkTopology
internal import QueryScope
internal import Synchronization
internal import Wire

extension ScanPlan {
    /// What the selected agents did not deliver at the times that the plan reads.
    package func agentCoverage(_ steps: Steps) async throws -> CoverageSummary {
        let responses = try await collect { CoverageRequest(selection: $0, steps: steps) }
        return responses.reduce(into: CoverageSummary()) { $0.merge($1) }
    }

    fileprivate func collect<Request: HistoryRequest>(_ request: (Selection) -> Request) async throws
        -> [Request.Response]
    {
        try await withThrowingTaskGroup(of: Request.Response.self) { group in
            for (source, selection) in parts {
                let request = request(selection)
                group.addTask { try await source.respond(to: request) }
            }
            return try await group.reduce(into: []) { $0.append($1) }
        }
    }
}

extension HistoryFlows {
    /// Adds the coverage, and removes the points of 0 for which it lacks the evidence.
    mutating func apply(_ summary: CoverageSummary) {
        coverage = summary
        coverage.removeGapsWithoutTraffic()
        allowForMissing(ratio: summary.missingPerCounted(samplesPerPacket: samplesPerPacket))
        guard let rest = other?.points else { return }
        for step in summary.unknownSteps where step < rest.count {
            guard rest[step] ?? 0 == 0, flows.allSatisfy({ $0.points[step] ?? 0 == 0 }) else { continue }
            other?.points[step] = nil
            for flow in flows.indices { flows[flow].points[step] = nil }
        }
    }
}

extension HistoryCoordinator {
    /// The sub-agents that fail or have changed lately.
    /// - Throws: ``HistoryError``, or `HostUnavailable`.
    package func subAgentStatuses() async throws -> [SubAgentStatus] {
        // Only a shard's current source knows its present.
        let present = SurveyRequest(
            agents: .all, interval: max(0, past.upperBound - second)..<past.upperBound, reading: .ports)
        return Array(try await plan(present, isExact: true).collect { SubAgentStatusRequest(selection: $0) }.joined())
    }

    /// Accepts the current gap of a sub-agent, or of all those of an agent, as intended.
    package func retire(_ agent: IPAddress, subAgent: UInt32?) async {
        await broadcast(RetireSubAgentRequest(downtimes: [agent: .max], subAgent: subAgent))
    }

    /// - Parameter vacated: former addresses of switches, with the time until each was heard at its new one.
    package func retire(vacated: [IPAddress: Int64]) async {
        if !vacated.isEmpty { await broadcast(RetireSubAgentRequest(downtimes: vacated, subAgent: nil)) }
    }
}

struct CoverageRequest: HistoryRequest {
    let selection: Selection
    let steps: Steps

    static let number: UInt8 = 24
    static let needsMemory = false

    func respond(_ context: ScanContext) -> CoverageSummary {
        let (timeline, floor) = context.store.state.withLock { ($0.metadata.timeline, $0.floor) }
        // Datagrams have no coverage if its file was lost, or if a release before 0.4 has recorded them.
        let coveredSince = min(floor, context.store.state.withLock { $0.coveredSince } ?? floor)
        func windows(of times: Intervals) -> [CoverageReader.Window] {
            timeline.visible.flatMap { span in times.clamped(to: span.interval).ranges.map { ($0, span.offset) } }
        }
        let ports = DatedPorts(context, identities: selection.identities)
        let listed = context.recordedAddresses(selection)
        let needsNode = [.topology, .edge, .core].contains(selection.agents)
        let now = context.store.seen?.upperBound ?? floor
        return context.store.withCoverage { log, listening in
            var reader = CoverageReader(interval: steps.interval, step: steps.length, now: now)
            for agent in listed.map(Array.init) ?? log.agents {
                let timesOfShard: Intervals = selection.times[selection.shard(of: agent)]
                let own = windows(of: ports.times(timesOfShard, inWhich: agent, belongsTo: selection.agents))
                guard !own.isEmpty else { continue }
                if needsNode, context.topology.node(of: agent, hostName: context.profiles[agent]?.hostName) == nil {
                    continue
                }
                reader.add(agent, of: log, in: own, isListed: listed != nil) { listening[agent] }
            }
            var summary = reader.summary
            summary.isPartial = selection.times.flatMap(windows).contains {
                $0.interval.lowerBound + $0.offset < coveredSince
            }
            return summary
        }
    }
}

struct SubAgentStatusRequest: HistoryRequest {
    let selection: Selection

    static let number: UInt8 = 21
    static let needsMemory = false

    func respond(_ context: ScanContext) -> [SubAgentStatus] {
        guard let now = context.store.seen?.upperBound else { return [] }
        let timeline = context.store.state.withLock { $0.metadata.timeline }
        var statuses = context.store.withCoverage { log, _ in
            log.agents.filter { !selection.times[Selection.shard(of: $0, count: selection.times.count)].isEmpty }
                .flatMap { log.statuses(of: $0, at: now) }
        }
        for index in statuses.indices {
            let stored = statuses[index].since
            statuses[index].since = max(0, stored - timeline.span(at: stored).offset)
        }
        return statuses
    }
}

struct RetireSubAgentRequest: HistoryRequest {
    /// For each agent, the longest time after its last datagram that lacks traffic. Unit: nanoseconds.
    let downtimes: [IPAddress: Int64]
    let subAgent: UInt32?

    static let number: UInt8 = 22
    static let needsMemory = false

    func respond(_ context: ScanContext) -> Bool {
        let now = context.store.seen?.upperBound ?? context.store.state.withLock { $0.floor }
        context.store.withCoverage { log, _ in
            for (agent, downtime) in downtimes { log.retire(agent, subAgent: subAgent, after: downtime, at: now) }
        }
        return true
    }
}

// MARK: Messages

extension CoverageRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(selection)
        writer.write(steps)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(selection: try reader.value(), steps: try reader.value())
    }
}

extension SubAgentStatusRequest {
    func encode(into writer: inout WireWriter) { writer.write(selection) }

    init(from reader: inout WireReader) throws(WireError) { self.init(selection: try reader.value()) }
}

extension RetireSubAgentRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(downtimes)
        writer.write(subAgent)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(downtimes: try reader.value(), subAgent: try reader.value())
    }
}
