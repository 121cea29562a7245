// An acting leader has no promise from a coordinator that has started since it lost the store. So a new process
// advertises no mitigations until no such leader can have provisional ones. PROTECTION.md has the argument.

internal import Clocks
internal import Synchronization

package final class MitigationFence: Sendable {
    private enum State { case probing, closed, open }

    private let state = Mutex(State.probing)
    private let changes = ChangeSignal()

    /// Longer than a probe of coordinators that do not respond.
    private static let probeWaitMax = Duration.seconds(2)

    /// Once it is open, it stays so.
    var isOpen: Bool { state.withLock { $0 == .open } }

    /// Why this coordinator advertises no mitigations; nil if it does.
    package var reason: String? {
        guard !isOpen else { return nil }
        return "a coordinator that does not respond may still mitigate; waiting until half of the workers have joined"
    }

    /// - Parameter record: must have been read after this process has probed the others, and stored the result.
    func note(_ record: ClusterRecord) {
        state.withLock { if $0 != .open { $0 = record.hasSilentCoordinator ? .closed : .open } }
        changes.notify()
    }

    /// A BGP session that began earlier would make the router discard the previous process's mitigations.
    func waitForProbe() async {
        await changes.wait(atMost: Self.probeWaitMax) { state.withLock { $0 != .probing } }
    }

    /// Returns when it is open, or the task is cancelled.
    func waitUntilOpen() async {
        while !isOpen, !Task.isCancelled { await changes.wait(atMost: .seconds(60)) { isOpen } }
    }
}
