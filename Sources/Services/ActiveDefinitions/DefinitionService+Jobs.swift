// The periodic work on definitions.

internal import Clocks
internal import Definitions
package import Supervision

extension DefinitionService {
    /// Reopens the address databases if they were replaced.
    package nonisolated var addressDatabaseJob: Job {
        Job("address-databases", every: .seconds(60)) { _ in try await self.reopenFiles() }
    }

    /// Removes routes and rules that have expired. It is not leader-only: a leader that has lost the store must still
    /// withdraw those of scripts.
    /// - Parameter connected: names of the BGP neighbours with a session.
    package nonisolated func expiryJob(connected: @escaping @Sendable () async -> Set<String>) -> Job {
        Job("route-expiry", every: .seconds(1)) { clock in
            guard await !self.isFollower else { return }
            guard await !self.active.removals(at: Double(clock.now()) / 1e9, connected: connected()).isEmpty else {
                return
            }
            try await self.inTurn { service in
                // Checked again: a route that was added meanwhile may be for a session that did not exist before.
                let connected = await connected()
                try await service.remove(service.current.removals(at: Double(clock.now()) / 1e9, connected: connected))
            }
        }
    }
}
