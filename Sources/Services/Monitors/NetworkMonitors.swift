// The monitors that maintain the model of the network, wired to each other.

package import Clocks
internal import FabricHealth
package import Labels
package import Logging
package import QueryDistribution
package import RecordStorage
package import Supervision
package import Workloads

package struct NetworkMonitors: Sendable {
    package let fabric: FabricMonitor
    package let hosts: HostMonitor
    package let labels: LabelMonitor
    package let counting: CountingMonitor
    package let traits: TraitMonitor
    package let workloads: CurrentWorkloads

    /// The parameters are those of the monitors.
    package init(
        queries: QueryCoordinator, fabric: FabricMonitor, workloads: CurrentWorkloads, records: RecordBackend,
        leader: LeaderStatus, clock: JobClock, logger: Logger, isReplay: @escaping @Sendable () -> Bool,
        awaitsImport: Bool = false, polledNames: @escaping @Sendable () async -> LabelMonitor.PolledNames? = { nil },
        deliverLabels: @escaping @Sendable (LabelTable) async -> Void
    ) {
        self.fabric = fabric
        self.workloads = workloads
        hosts = HostMonitor(queries: queries, fabric: fabric, workloads: workloads)
        labels = LabelMonitor(
            queries: queries, fabric: fabric, hosts: hosts, records: records, leader: leader, clock: clock,
            logger: logger,
            awaitsImport: awaitsImport, polledNames: polledNames, deliver: deliverLabels)
        counting = CountingMonitor(
            queries: queries, fabric: fabric, records: records, leader: leader, logger: logger, isReplay: isReplay)
        traits = TraitMonitor(counting: counting, labels: labels)
    }

    /// For shards that have been filled without a server around them, as in a benchmark. Nothing is stored, and each
    /// monitor catches up when a query needs it.
    package init(of queries: QueryCoordinator, clock: JobClock, logger: Logger) {
        let fabric = FabricMonitor(
            queries: queries, identities: KnownIdentities(in: .none, logger: logger), records: .none,
            leader: .standalone,
            collector: { CollectorStatus() }, logger: logger)
        self.init(
            queries: queries, fabric: fabric, workloads: CurrentWorkloads(), records: .none, leader: .standalone,
            clock: clock, logger: logger, isReplay: { true }, deliverLabels: { _ in })
    }
}
