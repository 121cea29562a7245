// The history of this process as a source for queries. It supplies what scans need of the live state: the agents'
// names, the topology, the routes and the flow environment.

internal import AgentRecords
package import BGP
internal import Bytes
internal import Clocks
package import FlowLanguage
package import History
package import HistoryStorage
internal import Labels
package import NetworkTopology
internal import QueryScope
internal import ShardEngine
internal import Supervision
internal import Synchronization
internal import Workloads

package final class LocalHistoryNode: HistoryNode {
    package let service: HistoryService
    private let executors: [ShardExecutor]
    private let workloads: CurrentWorkloads
    private let current = Mutex(Current())
    private let endedStores: Mutex<[HistoryStore]> = Mutex([])

    private struct Current {
        var topology = Topology.empty
        var routes: AgentRoutes?
        var deviceNames: DeviceDirectory = [:]
        var assignedNames = AssignedNameTable.empty
        var labels: LabelTable?
        var environment: @Sendable () async -> FlowEnvironment = { FlowEnvironment(seed: 0) }
    }

    /// Number of agents whose names are read between two batches of datagrams.
    private static let agentsPerJob = 64

    init(_ service: HistoryService, executors: [ShardExecutor], workloads: CurrentWorkloads) {
        self.service = service
        self.executors = executors
        self.workloads = workloads
    }

    package func setTopology(_ topology: Topology) { current.withLock { $0.topology = topology } }
    package func setRoutes(_ routes: AgentRoutes?) { current.withLock { $0.routes = routes } }
    func setDeviceNames(_ names: DeviceDirectory) { current.withLock { $0.deviceNames = names } }
    func setAssignedNames(_ names: AssignedNameTable) { current.withLock { $0.assignedNames = names } }
    func setLabels(_ table: LabelTable) { current.withLock { $0.labels = table } }
    package func setEnvironment(_ environment: @escaping @Sendable () async -> FlowEnvironment) {
        current.withLock { $0.environment = environment }
    }

    package func respond<Request: HistoryRequest>(to request: Request, as queryClass: QueryClass) async throws
        -> Request.Response
    {
        // Deferred datagrams are not recorded yet.
        for executor in executors {
            await executor.run { _ in }
            RequestProgress.current?.note()
        }
        if let agents = request.namedAgents { await updateNames(of: agents) }
        // A scan that stalls is abandoned.
        RequestProgress.current?.assume()
        return try await scan(service.store, for: request, as: queryClass)
    }

    /// A node for a history that is no longer being recorded. It uses this one's threads and live state.
    package func node(ofEnded store: HistoryStore) -> any HistoryNode {
        endedStores.withLock { $0.append(store) }
        return EndedHistory(store: store, live: self)
    }

    private struct EndedHistory: HistoryNode {
        let store: HistoryStore
        let live: LocalHistoryNode

        func respond<Request: HistoryRequest>(to request: Request, as queryClass: QueryClass) async throws
            -> Request.Response
        {
            try await live.scan(store, for: request, as: queryClass)
        }
    }

    private func scan<Request: HistoryRequest>(_ store: HistoryStore, for request: Request, as queryClass: QueryClass)
        async throws
        -> Request.Response
    {
        do { return try await runScan(of: store, for: request, as: queryClass) } catch let error as AbandonedScan {
            throw HostUnavailable(host: "the history", why: error.reason)
        }
    }

    private func runScan<Request: HistoryRequest>(
        of store: HistoryStore, for request: Request, as queryClass: QueryClass
    ) async throws
        -> Request.Response
    {
        let current = current.withLock { $0 }
        let environment = await current.environment()
        let workloads = workloads.loaded
        let meter = CPUMeter.current
        let parallelism = service.scans.parallelism { work in
            let start = CPUMeter.threadNanoseconds()
            work()
            meter?.addScan(onThisThreadSince: start)
        }
        return try await service.scans.run(as: queryClass, needsMemory: Request.needsMemory) { isCancelled in
            let start = CPUMeter.threadNanoseconds()
            defer { meter?.addScan(onThisThreadSince: start) }
            return try request.respond(
                ScanContext(
                    store: store, environment: environment, topology: current.topology, routes: current.routes,
                    deviceNames: current.deviceNames, assignedNames: current.assignedNames, workloads: workloads,
                    labels: current.labels, parallelism: parallelism, isCancelled: isCancelled))
        }
    }

    var expiryJob: Job {
        Job("history-scan-results", every: .seconds(5)) { [self] clock in
            for store in [service.store] + endedStores.withLock({ $0 }) {
                store.removeExpiredScanResults(at: clock.elapsed())
            }
        }
    }

    /// Updates the names before agents can expire: soon after the start, and then every 30 seconds.
    var namingJob: Job {
        // The names of forged agents, which send one datagram each, would outlast their eviction at the memory limit.
        var job = Job("history-names", every: .seconds(30)) { _ in try await self.refreshNames() }
        job.pause = { .seconds($0.runs < 5 ? 1 << $0.runs : 30) }
        return job
    }

    package func updateNames() async { await updateNames(of: .all) }

    private func refreshNames() async throws {
        let evictions = service.store.profiles.activeEvictions
        await updateNames(of: .all, datagramsMin: 2)
        guard service.store.profiles.activeEvictions > evictions else { return }
        throw JobError(
            "the history lacks the host and port names of some agents: raise --history-memory, or add workers")
    }

    private func updateNames(of selector: AgentSelector, datagramsMin: UInt64 = 0) async {
        let listed: Set<IPAddress>? =
            if case .listed(let addresses, let names) = selector, names.isEmpty { addresses } else { nil }
        for executor in executors {
            let agents = await executor.run { shards in
                shards.enumerated().flatMap { index, shard in
                    shard.addresses(among: listed).map { (shard: index, address: $0) }
                }
            }
            for start in stride(from: 0, to: agents.count, by: LocalHistoryNode.agentsPerJob) {
                // On the executor, so that an older profile never replaces one that the shard has recorded.
                await executor.run { [store = service.store] shards in
                    for (index, address) in agents[start...].prefix(LocalHistoryNode.agentsPerJob) {
                        guard let agent = shards[index].agents[address], agent.statistics.datagrams >= datagramsMin
                        else { continue }
                        let view = AgentView(agent, at: Instant(nanoseconds: agent.lastArrival), of: shards[index])
                        store.update(view.profile, of: address, since: agent.namesSince)
                    }
                }
                RequestProgress.current?.note()
            }
        }
    }
}

extension Shard {
    /// Takes time in proportion to the smaller of the two sets.
    fileprivate func addresses(among listed: Set<IPAddress>?) -> [IPAddress] {
        guard let listed else { return Array(agents.keys) }
        guard listed.count < agents.count else { return agents.keys.filter(listed.contains) }
        return listed.lazy.filter { self.agents[$0] != nil }.map(\.self)
    }
}
