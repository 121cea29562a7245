// A background job: what it does, when, and on which node. A `Supervisor` runs it.

package import Clocks

package struct Job: Sendable {
    package struct Options: OptionSet, Sendable {
        package let rawValue: UInt8

        package init(rawValue: UInt8) { self.rawValue = rawValue }

        /// Runs only on a single server or the leading coordinator.
        package static let leaderOnly = Options(rawValue: 1)
        /// Evaluates received data, so a replay runs it on the capture's time.
        package static let followsData = Options(rawValue: 2)
    }

    package let name: String
    package let options: Options
    /// The pause after a run; nil for a job that runs continuously.
    package var pause: (@Sendable (JobStatus) -> Duration)?
    /// Called instead of a run while another coordinator leads, and between two leader terms. It discards the state of
    /// a term.
    package var onStandby: @Sendable () async -> Void = {}
    /// Called after the last run. It waits for work that the runs have left in progress.
    package var onStop: @Sendable () async -> Void = {}
    /// Whether a run would certainly do nothing. Most such runs are omitted, which saves the switches between threads.
    /// The timer thread calls it, so it must not block.
    package var isIdle: @Sendable () -> Bool = { false }
    package var run: @Sendable (JobClock) async throws -> Void

    /// A job that runs at the start and then after each pause, also if it has failed.
    package init(
        _ name: String, every pause: Duration, _ options: Options = [],
        run: @escaping @Sendable (JobClock) async throws -> Void
    ) {
        self.name = name
        self.options = options
        self.pause = { _ in pause }
        self.run = run
    }

    /// A job that runs until it is cancelled. If it ends earlier, it is restarted with backoff.
    package init(continuous name: String, run: @escaping @Sendable (JobClock) async throws -> Void) {
        self.name = name
        self.run = run
        options = []
    }
}

/// Why a run has failed, for the log and the job's status.
package struct JobError: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

package struct JobStatus: Sendable {
    package enum State: String, Sendable { case idle, running, standby, stopped }

    package let name: String
    package let isLeaderOnly: Bool
    package internal(set) var state = State.idle
    /// Runs that have ended, and those among them that have failed.
    package internal(set) var runs = 0, failures = 0
    /// The start of the latest run. Unit: nanoseconds since the Unix epoch.
    package internal(set) var lastRun: Int64?
    /// The duration and the error of the latest run that has ended.
    package internal(set) var lastDuration: Duration?, error: String?
}
