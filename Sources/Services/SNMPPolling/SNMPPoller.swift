// Polls agents for their names, in a single server or on the leading coordinator. It learns of agents by a query, so ingest never
// waits for it. Each poll blocks a thread of its own.

package import Bytes
package import Clocks
internal import Datagrams
package import FabricHealth
package import Logging
internal import Queries
package import QueryDistribution
package import SNMP
package import ShardEngine
package import Supervision

package actor SNMPPoller {
    /// - Parameter isComplete: false while the workers may know names that this poller does not.
    package typealias Publisher = @Sendable (DeviceDirectory, _ isComplete: Bool) async -> Void

    package struct Configuration: Sendable {
        /// nil when polling is disabled.
        package var client: Result<SNMPClient, SNMPError>?
        /// Empty for the default.
        package var allowed: [AddressPrefix]
        package var refresh: Duration
        /// Whether agents may come from a capture or the simulator. Their addresses then belong to another network, or to none.
        package var isReplaying: @Sendable () -> Bool

        package init(
            client: Result<SNMPClient, SNMPError>?, allowed: [AddressPrefix], refresh: Duration, isReplaying: @escaping @Sendable () -> Bool
        ) {
            self.client = client
            self.allowed = allowed
            self.refresh = refresh
            self.isReplaying = isReplaying
        }
    }

    package struct Status: Sendable {
        package enum State: String, Sendable {
            case disabled, unavailable, pending, ok, failed
            case notAllowed = "not_allowed"
        }

        package let state: State
        package var error: String?
        package var names: DeviceNames?, neighbors: [RemoteSystem] = []
        package var sinceLastPoll: Duration?, untilNextPoll: Duration?
    }

    private struct Agent {
        var schedule: PollSchedule
        var lastSeen: Duration
        var error: String?
        var neighbors: [RemoteSystem] = []
        /// When they were read. Unit: nanoseconds since the Unix epoch.
        var neighborsSeen: Int64 = 0
    }

    private let configuration: Configuration
    private let queries: QueryCoordinator
    private let publish: Publisher
    private let clock: JobClock
    private let logger: Logger
    private var agents: [IPAddress: Agent] = [:]
    private var directory: DeviceDirectory = [:], nameCount = 0
    /// Whether the names that the workers have from earlier leaders were taken over.
    private var hasAdopted = false
    /// Agents that are due, the most urgent last, and those that are being polled.
    private var queue: [IPAddress] = [], running: Set<IPAddress> = []
    /// Polls that may still begin in this second.
    private var budget = 0
    private var nextQuery = Duration.zero

    private static let concurrentMax = 64, pollsPerSecond = 200, agentsMax = 100_000, namesMax = 2_000_000
    /// Longer than a device takes to reboot.
    private static let absenceMax = Duration.seconds(900)
    private static let loopback = ["127.0.0.0/8", "::1"].compactMap { AddressPrefix($0) }
    private static let privateRanges = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7"].compactMap { AddressPrefix($0) }

    package init(_ configuration: Configuration, queries: QueryCoordinator, clock: JobClock, logger: Logger, publish: @escaping Publisher) {
        self.configuration = configuration
        self.queries = queries
        self.clock = clock
        self.logger = logger
        self.publish = publish
        if case .failure(let error)? = configuration.client { logger.error("SNMP polling is unavailable", metadata: ["error": "\(error)"]) }
    }

    package nonisolated var job: Job {
        var job = Job("snmp-polling", every: .seconds(1), .leaderOnly) { _ in await self.poll() }
        job.onStandby = { await self.reset() }
        job.onStop = job.onStandby
        return job
    }

    private func poll() async {
        // Removes what workers have from a leader that did poll.
        guard case .success? = configuration.client else { return await publish([:], true) }
        let start = clock.elapsed()
        if nextQuery <= start {
            await observeAgents()
            // In a large network the query may take at most 2 % of the time.
            nextQuery = start + min((clock.elapsed() - start) * 50, .seconds(10))
        }
        planPolls()
        await publish(directory, hasAdopted)
    }

    private func reset() {
        agents = [:]
        directory = [:]
        nameCount = 0
        queue = []
        hasAdopted = false
    }

    package func statuses(of addresses: [IPAddress]) -> [Status] {
        let allowed = allowed, now = clock.elapsed()
        return addresses.map { address in
            guard let client = configuration.client else { return Status(state: .disabled) }
            if case .failure(let error) = client { return Status(state: .unavailable, error: error.description) }
            guard allowed.contains(address) else { return Status(state: .notAllowed, names: directory[address]) }
            guard let agent = agents[address], let last = agent.schedule.lastPoll else {
                return Status(state: .pending, names: directory[address])
            }
            return Status(
                state: agent.error == nil ? .ok : .failed, error: agent.error, names: directory[address], neighbors: agent.neighbors,
                sinceLastPoll: now - last, untilNextPoll: max(.zero, agent.schedule.due - now))
        }
    }

    /// Evidence for topology discovery, except from agents whose polls keep failing: it would outrank newer evidence.
    package var reportedNeighbors: [ReportedNeighbor] {
        agents.filter { $0.value.schedule.failureCount < 3 }.ordered { $0.key < $1.key }.flatMap { address, agent in
            agent.neighbors.map { remote in
                var neighbor = LLDPNeighbor(seen: agent.neighborsSeen)
                (neighbor.systemName, neighbor.chassisMAC) = (remote.systemName, remote.chassisMAC)
                neighbor.portName = remote.portName
                neighbor.portMAC = remote.portMAC
                neighbor.portDescription = remote.portDescription
                return ReportedNeighbor(agent: address, ifIndex: remote.ifIndex, neighbor: neighbor)
            }
        }
    }

    private var allowed: PrefixSet {
        guard configuration.allowed.isEmpty else { return PrefixSet(configuration.allowed) }
        return PrefixSet(SNMPPoller.loopback + (configuration.isReplaying() ? [] : SNMPPoller.privateRanges))
    }

    private func observeAgents() async {
        guard let (found, isComplete) = await queries.gatherReportingCompleteness(NamingQuery(agents: .all, includesNames: !hasAdopted))
        else { return }
        let allowed = allowed, now = clock.elapsed()
        for summary in found where agents[summary.agent] != nil || agents.count < SNMPPoller.agentsMax && allowed.contains(summary.agent) {
            var agent = agents[summary.agent] ?? Agent(schedule: PollSchedule(summary, now: now), lastSeen: now)
            agent.lastSeen = now
            agent.schedule.observe(summary)
            agents[summary.agent] = agent
            if let names = summary.names, directory[summary.agent] == nil { set(names, of: summary.agent) }
        }
        hasAdopted = hasAdopted || isComplete
        for (address, agent) in agents where isComplete && now - agent.lastSeen > SNMPPoller.absenceMax {
            agents[address] = nil
            set(nil, of: address)
        }
    }

    /// Agents that have never failed come first, so that silent ones cannot delay them.
    private func planPolls() {
        let allowed = allowed, now = clock.elapsed()
        let due = agents.filter { $1.schedule.due <= now && !running.contains($0) && allowed.contains($0) }
        queue = due.ordered {
            ($0.value.schedule.failureCount, $0.value.schedule.due) > ($1.value.schedule.failureCount, $1.value.schedule.due)
        }
        .map(\.key)
        budget = SNMPPoller.pollsPerSecond
        startPolls()
    }

    private func startPolls() {
        guard case .success(let client)? = configuration.client else { return }
        while budget > 0, running.count < SNMPPoller.concurrentMax, let address = queue.popLast() {
            budget -= 1
            running.insert(address)
            agents[address]?.schedule.begin()
            startThread(named: "weir-snmp") { [self] in
                let result = Result { () throws(SNMPError) in try client.inventory(of: address) }
                Task { await finish(address, result) }
            }
        }
    }

    private func finish(_ address: IPAddress, _ result: Result<DeviceInventory, SNMPError>) {
        running.remove(address)
        defer { startPolls() }
        guard var agent = agents[address] else { return }
        switch result {
        case .success(let inventory) where nameCount - (directory[address]?.names.count ?? 0) + inventory.names.count > SNMPPoller.namesMax:
            agent.error = "the limit of \(SNMPPoller.namesMax) interface names is reached"
        case .success(let inventory):
            agent.error = nil
            if let neighbors = inventory.neighbors { (agent.neighbors, agent.neighborsSeen) = (neighbors, queries.now.nanoseconds) }
            let old = directory[address]
            if old?.systemName != inventory.systemName || old?.names != inventory.names || old?.aliases != inventory.aliases {
                set(DeviceNames(systemName: inventory.systemName, names: inventory.names, aliases: inventory.aliases), of: address)
            }
        case .failure(let error): agent.error = error.description
        }
        if let error = agent.error {
            logger.debug("SNMP poll failed", metadata: ["agent": "\(address)", "error": "\(error)"])
        }
        agent.schedule.end(hasSucceeded: agent.error == nil, refresh: configuration.refresh, now: clock.elapsed())
        agents[address] = agent
    }

    private func set(_ names: DeviceNames?, of address: IPAddress) {
        nameCount += (names?.names.count ?? 0) - (directory[address]?.names.count ?? 0)
        directory[address] = names
    }
}
