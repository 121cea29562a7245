// Polls agents for their names, in a single server or on the leading coordinator. It learns of agents by a query, so
// ingest never waits for it. Each poll blocks a thread of its own.

package import AgentRecords
package import Bytes
package import Clocks
internal import Datagrams
package import FabricHealth
package import Labels
package import Logging
internal import Queries
package import QueryDistribution
internal import QueryScope
internal import ShardEngine
package import SNMP
package import Supervision

package actor SNMPPoller {
    /// - Parameter isComplete: false while the workers may know names that this poller does not.
    package typealias Publisher = @Sendable (DeviceDirectory, _ isComplete: Bool) async -> Void

    package struct Configuration: Sendable {
        /// nil when polling is disabled.
        package var client: Result<SNMPClient, SNMPError>?
        /// An agent is polled with the first that matches its labels, or else with `client`.
        package var labeledClients: [(selector: LabelSelector, client: SNMPClient)] = []
        /// Empty for the default.
        package var allowed: [AddressPrefix]
        /// The SNMP address of agents for which it is not the agent address.
        package var addresses: [IPAddress: IPAddress] = [:]
        package var refresh: Duration
        /// Whether agents may come from a capture or the simulator. Their addresses then belong to another network, or
        /// to none.
        package var isReplaying: @Sendable () -> Bool

        package init(
            client: Result<SNMPClient, SNMPError>?, allowed: [AddressPrefix], refresh: Duration,
            isReplaying: @escaping @Sendable () -> Bool
        ) {
            self.client = client
            self.allowed = allowed
            self.refresh = refresh
            self.isReplaying = isReplaying
        }
    }

    package struct Status: Sendable {
        package enum State: String, Sendable {
            case disabled, unavailable, pending, ok, partial, failed
            case notAllowed = "not_allowed"
        }

        package var state: State
        package var error: String?
        /// Where it is polled, unless that is the agent address.
        package var address: IPAddress?
        package var names: DeviceNames?, neighbors: [RemoteSystem] = []
        package var sinceLastPoll: Duration?, untilNextPoll: Duration?
    }

    private struct Agent {
        var schedule: PollSchedule
        var lastSeen: Duration
        var error: String?
        var lldp = LLDPRecord()
        /// Index in `labeledClients`.
        var client: Int?
    }

    private let configuration: Configuration
    private let queries: QueryCoordinator
    private let publish: Publisher
    private let clock: JobClock
    private let logger: Logger
    private var agents: [IPAddress: Agent] = [:]
    /// Those beyond `agentsMax`.
    private var rejected: Set<IPAddress> = []
    private var directory: DeviceDirectory = [:], nameCount = 0
    /// Unit: nanoseconds since the Unix epoch.
    private var readTimes: [IPAddress: Int64] = [:]
    /// Whether the names that the workers have from earlier leaders were taken over.
    private var hasAdopted = false
    /// Agents that are due, the most urgent last; those that are being polled; and those of them whose poll began in
    /// this second.
    private var queue: [IPAddress] = [], running: Set<IPAddress> = [], recent: Set<IPAddress> = []
    /// Polls that may still begin in this second.
    private var budget = 0
    private var nextQuery = Duration.zero

    /// Polls that wait for slow or silent agents cost little, so only the recent ones count toward the lower limit.
    private static let recentMax = 64, concurrentMax = 512
    private static let pollsPerSecond = 200, agentsMax = 100_000, namesMax = 2_000_000
    /// Longer than a device takes to reboot.
    private static let absenceMax = Duration.seconds(900)
    private static let loopback = ["127.0.0.0/8", "::1"].compactMap { AddressPrefix($0) }
    private static let privateRanges = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7"].compactMap {
        AddressPrefix($0)
    }

    package init(
        _ configuration: Configuration, queries: QueryCoordinator, clock: JobClock, logger: Logger,
        publish: @escaping Publisher
    ) {
        self.configuration = configuration
        self.queries = queries
        self.clock = clock
        self.logger = logger
        self.publish = publish
        if case .failure(let error)? = configuration.client {
            logger.error("SNMP polling is unavailable", metadata: ["error": "\(error)"])
        }
    }

    package nonisolated func job(labels: @escaping @Sendable () -> LabelTable?) -> Job {
        var job = Job("snmp-polling", every: .seconds(1), .leaderOnly) { _ in await self.poll(labels()) }
        job.onStandby = { await self.reset() }
        job.onStop = job.onStandby
        return job
    }

    private func poll(_ labels: LabelTable?) async {
        // Removes what workers have from a leader that did poll.
        guard case .success? = configuration.client else { return await publish([:], true) }
        let start = clock.elapsed()
        if nextQuery <= start {
            await observeAgents(labels)
            // In a large network the query may take at most 2 % of the time.
            nextQuery = start + min((clock.elapsed() - start) * 50, .seconds(10))
        }
        planPolls()
        await publish(directory, hasAdopted)
    }

    private func reset() {
        agents = [:]
        rejected = []
        directory = [:]
        readTimes = [:]
        nameCount = 0
        queue = []
        hasAdopted = false
    }

    package func statuses(of addresses: [IPAddress]) -> [Status] {
        let allowed = allowed
        let now = clock.elapsed()
        return addresses.map { address in
            guard let client = configuration.client else { return Status(state: .disabled) }
            if case .failure(let error) = client { return Status(state: .unavailable, error: error.description) }
            var status = Status(state: .pending, address: configuration.addresses[address], names: directory[address])
            if !allowed.contains(target(address)) {
                status.state = .notAllowed
            } else if rejected.contains(address) {
                status.state = .failed
                status.error = "only the \(SNMPPoller.agentsMax) agents with the most interfaces are polled"
            } else if let agent = agents[address], let last = agent.schedule.lastPoll {
                status.state = agent.error == nil ? .ok : agent.schedule.failureCount == 0 ? .partial : .failed
                status.error = agent.error
                status.neighbors = agent.lldp.neighbors
                status.sinceLastPoll = now - last
                status.untilNextPoll = max(.zero, agent.schedule.due - now)
            }
            return status
        }
    }

    /// The names, and when the last poll that read those of each agent began; nil when polling is disabled.
    package var names: (directory: DeviceDirectory, times: [IPAddress: Int64])? {
        configuration.client == nil ? nil : (directory, readTimes)
    }

    /// Evidence for topology discovery.
    package var devices: [PolledDevice] {
        agents.ordered { $0.key < $1.key }.map { $1.lldp.device($0, names: directory[$0]) }
    }

    private func target(_ agent: IPAddress) -> IPAddress { configuration.addresses[agent] ?? agent }

    private var allowed: PrefixSet {
        guard configuration.allowed.isEmpty else { return PrefixSet(configuration.allowed) }
        return PrefixSet(SNMPPoller.loopback + (configuration.isReplaying() ? [] : SNMPPoller.privateRanges))
    }

    private func observeAgents(_ labels: LabelTable?) async {
        guard
            let (found, isComplete) = await queries.gatherReportingCompleteness(
                NamingQuery(agents: .all, includesNames: !hasAdopted))
        else { return }
        let portUps = await portUps()
        let now = clock.elapsed()
        for summary in admit(found) {
            // Otherwise the agent would first be sent credentials that are meant for others.
            guard configuration.labeledClients.isEmpty || labels?.devices[summary.agent] != nil else { continue }
            var agent = agents[summary.agent] ?? Agent(schedule: PollSchedule(summary, now: now), lastSeen: now)
            agent.lastSeen = now
            let own = labels?.labels(of: summary.agent) ?? [:]
            let client = configuration.labeledClients.firstIndex { $0.selector.matches(own) }
            if client != agent.client, !running.contains(summary.agent) {
                // Other credentials are tried at once.
                agent.client = client
                agent.schedule = PollSchedule(summary, now: now)
            }
            agent.schedule.observe(summary, portUp: portUps[summary.agent])
            agents[summary.agent] = agent
            if let names = summary.names, directory[summary.agent] == nil { set(names, of: summary.agent) }
        }
        hasAdopted = hasAdopted || isComplete
        for (address, agent) in agents where isComplete && now - agent.lastSeen > SNMPPoller.absenceMax {
            remove(address)
        }
    }

    private func admit(_ found: [NamingSummary]) -> [NamingSummary] {
        let allowed = allowed
        let eligible = found.filter { agents[$0.agent] != nil || allowed.contains(target($0.agent)) }
        let absentCount = agents.count - eligible.count { agents[$0.agent] != nil }
        let choice = eligible.admitting(max(0, SNMPPoller.agentsMax - absentCount)) { agents[$0] != nil }
        rejected = choice.rejected
        for address in rejected where agents[address] != nil { remove(address) }
        return choice.admitted
    }

    private func remove(_ address: IPAddress) {
        agents[address] = nil
        readTimes[address] = nil
        set(nil, of: address)
    }

    /// The last time that a port of each agent came up, if that was recently. It may have another cable now.
    private func portUps() async -> [IPAddress: Int64] {
        let devices = await queries.gatherReportingCompleteness(FabricQuery(allPorts: false))?.answer.devices ?? []
        return devices.reduce(into: [:]) { times, device in
            times[device.agent] = device.ports.filter { $0.counters.hasChanged && $0.counters.status == .up }.map(
                \.counters.statusSince
            )
            .max()
        }
    }

    /// Agents that have never failed come first, so that silent ones cannot delay them.
    private func planPolls() {
        let allowed = allowed
        let now = clock.elapsed()
        let due = agents.filter { $1.schedule.due <= now && !running.contains($0) && allowed.contains(target($0)) }
        queue = due.ordered {
            ($0.value.schedule.retryCount, $0.value.schedule.due) > (
                $1.value.schedule.retryCount, $1.value.schedule.due
            )
        }
        .map(\.key)
        budget = SNMPPoller.pollsPerSecond
        recent = []
        startPolls()
    }

    private func startPolls() {
        guard case .success(let defaultClient)? = configuration.client else { return }
        while budget > 0, recent.count < SNMPPoller.recentMax, let address = queue.last {
            let schedule = agents[address]?.schedule
            let failureCount = schedule?.failureCount ?? 0
            // Half of the threads are reserved for agents whose last poll was complete, and new ones.
            guard running.count < SNMPPoller.concurrentMax / (schedule?.retryCount ?? 0 > 0 ? 2 : 1) else { return }
            queue.removeLast()
            budget -= 1
            running.insert(address)
            recent.insert(address)
            agents[address]?.schedule.begin()
            let target = target(address)
            let client = agents[address]?.client.map { configuration.labeledClients[$0].client } ?? defaultClient
            let known = knownNames(of: address)
            let began = queries.now.nanoseconds
            startThread(named: "weir-snmp") { [self] in
                let result = Result { () throws(SNMPError) in
                    try client.inventory(of: target, known: known, failureCount: failureCount)
                }
                Task { await finish(address, result, began: began) }
            }
        }
    }

    private func knownNames(of address: IPAddress) -> DeviceInventory.Names {
        var names = DeviceInventory.Names()
        guard let known = directory[address] else { return names }
        names.system = known.systemName
        names.interfaces = known.names
        names.aliases = known.aliases
        names.others = known.otherNames
        return names
    }

    private func finish(_ address: IPAddress, _ result: Result<DeviceInventory, SNMPError>, began: Int64) {
        running.remove(address)
        recent.remove(address)
        defer { startPolls() }
        guard var agent = agents[address] else { return }
        var inventory: DeviceInventory?
        switch result {
        case .success(let read)
        where nameCount - (directory[address]?.names.count ?? 0) + read.names.interfaces.count > SNMPPoller.namesMax:
            agent.error = "the limit of \(SNMPPoller.namesMax) interface names is reached"
        case .success(let read):
            agent.error = read.failure
            inventory = read
            if read.hasCurrentNames { readTimes[address] = began }
        case .failure(let error): agent.error = error.description
        }
        if let names = inventory?.names, directory[address] == nil || names != knownNames(of: address) {
            set(
                DeviceNames(
                    systemName: names.system, names: names.interfaces, aliases: names.aliases, otherNames: names.others),
                of: address)
        }
        agent.lldp.update(inventory?.lldp, began: began)
        if let error = agent.error {
            logger.debug("SNMP poll failed", metadata: ["agent": "\(address)", "error": "\(error)"])
        }
        let outcome: PollSchedule.Outcome = inventory == nil ? .failed : agent.error == nil ? .complete : .partial
        agent.schedule.end(outcome, refresh: configuration.refresh, now: clock.elapsed())
        agents[address] = agent
    }

    private func set(_ names: DeviceNames?, of address: IPAddress) {
        nameCount += (names?.names.count ?? 0) - (directory[address]?.names.count ?? 0)
        directory[address] = names
    }
}
