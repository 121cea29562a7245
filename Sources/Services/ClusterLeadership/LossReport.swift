// A former leader reports how many of its records the new leader lacks, because clients read the statistics of the
// leader.

internal import ClusterRPC
internal import ShardEngine
internal import Transport

enum LossReport {
    /// An `Outbox` without records up, a confirmation down.
    static let path = "/weir/losses"
    private static let deadline = Duration.seconds(10)

    /// Tries once, so that nothing is counted twice.
    static func send(_ losses: Outbox, to leader: PeerClient) async {
        guard let stream = try? await leader.open(path, sending: losses, within: deadline) else { return }
        _ = try? await stream.receive(Bool.self, within: deadline)
    }

    static func receive(_ stream: MessageStream, into sequencer: EventSequencer) async throws {
        guard let losses = try await stream.receive(Outbox.self) else { return }
        sequencer.add(Outbox(eventsLost: losses.eventsLost, flowsLost: losses.flowsLost), taken: {})
        try await stream.send(true)
    }
}
