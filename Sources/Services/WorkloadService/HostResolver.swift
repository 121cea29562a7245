// Learns the IP addresses of hosts. A host's agent reports only the MAC addresses of its adapters, and only the samples
// of the first and the last hop have those. The leader finds such samples in the history, and adds the result to the
// table, where it serves all agents.

internal import Bytes
internal import Clocks
internal import FlowLanguage
internal import History
internal import Queries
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
    /// The first keeps a filter below its size limit. An adapter with more addresses than the second is that of a
    /// router.
    private static let macsPerQuery = 4000, addressesPerMAC = 64

    package init(_ service: WorkloadService, queries: QueryCoordinator) {
        self.service = service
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
        let now = queries.now.nanoseconds
        guard let interval = table.hostInterval?.clamped(to: 0..<now + 1), !interval.isEmpty,
            let (agents, isComplete) = await queries.gatherReportingCompleteness(AdapterQuery())
        else { return }
        // Hosts without a workload are included, because addresses can move to them.
        let hosts = agents.filter {
            WorkloadRequest.isValid(text: $0.name) && (!$0.isSwitch || table.isAssigned(host: $0.name))
        }
        let assigned = hosts.filter { table.isAssigned(host: $0.name) }
        // A worker that has returned has samples that were not searched.
        if isComplete, !wasComplete { searchedHosts = [] }
        wasComplete = isComplete
        let isEarlier = interval.lowerBound < searched?.lowerBound ?? .max
        let new = isEarlier ? hosts : assigned.filter { !$0.macs.isEmpty && !searchedHosts.contains($0.agent) }
        if !new.isEmpty { try await learn(new, among: hosts, in: interval) }
        // A long interval is read with downsampling, which may miss quiet adapters.
        let from = max(interval.lowerBound, (searched?.upperBound ?? now - 60 * Self.second) - Self.overlap)
        if from < interval.upperBound, searched != interval {
            try await learn(hosts, among: hosts, in: from..<interval.upperBound)
        }
        (searched, isFollowing) = (interval, interval.upperBound > now)
        searchedHosts = Set(assigned.filter { !$0.macs.isEmpty }.map(\.agent))
        try await endUnseen(at: interval.upperBound)
    }

    private func learn(_ hosts: [HostInterfaces], among all: [HostInterfaces], in interval: Range<Int64>) async throws {
        // Bridges and virtual adapters may have the same MAC address on every host.
        var names: [MACAddress: Set<String>] = [:]
        var owners: [MACAddress: HostInterfaces] = [:]
        for host in all { for mac in host.macs { names[mac, default: []].insert(host.name) } }
        for host in hosts {
            for mac in host.macs where mac.bits != 0 && !mac.isMulticast && names[mac]?.count == 1 {
                owners[mac] = host
            }
        }
        var found = hosts.map {
            AddressObservation(address: $0.agent, host: $0.name, time: interval.upperBound - 1, isCertain: true)
        }
        let macs = owners.keys.ordered()
        for first in stride(from: 0, to: macs.count, by: Self.macsPerQuery) {
            for isSource in [true, false] {
                found += try await sightings(
                    of: macs[first...].prefix(Self.macsPerQuery), isSource: isSource, owners, interval)
            }
        }
        let previouslySeen = lastSeen
        for sighting in found { lastSeen[sighting.address] = max(sighting.time, lastSeen[sighting.address] ?? 0) }
        let byAddress = Dictionary(grouping: found, by: \.address)
        try await service.update { table in
            for (address, sightings) in byAddress {
                let certain = Set(sightings.filter(\.isCertain).map(\.host))
                var times: [String: Int64] = [:]
                var from = interval.lowerBound
                for one in sightings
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
            }
        }
    }

    private func sightings(
        of macs: ArraySlice<MACAddress>, isSource: Bool, _ owners: [MACAddress: HostInterfaces],
        _ interval: Range<Int64>
    ) async throws -> [AddressObservation] {
        let side = isSource ? "source" : "destination"
        let keys =
            ["mac\(side)", "if:[first:stack:.:ip:ip6]:ip:ip\(side):ip6\(side)", "agent"]
            + (isSource ? ["or:ipttl:ip6ttl"] : [])
        let definition = FlowDefinition(
            keys: keys, value: "frames", filter: "mac\(side)=" + macs.map(\.description).joined(separator: ","))
        var query = HistoryFlowsQuery(definition, agents: .all, interval: interval)
        (query.mode, query.count, query.countMax) = (.sum, 16 * Self.macsPerQuery, 16 * Self.macsPerQuery)
        let flows: [HistoryFlow]
        do { flows = try await queries.history.flows(query).flows } catch HistoryError.disabled {
            throw JobError(
                "cannot learn the addresses of workloads' hosts without the history: remove --history-memory 0")
        }
        var byMAC: [MACAddress: [AddressObservation]] = [:]
        for flow in flows {
            let fields = flow.key.split(separator: ",").map(String.init)
            guard fields.count == keys.count, let mac = UInt64(fields[0], radix: 16).map({ MACAddress($0) }),
                let host = owners[mac],
                let address = IPAddress(fields[1]), address.high | address.low != 0
            else { continue }
            // A host also samples what it forwards to its containers, where its own MAC address goes with a remote IP
            // address.
            let hasInitialTTL = isSource && ["32", "64", "128", "255"].contains(fields[3])
            guard hasInitialTTL || IPAddress(fields[2]) != host.agent else { continue }
            byMAC[mac, default: []].append(
                AddressObservation(address: address, host: host.name, time: flow.lastArrival, isCertain: hasInitialTTL))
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
