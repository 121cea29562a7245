// Working memory for processing datagrams.

package import AgentRecords
package import BGP
internal import FlowLanguage
package import Labels
internal import MetricCatalogue
package import Workloads

/// Buffers that the shards of one executor share, since they process one datagram at a time; allocated once and reused.
package final class IngestMemory {
    /// Prefetching for the next datagrams.
    var ahead = SampleLookahead(), laterDatagram = GradualPrefetch()
    /// Flow samples that have not been counted yet.
    let flows = FlowBatch()
    /// Offsets of the fields of a record.
    var offsets: [Int] = []
    /// Rows that the current counter sample has updated and whose thresholds are tested at its end.
    var updated: [(structure: StructureID, source: Int)] = []
    /// Number of shards that collect samples for DDoS detection.
    var tappedShards = 0
    let portColumns = PortColumns()
    /// nil if no history is recorded.
    let recording: Recording?
    /// The ports of the latest profiles, the most recently used last.
    var recentPortLists: [AgentProfile.PortList] = []

    /// Names of all agents that were polled by SNMP.
    package var deviceNames: DeviceDirectory = [:]
    package var assignedNames = AssignedNameTable.empty
    /// nil until the leader has sent them.
    package var labels: LabelTable? {
        didSet { flows.samples.setLabels(labels ?? LabelTable()) }
    }

    package init(recorder: (any DatagramRecorder)? = nil) { recording = recorder.map(Recording.init) }

    /// Sets what routers know, for samples that do not say it themselves.
    package func setRoutes(_ routes: AgentRoutes?) { flows.samples.setRoutes(routes) }

    package func follow(_ workloads: CurrentWorkloads) { flows.workloads = workloads }
}
