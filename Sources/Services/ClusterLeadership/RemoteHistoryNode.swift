// A worker's history as a source for queries. Each request is a stream of its own.

internal import ClusterRPC
internal import History
internal import HistoryMessages
internal import QueryScope
internal import Supervision
internal import Synchronization
internal import Transport
internal import Wire

final class RemoteHistoryNode: HistoryNode {
    /// After a timeout, only one request at a time waits for a sign of life from the worker. Otherwise all queries
    /// would, and fill their slots, although replicas can respond.
    private enum Responsiveness { case responsive, silent, beingProbed }

    private let client: PeerClient
    let name: String
    private let responsiveness = Mutex(Responsiveness.responsive)

    /// A scan may take any time, as long as the worker sends keepalives.
    private static let deadline = Duration.seconds(8)

    init(client: PeerClient, name: String) {
        self.client = client
        self.name = name
    }

    var nodeName: String? { name }

    func respond<Request: HistoryRequest>(to request: Request, as queryClass: QueryClass) async throws
        -> Request.Response
    {
        guard admitRequest() else { throw HostUnavailable(host: name, why: PeerError.deadlineExceeded.description) }
        let answer: Answer<HistoryReply<Request.Response>>?
        do throws(PeerError) {
            let message = AnyHistoryRequest(request, as: queryClass)
            let stream = try await client.open(ClusterPath.history, sending: message, within: Self.deadline)
            answer = try await stream.receive(within: Self.deadline) { self.noteSignOfLife() }
            stream.finish()
        } catch {
            note(error)
            try Task.checkCancellation()
            throw HostUnavailable(host: name, why: error.description)
        }
        noteSignOfLife()
        switch answer {
        case .part(.response(let response, let scanNanoseconds))?:
            if let scanNanoseconds { CPUMeter.current?.addScan(nanoseconds: scanNanoseconds, at: name) }
            return response
        case .part(.failure(let error))?: throw error
        case .refused(let why)?: throw HostUnavailable(host: name, why: why)
        case .older?, nil: throw HostUnavailable(host: name, why: "closed the stream before the response was complete")
        }
    }

    private func noteSignOfLife() { responsiveness.withLock { $0 = .responsive } }

    private func note(_ error: PeerError) {
        responsiveness.withLock { state in
            let isUndecided = error.reason == .cancelled && state != .responsive
            state = error == .deadlineExceeded || isUndecided ? .silent : .responsive
        }
    }

    private func admitRequest() -> Bool {
        responsiveness.withLock { state in
            guard state != .responsive else { return true }
            return exchange(&state, with: .beingProbed) == .silent
        }
    }
}

/// A worker that has just left the map. It serves its history until it has uploaded the rest and exits.
final class DepartingHistoryNode: HistoryNode {
    private let node: RemoteHistoryNode
    private let since = ContinuousClock.now
    /// A worker that has left because it failed must not delay further queries.
    private let hasFailed = Atomic(false)

    /// Longer than a worker waits for that upload.
    static let lifetime = Duration.seconds(20)

    init(_ node: RemoteHistoryNode) { self.node = node }

    var nodeName: String? { node.name }
    var isDeparting: Bool { true }
    var isGone: Bool { hasFailed.load(ordering: .relaxed) || since.duration(to: .now) > Self.lifetime }

    func respond<Request: HistoryRequest>(to request: Request, as queryClass: QueryClass) async throws
        -> Request.Response
    {
        do { return try await node.respond(to: request, as: queryClass) } catch let error as HostUnavailable {
            hasFailed.store(true, ordering: .relaxed)
            throw error
        }
    }
}
