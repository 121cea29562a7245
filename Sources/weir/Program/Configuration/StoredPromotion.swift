// Whether a single server is a restored copy. A coordinator learns that from its store, and a worker from the leader.

internal import RecordStorage
internal import Settings
internal import Supervision

func serverOutboundGate(_ settings: Settings) async throws -> OutboundGate {
    let records: RecordBackend = dataDirectory(settings).map(RecordBackend.directory) ?? .none
    let gate: OutboundGate = OutboundGate(isOpen: nil)
    gate.adopt(record: try await records.read(PromotionRecord.key))
    return gate
}
