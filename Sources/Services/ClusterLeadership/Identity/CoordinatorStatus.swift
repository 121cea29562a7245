// A coordinator of the cluster as this one sees it, for users.

package struct CoordinatorStatus: Hashable, Sendable {
    package enum State: String, Sendable {
        case up
        /// Only the leader knows the state of the others, and a new leader first gives them time to connect.
        case unknown
        /// It has lost its connection to the leader without having stopped in an orderly way.
        case gone
    }

    package let name: String
    /// The address of its cluster port.
    package let address: String
    /// The program's version.
    package let version: String
    package let state: State
    /// The time for which the leader has had no connection from it; nil if it has one, and on other coordinators.
    package let silence: Duration?
}
