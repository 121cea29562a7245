// A worker's history as a host for queries. Each request is a stream of its own.

internal import ClusterRPC
internal import History
internal import HistoryMessages
internal import QueryScope
internal import Supervision
internal import Synchronization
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
            try await stream.send(AnyHistoryRequest(request))
            reply = try await stream.receive()
            stream.finish()
        } catch {
            if Task.isCancelled { throw CancellationError() }
            throw HostUnavailable(host: name, why: error.description)
        }
        switch reply {
        case .response(let response, let scanNanoseconds)?:
            if let scanNanoseconds { CPUMeter.current?.addScan(nanoseconds: scanNanoseconds, at: name) }
            return response
        case .failure(let error)?: throw error
        case nil: throw HostUnavailable(host: name, why: "closed the stream before the response was complete")
        }
    }
}

/// A worker that has just left the map. It serves its history until it has uploaded the rest and exits.
final class DepartingHistoryHost: HistoryHost {
    private let host: RemoteHistoryHost
    private let since = ContinuousClock.now
    /// A worker that has left because it failed must not delay further queries.
    private let hasFailed = Atomic(false)

    /// Longer than a worker waits for that upload.
    static let lifetime = Duration.seconds(20)

    init(_ host: RemoteHistoryHost) { self.host = host }

    var nodeName: String? { host.name }
    var isDeparting: Bool { true }
    var isGone: Bool { hasFailed.load(ordering: .relaxed) || since.duration(to: .now) > Self.lifetime }

    func respond<Request: HistoryRequest>(to request: Request) async throws -> Request.Response {
        do { return try await host.respond(to: request) } catch let error as HostUnavailable {
            hasFailed.store(true, ordering: .relaxed)
            throw error
        }
    }
}
