// Typed messages on streams, and the paths of the streams between nodes.

internal import NIOCore
package import Transport
package import Wire

package enum ClusterPath {
    static let prefix = "/weir/"

    /// From workers to the leader, without messages: whether it accepts the cluster ID of their history directory.
    package static let admission = "/weir/admission"
    /// From members to the leading coordinator: `MemberReport` up, `MemberOrder` down.
    package static let member = "/weir/member"
    /// From ingest nodes to workers: `EnvelopeMessage` up, numbers of processed messages down.
    package static let envelopes = "/weir/envelopes"
    /// From coordinators to workers: a query, and the messages for answering it.
    package static let ask = "/weir/ask"
    /// From coordinators to workers: a request to the history, and its response.
    package static let history = "/weir/history"
    /// From workers to the current owners of shards that move to them: `ShardRequest` up, snapshots and checks down.
    package static let shards = "/weir/shards"
    /// From following coordinators to the leader: a public request up, its response down.
    package static let forward = "/weir/forward"
    /// From workers to the leader: `WorkloadUpdate` down, and a confirmation up for each complete table.
    package static let workloads = "/weir/workloads"
    /// The same with `LabelUpdate`.
    package static let labels = "/weir/labels"

    /// Status with which a coordinator that does not lead refuses (RFC 9110, section 15.5.20, Misdirected Request), and the
    /// beginning of its text if it knows the leader.
    package static let notLeadingStatus = 421
    package static let leaderPrefix = "the leader is "
    /// Header field of that refusal: the leader's incarnation.
    package static let leaderField = "weir-leader"

    /// From following coordinators to the leader: events down, confirmations up.
    package static let events = "/weir/events"

    /// Answered by the leader with its time alone, in a header field. Unit: nanoseconds since the Unix epoch.
    package static let time = "/weir/time", timeField = "weir-time"

    /// Header fields that identify an ingest node.
    package static let nameField = "weir-name", incarnationField = "weir-incarnation"
    /// Header field of a worker's answers when it has dropped something to save memory.
    package static let droppedField = "weir-dropped"
    /// Header field of a worker's responses: the number of ingest nodes of which it may lack datagrams.
    package static let missingIngestField = "weir-missing-ingest"
}

extension MessageStream {
    package func send(_ value: some WireCodable, compress: Bool = false) async throws(PeerError) {
        try await send(ByteBuffer(bytes: value.encoded(.tagged)), compress: compress)
    }

    /// The next message, decoded; nil at the end.
    /// - Throws: `PeerError`, also when the message cannot be decoded.
    package func receive<Value: WireCodable>(_ type: Value.Type = Value.self) async throws(PeerError) -> Value? {
        guard let message = try await receive() else { return nil }
        return try decode(message) as Value
    }

    func decode<Value: WireCodable>(_ message: ByteBuffer) throws(PeerError) -> Value {
        do throws(WireError) {
            return try Value(wireBytes: Array(buffer: message), .tagged)
        } catch {
            cancel()
            throw PeerError(.protocolError, "unexpected message from the peer: \(error)")
        }
    }
}
