// Copies the addresses of workloads' hosts from the directory of hosts to the table of workloads, which is stored
// for as long as the history and serves all agents.

internal import Bytes
internal import Clocks
internal import History
internal import HostLocation
internal import HostScans
package import Monitors
package import QueryDistribution
internal import ShardEngine
package import Supervision
internal import Workloads

package actor HostResolver {
    private struct AddressObservation {
        let address: IPAddress, host: String, time: Int64
        /// Whether the host certainly has the address, and does not only forward its packets.
        let isCertain: Bool
    }

    private let service: WorkloadService
    private let directory: HostMonitor
    private let queries: QueryCoordinator
    /// The times that have been searched, and the agents of the hosts that had workloads then.
    private var searched: Range<Int64>?, searchedHosts: Set<IPAddress> = []
    /// Whether the last search has reached the present.
    private var isFollowing = false
    /// Whether all workers have responded to it.
    private var wasComplete = true
    private var lastSeen: [IPAddress: Int64] = [:]
    private var running: Task<Void, any Error>?

    private static let second: Int64 = 1_000_000_000
    /// Datagrams may still be on their way when their time is searched.
    private static let overlap = 3 * second
    /// An address that is not seen at its host for this long may belong to a machine without an agent.
    fileprivate static let lifetime = 3600 * second
    /// An address that moves more often during a lifetime is shared, such as an anycast address, and would fill the
    /// table.
    fileprivate static let movesMax = 8
    /// An adapter with more addresses is that of a router.
    private static let addressesPerMAC = 64
    /// The addresses of hosts without a workload take at most about a fifth of the table. Further ones are learned when
    /// their hosts get one.
    private static let memoryPerOptionalAddress = 4_096

    package init(_ service: WorkloadService, directory: HostMonitor, queries: QueryCoordinator) {
        self.service = service
        self.directory = directory
        self.queries = queries
    }

    package nonisolated var job: Job {
        var job = Job("workload-hosts", every: .seconds(2), .leaderOnly) { _ in try await self.resolve() }
        job.pause = { min(max(.seconds(2), ($0.lastDuration ?? .zero) * 20), .seconds(30)) }
        job.onStandby = { await self.reset() }
        return job
    }

    /// Searches times that the job has not covered, so that a query that follows an assignment for the past finds its
    /// hosts.
    package func catchUp(to start: Int64, hasNewHosts: Bool) async {
        let isCovered = isFollowing && !hasNewHosts && start >= searched?.lowerBound ?? .max
        guard !isCovered, start < queries.now.nanoseconds - Self.overlap else { return }
        let task = Task {
            _ = await running?.result
            // The job reports errors.
            try? await resolve()
        }
        await JobClock.machine.wait(for: task, atMost: .seconds(1))
    }

    private func reset() { (searched, searchedHosts, lastSeen) = (nil, [], [:]) }

    private func resolve() async throws {
        let task =
            running
            ?? Task {
                defer { running = nil }
                // A busy history is searched in the next run.
                do { try await search() } catch HistoryError.busy {}
            }
        running = task
        try await task.value
    }

    private func search() async throws {
        let table = service.current.table
        guard let assignments = table.hostInterval else { return }
        await directory.catchUp()
        let end = await directory.covered?.upperBound ?? queries.now.nanoseconds + 1
        let interval = assignments.clamped(to: 0..<end)
        guard !interval.isEmpty else { return }
        let agents = await directory.read { $0.agents }
        // Hosts without a workload are included, because addresses can move to them.
        let hosts = agents.byAddress.values.filter { agent in
            guard let name = agent.hostName, WorkloadRequest.isValid(text: name) else { return false }
            return agent.isServer || table.isAssigned(host: name)
        }
        let assigned = hosts.filter { !$0.macs.isEmpty && table.isAssigned(host: $0.hostName ?? "") }
        // A worker that has returned has samples that were not searched.
        let isComplete = await directory.isComplete
        if isComplete, !wasComplete { searchedHosts = [] }
        wasComplete = isComplete
        let isEarlier = interval.lowerBound < searched?.lowerBound ?? .max
        let new = isEarlier ? hosts : assigned.filter { !searchedHosts.contains($0.address) }
        if !new.isEmpty { try await learn(new, among: agents, in: interval, searchesHistory: true) }
        let from = max(interval.lowerBound, (searched?.upperBound ?? end - 60 * Self.second) - Self.overlap)
        if from < interval.upperBound, searched != interval {
            try await learn(hosts, among: agents, in: from..<interval.upperBound, searchesHistory: false)
        }
        (searched, isFollowing) = (interval, interval.upperBound == end)
        searchedHosts = Set(assigned.map(\.address))
        try await endUnseen(at: interval.upperBound)
    }

    /// - Parameter searchesHistory: whether the interval may begin before the directory knew these hosts.
    private func learn(
        _ hosts: [HostAgent], among agents: HostAgents, in interval: Range<Int64>, searchesHistory: Bool
    ) async throws {
        let macs = hosts.flatMap { host in host.macs.filter { agents.owner(of: $0)?.address == host.address } }
        let filter = ObservationFilter.adapters(Set(macs))
        var observations = await directory.read { $0.observations.matching(filter, in: interval) }
        do {
            if searchesHistory { observations += try await queries.history.hostObservations(filter, in: interval).all }
        } catch HistoryError.disabled {
            throw JobError(
                "cannot learn the addresses of workloads' hosts without the history: remove --history-memory 0")
        }
        var found = addresses(in: observations, of: agents)
        for host in hosts {
            let time = min(interval.upperBound - 1, host.seen + HostAgents.silence)
            guard let name = host.hostName, interval.contains(time) else { continue }
            found.append(AddressObservation(address: host.address, host: name, time: time, isCertain: true))
        }
        let previouslySeen = lastSeen
        for observation in found {
            lastSeen[observation.address] = max(observation.time, lastSeen[observation.address] ?? 0)
        }
        let byAddress = Dictionary(grouping: found, by: \.address)
        let optionalCountMax = await service.status.bytesMax / Self.memoryPerOptionalAddress
        try await service.update { table in
            for (address, addressObservations) in byAddress {
                let isKnown = table.timeline(ofAdapter: address).latest() != nil
                let isNeeded = isKnown || addressObservations.contains { table.isAssigned(host: $0.host) }
                let hasRoom = table.adapterCount < optionalCountMax
                guard isNeeded || hasRoom else { continue }
                let certain = Set(addressObservations.filter(\.isCertain).map(\.host))
                var times: [String: Int64] = [:]
                var from = interval.lowerBound
                for one in addressObservations
                where certain.isEmpty ? table.isAssigned(host: one.host) : certain.contains(one.host) {
                    times[one.host] = max(one.time, times[one.host] ?? 0)
                }
                for (host, time) in times.ordered(by: { ($0.value, $0.key) < ($1.value, $1.key) }) {
                    // This search has not seen the previous host, which must not lose its past.
                    if from == interval.lowerBound, let previous = table.host(of: address, at: time), previous != host {
                        let last = previouslySeen[address] ?? time - HostResolver.overlap
                        guard last <= time else { continue }
                        from = max(from, min(last + Workload.millisecond, time))
                    }
                    table.bind(address, to: host, from: from, seen: time)
                    from = time + Workload.millisecond
                }
                // It has since been seen at a host that this search does not cover, and for which there was no room.
                let hasMovedOn = !isKnown && !hasRoom && previouslySeen[address] ?? .min > from + Self.overlap
                if hasMovedOn, let last = table.timeline(ofAdapter: address).latest() {
                    table.insert(last.ending(at: from))
                }
            }
        }
    }

    private func addresses(in observations: [HostObservation], of agents: HostAgents) -> [AddressObservation] {
        var byMAC: [MACAddress: [AddressObservation]] = [:]
        for observation in observations {
            let key = observation.key
            guard let host = agents.owner(of: key.mac), let name = host.hostName, let address = key.address else {
                continue
            }
            // A host also samples what it forwards to its containers, where its own MAC address goes with a remote IP
            // address.
            let isCertain = key.evidence == .initialTTL
            guard isCertain || key.evidence != .onLink && key.agent != host.address else { continue }
            byMAC[key.mac, default: []].append(
                AddressObservation(address: address, host: name, time: observation.last, isCertain: isCertain))
        }
        return byMAC.values.flatMap { Set($0.map(\.address)).count <= Self.addressesPerMAC ? $0 : [] }
    }

    private func endUnseen(at now: Int64) async throws {
        // The addresses that a previous leader has learned get a full lifetime.
        for adapter in service.current.table.adapters where adapter.end == nil {
            for prefix in adapter.addresses where lastSeen[prefix.address] == nil { lastSeen[prefix.address] = now }
        }
        let unseen = lastSeen.filter { $0.value < now - Self.lifetime }
        guard !unseen.isEmpty else { return }
        try await service.update { table in
            for (address, time) in unseen {
                guard let adapter = table.timeline(ofAdapter: address).latest(), adapter.end == nil else { continue }
                // Later hops may have sampled it after the first one did.
                table.insert(adapter.ending(at: time + 60 * HostResolver.second))
            }
        }
        for address in unseen.keys { lastSeen[address] = nil }
    }
}

extension WorkloadTable {
    /// Records that a host had an address at the time `seen`. It is assumed to have had it since `from`, unless another
    /// host is known then.
    fileprivate mutating func bind(_ address: IPAddress, to host: String, from: Int64, seen: Int64) {
        guard let prefix = AddressPrefix(address, length: address.isIPv6 ? 128 : 32) else { return }
        let known = timeline(ofAdapter: address).latest(startingBefore: seen + 1)
        var start = from
        var end: Int64?
        if let known, known.name == host, seen < known.end ?? .max {
            guard from < known.start, timeline(ofAdapter: address).latest(startingBefore: known.start) == nil else {
                return
            }
            end = known.end
            remove(known.id)
        } else if let known {
            start = max(from, min(known.end ?? .min, seen), known.start + Workload.millisecond)
            let moves = timeline(ofAdapter: address).starting(in: seen - HostResolver.lifetime..<Int64.max)
            guard moves.count < HostResolver.movesMax else {
                return insert(known.end == nil ? known.ending(at: start) : known)
            }
        }
        insert(
            Workload(
                name: host, source: .adapter, instance: address.description, start: start, end: end, addresses: [prefix]
            ))
    }
}
