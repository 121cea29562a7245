// The causes of Weir's own outages: how each is described, and whether it costs data.

enum OutageCause: Sendable {
    // Detected while they last.
    case suspensionWithDrops
    /// No switch is heard, although all of Weir's processes run.
    case noDatagrams(switchCount: Int)
    case lostShardState
    case overload
    case noIngestNode(missing: [String], hasLostData: Bool)
    /// Some ingest nodes are missing while others receive. `hasFailure` is false if all of them have deregistered.
    case missingIngestNodes([String], hasFailure: Bool, unheardCount: Int)
    case lossyLinks([CollectorStatus.FaultyLink])
    case unresponsiveShards

    // Detected only after their end.
    case suspensionWithoutDrops
    case notRunning
    case noLeader

    private static let namesMax: Int = 5

    /// Whether the cause alone proves that datagrams or state were lost, so that even a brief outage is recorded.
    var hasLostData: Bool {
        switch self {
        case .suspensionWithDrops, .noDatagrams, .lostShardState, .overload, .missingIngestNodes, .notRunning: true
        case .lossyLinks, .unresponsiveShards, .suspensionWithoutDrops, .noLeader: false
        case .noIngestNode(_, let hasLostData): hasLostData
        }
    }

    /// Whether the outage may have begun later than it seems. A process runs beyond its last record, and far beyond it
    /// if its disk is full.
    var isDurationUpperBound: Bool {
        if case .notRunning = self { true } else { false }
    }

    var summary: String {
        switch self {
        case .suspensionWithDrops:
            return "Weir was suspended, and the kernel dropped datagrams"
        case .noDatagrams(let switchCount):
            return "No sFlow arrives from any of \(switchCount) switches; check the network path to Weir"
        case .lostShardState:
            return "A shard has lost its state"
        case .overload:
            return "Weir is overloaded: the kernel drops most datagrams"
        case .noIngestNode(let missing, _):
            let names: String = Self.list(missing)
            return "No ingest node is receiving sFlow" + (names.isEmpty ? "" : " (missing: \(names))")
        case .missingIngestNodes(let missing, let hasFailure, let unheardCount):
            let names: String = Self.list(missing)
            let subject: String = missing.count == 1 ? "The ingest node \(names) is" : "The ingest nodes \(names) are"
            let state: String = hasFailure ? "down or cut off from the cluster" : "not receiving sFlow"
            return "\(subject) \(state); switches not heard since then: \(unheardCount)"
        case .lossyLinks(let links):
            return "\(links.summary); results are partial"
        case .unresponsiveShards:
            return "Some shards do not respond, so Weir does not know the state of their agents"
        case .suspensionWithoutDrops:
            return "Weir was suspended, so the network was checked late"
        case .notRunning:
            return "Weir was not running"
        case .noLeader:
            return "No coordinator was the leader, so the network was not checked"
        }
    }

    private static func list(_ names: [String]) -> String { names.prefix(namesMax).joined(separator: ", ") }
}
