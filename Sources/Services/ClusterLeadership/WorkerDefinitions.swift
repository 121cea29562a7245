// The definitions that the leader sends to its workers. The topology can have 100 MB, so a worker that has confirmed it
// gets only its version.

internal import Bytes
internal import Definitions
internal import EventLogs
internal import FlowLanguage
internal import Membership
internal import NetworkTopology

struct WorkerDefinitions: Sendable {
    let version: UInt64
    /// The definitions for which shards create events and logged flow records.
    let reported: RecordLoss
    private let complete: MemberOrder
    /// nil if there is no topology.
    private let withoutTopology: MemberOrder?
    private let topologyVersion: UInt64
    /// The first version of the definitions with this topology that the leader has sent.
    private var topologySince: UInt64

    init(_ sections: DefinitionSections) {
        let set = sections.set
        version = set.version
        let inShards = set.thresholds.filter { $0.value.isTestedInShards(on: set.flows[$0.value.metric]) }
        let logged = set.flows.filter { $0.value.log }
        reported = RecordLoss(events: .named(Set(inShards.map(\.key))), flows: .named(Set(logged.map(\.key))))
        complete = .definitions(version: set.version, document: sections.workerDocument)
        withoutTopology =
            set.topology.isEmpty
            ? nil : .definitions(version: set.version, document: sections.documentWithTopologyVersion)
        topologyVersion = set.topology.version
        topologySince = set.version
    }

    func following(_ previous: WorkerDefinitions?) -> WorkerDefinitions {
        var next = self
        if let previous, previous.topologyVersion == topologyVersion { next.topologySince = previous.topologySince }
        return next
    }

    /// - Parameter heartbeat: the worker's latest one.
    func order(after heartbeat: Heartbeat?) -> MemberOrder {
        guard let withoutTopology, let heartbeat, heartbeat.error == nil else { return complete }
        let hasTopology = topologySince <= heartbeat.definitionsVersion && heartbeat.definitionsVersion < version
        return hasTopology ? withoutTopology : complete
    }
}
