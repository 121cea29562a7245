// A stream to whichever coordinator leads.

package import Transport

extension PeerDialer {
    /// Calls `body` with a new stream whenever the last one has ended, until the task is cancelled.
    package func followLeader(
        among coordinators: [PeerAddress], path: String, _ body: (MessageStream) async throws -> Void
    ) async {
        var search = LeaderSearch(coordinators)
        var random = SystemRandomNumberGenerator()
        while !Task.isCancelled {
            let client = client(to: search.target, connectTimeoutSeconds: search.connectTimeoutSeconds)
            let start = ContinuousClock.now
            var failure = PeerError(.closed, "the stream has ended")
            do { try await body(try await client.open(path)) } catch { failure = error as? PeerError ?? failure }
            let pause = search.failed(failure, afterSeconds: (.now - start) / .seconds(1), using: &random)
            await client.close()
            try? await Task.sleep(for: .seconds(pause ?? 0.05))
        }
    }
}
