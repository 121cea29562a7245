// Serves a coordinator's request to this worker's history. The scan stops when the coordinator closes the stream.

internal import ClusterRPC
internal import History
internal import HistoryMessages
internal import NIOCore
internal import QueryScope
internal import Supervision
internal import Transport
internal import Wire

struct HistoryResponder {
    let stream: MessageStream
    let node: any HistoryNode

    func answer() async throws {
        guard let message: AnyHistoryRequest = try await stream.receive() else { return }
        try await withThrowingTaskGroup(of: Void.self) { [stream, node] group in
            group.addTask {
                try await HistoryResponder.respond(to: message.request, as: message.queryClass, from: node, on: stream)
            }
            group.addTask { _ = try await stream.receive() }
            defer { group.cancelAll() }
            try await group.next()
        }
    }

    private static func respond<Request: HistoryRequest>(
        to request: Request, as queryClass: QueryClass, from node: any HistoryNode, on stream: MessageStream
    )
        async throws
    {
        // A large response also takes long to encode.
        let message = try await stream.reportingProgress {
            try await reply(to: request, as: queryClass, from: node).encoded(.tagged)
        }
        try await stream.send(ByteBuffer(bytes: message))
        // Cancelling the other task resets the stream, so wait until the coordinator has the response and closes it.
        try await Task.sleep(for: .seconds(60))
    }

    private static func reply<Request: HistoryRequest>(
        to request: Request, as queryClass: QueryClass, from node: any HistoryNode
    ) async throws
        -> Answer<HistoryReply<Request.Response>>
    {
        do {
            let meter = CPUMeter()
            let response = try await CPUMeter.$current.withValue(meter) {
                try await node.respond(to: request, as: queryClass)
            }
            return .part(.response(response, scanNanoseconds: meter.scanNanoseconds.first))
        } catch let error as HistoryError {
            return .part(.failure(error))
        } catch let error as HostUnavailable {
            return .refused(error.why)
        }
    }
}
