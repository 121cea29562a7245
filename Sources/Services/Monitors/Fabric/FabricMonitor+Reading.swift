// What one poll reads from the shards: all ports, or those of the agents that have changed or whose turn it is.

internal import AgentRecords
package import Bytes
internal import Clocks
internal import Definitions
internal import FabricHealth
internal import Labels
internal import NetworkModel
internal import NetworkTopology
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import ShardEngine
internal import Supervision

extension FabricMonitor {
    /// The last evaluation. Right after the start that is a new one, because only a survey adds the stored switches to
    /// the graph.
    func surveyed() async -> FabricReport {
        guard !hasPolled else { return report }
        return await current(reportingTo: nil)
    }

    /// Assigning a name changes no revision in the shards, and may be for a switch that they no longer have.
    var hasOutdatedNames: Bool { report.survey.inventory.assignedNames != queries.definitions().assignedNames }

    func isSurveyOutdated(at instant: Instant) -> Bool {
        let survey = report.survey
        // Only the job gives agents their turns.
        let updated = takesTurns && clock != nil ? survey.graph.time : survey.time
        if abs(instant.nanoseconds - updated) > Int64(surveySeconds + 10) * FabricMonitor.second { return true }
        if survey.topology.version != queries.definitions().topology.version { return true }
        if takesTurns { return false }
        let haveShardsReturned: Bool = !survey.isComplete && share?.isComplete == true
        return hasOutdatedNames || haveShardsReturned
    }

    func gather(
        at instant: Instant, _ evaluation: Evaluation, _ queries: QueryCoordinator
    ) async throws -> (reading: FabricReading, shardCount: Int) {
        let faults = try await queries.gather(FabricQuery(allPorts: false), at: instant)
        let reader = DeviceReader(queries: queries, summary: faults, instant: instant)
        takesTurns = max(faults.sourceCount, report.survey.portCount) > DeviceReader.pageSize
        let isHuge = takesTurns && faults.sourceCount > FabricMonitor.hugeFabric
        if evaluation.surveys, !isHuge || isSurveyOutdated(at: instant) {
            return try await readAll(reader, includesCounts: !isHuge)
        }
        var reading = FabricReading(agents: withPausesCorrected(faults.devices))
        let completeness = Completeness()
        let ofChanges = DeviceReader(queries: queries.reporting(to: completeness), summary: faults, instant: instant)
        let read: Void? = try? await readChanges(
            ofChanges, into: &reading, comparesCounters: takesTurns && evaluation.isPeriodic)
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
        for batch in reader.allPagesInBatches {
            for response in try await reader.read(pages: batch, uncompared: uncompared) {
                tracker.replacePorts(of: response.devices, at: reader.instant.nanoseconds)
                pages.append(response)
            }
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
            watch(tracker.builder.agentsWithUnconfirmedLinks(in: report.survey.graph))
            let agents = reading.agents.map(\.agent)
            compared = schedule.nextCompared(among: agents, problems: report.problems, roundSeconds: surveySeconds)
        }
        let changed = Set(tracker.changedAgents(among: reading.agents)).subtracting(compared)
        let selection = schedule.select(changed: changed, among: reading.agents) {
            takesTurns && tracker.canReadFramesFirst(of: $0)
        }
        let digests = takesTurns ? portDigests(for: selection, among: reading.agents) : [:]
        let reshaped = selection.complete.filter { digests[$0] == nil }
        var failure: (any Error)?
        do {
            reading.devices += withPausesCorrected(try await reader.read(reshaped, uncompared: nil))
        } catch {
            failure = error
        }
        // After the others, so that they have the latest evidence of links.
        for response in try await reader.readChanges(since: digests) {
            reading.portChanges += response.changes
            reading.devices += withPausesCorrected(response.devices)
        }
        if let failure { throw failure }
        guard !compared.isEmpty else { return }
        let farPorts = tracker.builder.farPorts(of: compared, in: report.survey.graph)
        let farEnds = try await reader.queries.gather(PortSeriesQuery(ports: farPorts), at: reader.instant)
        // Without the far ends, a known loss would vanish.
        guard farEnds.shardCount >= reader.summary.shardCount else { return }
        reading.farEnds = farEnds.devices
        let uncompared = report.survey.uncomparedPorts(of: compared)
        reading.devices += withPausesCorrected(try await reader.read(compared, uncompared: uncompared))
    }

    private func portDigests(for selection: ReadSchedule.Selection, among all: [DeviceState]) -> [IPAddress:
        PortDigests]
    {
        let agents = selection.framesFirst.union(selection.complete)
        let devices = all.indices.filter { agents.contains(all[$0].agent) }.map { all[$0] }
        return tracker.portDigests(of: devices, framesFirst: selection.framesFirst)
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
