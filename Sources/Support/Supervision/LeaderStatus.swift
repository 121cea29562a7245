// Whether this process may act for the whole installation: send notifications, mitigate attacks, change definitions.

package struct LeaderStatus: Sendable {
    /// A number that changes whenever this process becomes the leader; nil while it is not.
    package let term: @Sendable () async -> Int?

    package init(term: @escaping @Sendable () async -> Int?) { self.term = term }

    /// A process that needs no election.
    package static let standalone = LeaderStatus { 0 }

    package var isLeader: Bool { get async { await term() != nil } }
}
