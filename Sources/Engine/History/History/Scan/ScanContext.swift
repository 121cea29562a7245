// The dependencies of a scan.

internal import AgentCoverage
package import AgentRecords
package import BGP
package import Bytes
package import FlowLanguage
package import Labels
package import NetworkTopology
package import QueryScope
package import Workloads

/// Groups, maps, assigned names, the topology and routes are those of the time of the query. `Selection.facts` has
/// what differed.
package struct ScanContext: Sendable {
    package let store: HistoryStore
    /// The store of this process, whose memory budget also applies to the scan of an archive.
    package private(set) var ownStore: HistoryStore
    package let environment: FlowEnvironment
    package let topology: Topology
    let routes: AgentRoutes?
    let deviceNames: DeviceDirectory
    let assignedNames: AssignedNameTable
    let workloads: WorkloadTable, hasLoadedWorkloads: Bool
    /// nil until the leader has sent them.
    package let labels: LabelTable?
    package let profiles: [IPAddress: AgentProfile]
    /// The ports as far as this source has recorded them. A query knows more: see ``DatedPorts/init(_:identities:)``.
    package let recordedPorts: DatedPorts
    let parallelism: ScanParallelism
    package let isCancelled: @Sendable () -> Bool

    package init(
        store: HistoryStore, environment: FlowEnvironment, topology: Topology, routes: AgentRoutes?,
        deviceNames: DeviceDirectory = [:], assignedNames: AssignedNameTable = .empty,
        workloads: WorkloadTable? = WorkloadTable(), labels: LabelTable? = LabelTable(),
        parallelism: ScanParallelism = ScanParallelism(), isCancelled: @escaping @Sendable () -> Bool
    ) {
        self.store = store
        ownStore = store
        self.environment = environment
        self.topology = topology
        self.routes = routes
        self.labels = labels
        self.workloads = workloads ?? WorkloadTable()
        hasLoadedWorkloads = workloads != nil
        self.deviceNames = deviceNames
        self.assignedNames = assignedNames
        self.parallelism = parallelism
        self.isCancelled = isCancelled
        let known = store.profiles
        profiles = known.byAgent
        recordedPorts = known.ports
    }

    /// The same for another store.
    func reading(_ other: HistoryStore) -> ScanContext {
        var context = ScanContext(
            store: other, environment: environment, topology: topology, routes: routes, deviceNames: deviceNames,
            assignedNames: assignedNames, workloads: hasLoadedWorkloads ? workloads : nil, labels: labels,
            parallelism: .undivided, isCancelled: isCancelled)
        context.ownStore = ownStore
        return context
    }

    /// The agents that a selector lists; nil if it does not list them.
    package func addresses(_ selector: AgentSelector) -> Set<IPAddress>? {
        if let ports = selector.restriction.ports {
            return self.addresses(selector.base)?.intersection(ports.keys) ?? Set(ports.keys)
        }
        guard case .listed(let addresses, let names) = selector.base else { return nil }
        guard !names.isEmpty else { return addresses }
        let named = profiles.filter { agent, profile in
            guard let hostName = profile.hostName else { return false }
            return (AgentSelector.spellings(of: hostName) + topology.nodeNames(of: agent, hostName: hostName)).contains(
                where: names.contains)
        }
        let renamed = assignedNames.agents { AgentSelector.spellings(of: $0).contains(where: names.contains) }
        return addresses.union(named.keys).union(renamed).union(names.compactMap { topology.node(named: $0)?.agent })
    }
}
