// A worker's history as a host for queries. Each request is a stream of its own. Workers of earlier versions refuse it,
// and what they have received becomes a gap.

internal import ClusterRPC
internal import History
internal import Queries
internal import Transport
internal import Wire

struct RemoteHistoryHost: HistoryHost {
    let client: PeerClient
    let name: String

    var nodeName: String? { name }

    func respond<Request: HistoryRequest>(to request: Request) async throws -> Request.Response {
        // A scan has no time limit: the connection's pings detect a dead worker.
        let reply: HistoryReply<Request.Response>?
        do throws(PeerError) {
            let stream = try await client.open(ClusterPath.history)
            if stream.protocolVersion >= max(Request.protocolVersion, request.contentVersion) {
                try await stream.send(AnyHistoryRequest(request))
                reply = try await stream.receive()
            } else {
                reply = .failure(.unsupported)
            }
            stream.finish()
        } catch {
            if Task.isCancelled { throw CancellationError() }
            throw HostUnavailable(host: name, why: error.description)
        }
        switch reply {
        case .response(let response)?: return response
        case .failure(let error)?: throw error
        case nil: throw HostUnavailable(host: name, why: "closed the stream before the response was complete")
        }
    }
}
