// The leader opens the `MitigationFence` of new coordinators, including its own.

internal import ActiveDefinitions
internal import Clocks
internal import Logging

extension CoordinatorNode {
    private static let fenceInterval = Duration.milliseconds(200)
    /// From a worker's departure: 3 s until an acting leader misses it, 3.5 s until a standby misses that leader's
    /// updates, and a margin.
    private static let reversionTime = Duration.seconds(8)

    /// Runs until the task is cancelled.
    /// - Parameter workerCount: of the map that this leader has found.
    func openFences(as leader: ClusterLeader, workerCount: Int) async {
        // A cluster without workers has no acting leader.
        if !mandate.fence.isOpen, workerCount > 0 {
            await outlastActingLeader(as: leader, workersMin: (workerCount + 1) / 2)
        }
        await JobClock.machine.every(Self.fenceInterval) {
            if roster.record.hasSilentCoordinator, mandate.mayWrite { try? await registry.dismissSilentCoordinators() }
        }
    }

    /// Returns when an acting leader has lacked a majority for long enough, or the fence is open.
    private func outlastActingLeader(as leader: ClusterLeader, workersMin: Int) async {
        var deadline: ContinuousClock.Instant?
        while !mandate.fence.isOpen, !Task.isCancelled {
            if deadline == nil, await leader.workerCount >= workersMin { deadline = .now + Self.reversionTime }
            if let deadline, deadline <= .now { return }
            await JobClock.machine.sleep(Self.fenceInterval)
        }
    }

    func advertiseMitigationsOncePermitted() async {
        await mandate.fence.waitForProbe()
        if roster.record.hasSilentCoordinator, !mandate.fence.isOpen {
            logger.notice("A registered coordinator does not respond; mitigations wait for the leader's permission")
        }
        await mandate.fence.waitUntilOpen()
        if !Task.isCancelled { await definitions.updateOutputs() }
    }
}
