// What one poll reads from the shards: all ports, or those of the agents that have changed or whose turn it is.

package import Bytes
internal import FabricHealth
internal import Queries
internal import QueryDistribution
internal import ShardEngine

extension FabricMonitor {
    func gather(
        at instant: Instant, _ evaluation: Evaluation
    ) async throws -> (reading: FabricReading, shardCount: Int) {
        let faults = try await queries.gather(FabricQuery(allPorts: false), at: instant)
        let reader = DeviceReader(queries: queries, summary: faults, instant: instant)
        takesTurns = reader.hasRevisions && max(faults.sourceCount, report.survey.portCount) > DeviceReader.pageSize
        let isHuge = takesTurns && faults.sourceCount > FabricMonitor.hugeFabric
        if evaluation.surveys, !isHuge || isSurveyOutdated(at: instant) {
            return try await readAll(reader, includesCounts: !isHuge)
        }
        var reading = FabricReading(agents: withPausesCorrected(faults.devices))
        let completeness = Completeness()
        let read: Void? = try? await Completeness.$current.withValue(completeness) {
            try await readChanges(reader, into: &reading, comparesCounters: takesTurns && evaluation.isPeriodic)
        }
        // A page that fails is read by the next poll, and does not make this one's faults partial.
        reading.hasAllChanges = read != nil && completeness.share?.isComplete != false
        if takesTurns { schedule.note(reading) }
        return (reading, faults.shardCount)
    }

    private func readAll(
        _ reader: DeviceReader, includesCounts: Bool
    ) async throws -> (reading: FabricReading, shardCount: Int) {
        let isSmall = report.survey.portCount <= FabricMonitor.smallFabric
        let agents = isSmall ? [] : reader.summary.devices.map(\.agent)
        let uncompared = includesCounts ? report.survey.uncomparedPorts(of: agents) : nil
        var pages: [FabricQuery.Answer] = []
        for page in reader.allPages {
            let response = try await reader.read(page, uncompared: uncompared)
            tracker.replacePorts(of: response.devices, at: reader.instant.nanoseconds)
            pages.append(response)
        }
        let query = FabricQuery(allPorts: true)
        var reading = FabricReading(agents: withPausesCorrected(query.sorted(query.merge(pages)).devices))
        reading.devices = reading.agents
        if takesTurns { schedule.note(reading) }
        return (reading, pages.map(\.shardCount).reduce(reader.summary.shardCount, min))
    }

    private func readChanges(_ reader: DeviceReader, into reading: inout FabricReading, comparesCounters: Bool)
        async throws
    {
        var compared: [IPAddress] = []
        if comparesCounters {
            watch(tracker.builder.agentsInDoubt(in: report.survey.graph))
            let agents = reading.agents.map(\.agent)
            compared = schedule.nextCompared(among: agents, problems: report.problems, roundSeconds: surveySeconds)
        }
        let changed = Set(tracker.changedAgents(among: reading.agents)).subtracting(compared)
        let selected = schedule.select(changed: changed, among: reading.agents)
        let digests = takesTurns ? portDigests(of: Set(selected), among: reading.agents) : [:]
        for response in try await reader.readChanges(since: digests) {
            reading.portChanges += response.changes
            reading.devices += withPausesCorrected(response.devices)
        }
        let reshaped = selected.filter { digests[$0] == nil }
        reading.devices += withPausesCorrected(try await reader.read(reshaped, uncompared: nil))
        guard !compared.isEmpty else { return }
        let farPorts = tracker.builder.farPorts(of: compared, in: report.survey.graph)
        let farEnds = try await queries.gather(PortSeriesQuery(ports: farPorts), at: reader.instant)
        // Without the far ends, a known loss would vanish.
        guard farEnds.shardCount >= reader.summary.shardCount else { return }
        reading.farEnds = farEnds.devices
        let uncompared = report.survey.uncomparedPorts(of: compared)
        reading.devices += withPausesCorrected(try await reader.read(compared, uncompared: uncompared))
    }

    private func portDigests(of agents: Set<IPAddress>, among all: [DeviceState]) -> [IPAddress: PortDigests] {
        tracker.portDigests(of: all.filter { agents.contains($0.agent) })
    }

    /// Has the counters of agents that somebody looks at compared more often.
    package func watch(_ agents: [IPAddress]) {
        for agent in agents where takesTurns && report.survey.inventory.indexOfAgent[agent] != nil {
            schedule.watch(agent)
        }
    }

    private func withPausesCorrected(_ devices: [DeviceState]) -> [DeviceState] {
        var devices = devices
        for index in devices.indices where pfcReversed.contains(devices[index].agent) { devices[index].reversePauses() }
        return devices
    }
}
