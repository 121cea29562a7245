// Reads NetBox periodically on the leader, and applies it to the labels and then to the topology. Both are stored by
// their owners, so a new leader has them without NetBox.

package import ActiveDefinitions
internal import AgentRecords
internal import Bytes
internal import Clocks
internal import Definitions
internal import FabricHealth
package import JSON
internal import Labels
package import Monitors
internal import NetworkModel
internal import NetworkTopology
package import Supervision

package actor NetBoxSource {
    package struct Schedule: Sendable {
        let pause: Duration
        let includesCables: Bool

        package init(pause: Duration, includesCables: Bool) {
            self.pause = pause
            self.includesCables = includesCables
        }
    }

    /// What the links depend on, besides the inventory.
    private struct LinkInputs: Equatable {
        let topologyVersion: UInt64
        let agents: [KnownAgent]
    }

    /// Of one leader term.
    private struct State {
        /// The last complete read.
        var inventory: NetBoxInventory?
        /// The source of the current labels. It is newer than `inventory` until the interfaces have been read.
        var labeled: NetBoxInventory?
        /// Unit: nanoseconds since the Unix epoch.
        var lastSuccess: Int64?
        /// In the elapsed time of the job's clock.
        var nextRead: Duration?
        var nextMerge: Duration?
        var linkInputs: LinkInputs?
        var links: (imported: Int, overridden: Int)?
        var readError: JobError?
        var mergeError: JobError?

        var error: JobError? { readError ?? mergeError }
    }

    private let client: NetBoxClient
    private let schedule: Schedule
    private let fabric: FabricMonitor
    private let definitions: DefinitionService
    private let labels: LabelMonitor
    private var state = State()

    /// Shorter than the time after which a failure opens an incident.
    private static let retryPause = Duration.seconds(20)
    /// Each merge may rewrite the entire topology, after which all ports are read again.
    private static let mergedLinksPerSecond = 1_000

    package init(
        _ client: NetBoxClient, _ schedule: Schedule, fabric: FabricMonitor, definitions: DefinitionService,
        labels: LabelMonitor
    ) {
        self.client = client
        self.schedule = schedule
        self.fabric = fabric
        self.definitions = definitions
        self.labels = labels
    }

    package nonisolated var job: Job {
        var job = Job("netbox", every: .seconds(1), .leaderOnly) { try await self.run(on: $0) }
        job.onStandby = { await self.reset() }
        return job
    }

    package nonisolated var origin: String { client.origin }

    /// nil until the first read of this leader has ended.
    package var outcome: Result<Void, JobError>? {
        if let error = state.error { return .failure(error) }
        return state.inventory == nil ? nil : .success(())
    }

    package var status: JSONValue {
        let healthy = state.inventory == nil ? "reading" : "ok"
        return .members([
            "state": .string(state.error == nil ? healthy : "failing"), "url": .string(origin),
            "error": state.error.map { .string($0.description) }, "lastSuccess": state.lastSuccess.map(JSONValue.time),
            "devices": state.inventory.map { .count($0.devices.count) },
            "prefixes": state.inventory.map { .count($0.prefixes.count) },
            "cables": state.inventory.map { .count($0.cables.count) },
            "links": state.links.map { .count($0.imported) },
            "overriddenLinks": state.links.map { .count($0.overridden) },
        ])
    }

    /// Another leader may store a later read, which this one must not replace when it leads again.
    private func reset() async {
        state = State()
        await labels.setImported(nil, readAt: nil)
    }

    private func run(on clock: JobClock) async throws {
        func isDue(_ time: Duration?) -> Bool { time.map { clock.elapsed() >= $0 } ?? true }
        let storedTime = await labels.appliedImportTime
        if state.lastSuccess == nil { state.lastSuccess = storedTime }
        if isDue(state.nextRead) { await read(on: clock) }
        try Task.checkCancellation()
        if isDue(state.nextMerge), let inventory = state.inventory { await mergeCables(of: inventory, on: clock) }
        if let error = state.error { throw error }
    }

    private func read(on clock: JobClock) async {
        do {
            let backoff = NetBoxClient.Backoff(clock: clock, delayMax: schedule.pause)
            var inventory = try await NetBoxInventory(reading: client, backoff, after: state.labeled)
            // The stored labels may not have been loaded when the read began.
            let storedTime = await labels.appliedImportTime
            if state.lastSuccess == nil { state.lastSuccess = storedTime }
            if schedule.includesCables {
                // The interfaces are most of a read, and the labels of devices and prefixes do not depend on them.
                // The port labels of a chassis do, so a new leader retains the stored import until it has them.
                let hasOnlyStoredImport = state.labeled == nil && state.lastSuccess != nil
                let wouldLosePortLabels = hasOnlyStoredImport && !inventory.chassis.isEmpty
                if !wouldLosePortLabels { try await applyLabels(of: inventory, completedAt: state.lastSuccess) }
                try await inventory.readInterfaces(client, backoff)
            }
            let time = clock.now()
            try await applyLabels(of: inventory, completedAt: time)
            state.inventory = inventory
            state.linkInputs = nil
            state.readError = nil
            state.lastSuccess = time
            state.nextRead = clock.elapsed() + schedule.pause
        } catch {
            // A read that fails every time must not become a constant load on NetBox.
            let pause = state.readError == nil ? Self.retryPause : Self.retryPause * 3
            state.readError = JobError("\(error)")
            state.nextRead = clock.elapsed() + min(schedule.pause, pause)
        }
    }

    /// - Parameter time: the end of the last complete read.
    private func applyLabels(of inventory: NetBoxInventory, completedAt time: Int64?) async throws {
        try inventory.checkIsPlausible(after: state.labeled)
        state.labeled = inventory
        await labels.setImported(inventory.labels, readAt: time)
    }

    private func mergeCables(of inventory: NetBoxInventory, on clock: JobClock) async {
        // By its second poll, an agent has reported its name and whether it is a server.
        let devices = await fabric.report.survey.inventory.devices.filter {
            $0.pollingInterval > 0 || $0.sendsOnlySamples
        }
        let agents = devices.map { KnownAgent(address: $0.agent, hostName: $0.hostName, isSwitch: !$0.isHost) }
        let topology = definitions.active.topology
        let inputs = LinkInputs(topologyVersion: topology.version, agents: agents)
        guard inputs != state.linkInputs else { return }
        do {
            let links = try await merge(inventory, into: topology, agents: agents, devices)
            state.links = links
            state.linkInputs = inputs
            state.mergeError = nil
            state.nextMerge = clock.elapsed() + .seconds(links.imported / Self.mergedLinksPerSecond)
        } catch {
            state.mergeError = JobError("cannot store its cables in the topology: \(error)")
            state.nextMerge = clock.elapsed() + Self.retryPause
        }
    }

    /// Outside the actor, because it takes seconds for a large fabric.
    @concurrent private nonisolated func merge(
        _ inventory: NetBoxInventory, into topology: Topology, agents: [KnownAgent], _ devices: [DeviceState]
    ) async throws -> (imported: Int, overridden: Int) {
        var reportedPorts: [String: [String: String]] = [:]
        for device in devices {
            for port in device.ports {
                guard let node = port.node ?? device.node, let link = port.link else { continue }
                reportedPorts[node, default: [:]][link] = port.name
            }
        }
        let merged = CableImport(inventory, into: topology, agents: agents, reportedPorts: reportedPorts)
        if merged.document != topology.document {
            var warnings: [DefinitionWarning] = []
            let changed = try Topology(json: .object(merged.document), &warnings)
            try await definitions.update {
                $0.topology.version == topology.version ? .put(name: "", .topology(changed)) : nil
            }
        }
        return (merged.linkCount, merged.overriddenCount)
    }
}
