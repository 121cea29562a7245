// Whether the work for a coordinator's request advances. Only then does the worker extend the request's deadline.

internal import ClusterRPC
private import Synchronization
internal import Transport

final class RequestProgress: Sendable {
    /// nil for a request of this process.
    @TaskLocal static var current: RequestProgress?

    private let hasAdvanced = Atomic(false)
    private let isAssumed = Atomic(false)

    func note() { hasAdvanced.store(true, ordering: .relaxed) }

    /// For the rest of a request that ends by itself if it stalls.
    func assume() { isAssumed.store(true, ordering: .relaxed) }

    /// Whether there has been any since the last call.
    fileprivate func take() -> Bool {
        hasAdvanced.exchange(false, ordering: .relaxed) || isAssumed.load(ordering: .relaxed)
    }
}

extension MessageStream {
    /// Sends keepalives as long as `body` makes progress.
    func reportingProgress<Value: Sendable>(of body: @escaping @Sendable () async throws -> Value) async throws -> Value
    {
        let progress = RequestProgress()
        return try await sendingKeepalives(if: progress.take) {
            try await RequestProgress.$current.withValue(progress, operation: body)
        }
    }
}
