// The identity of this process, which all of its streams present and check.

package import Clocks
package import Membership
internal import Synchronization

package final class LocalIdentity: Sendable {
    package let incarnation: UInt64
    /// Notified when `cluster` has changed.
    package let changes = ChangeSignal()
    private let state: Mutex<(node: NodeIdentity, fieldValue: String)>

    package init(_ role: NodeIdentity.Role, cluster: ClusterIdentity = ClusterIdentity()) {
        incarnation = .random(in: 1 ... .max)
        let node = NodeIdentity(role: role, incarnation: incarnation, cluster: cluster)
        state = Mutex((node, node.fieldValue))
    }

    package var node: NodeIdentity { state.withLock { $0.node } }
    package var cluster: ClusterIdentity { node.cluster }
    /// Whether this node has led, or a leader has admitted it.
    package var hasKnownLeader: Bool { !cluster.tokens.isEmpty }
    var fieldValue: String { state.withLock { $0.fieldValue } }

    package func setName(_ name: String) { updateNode { $0.name = name } }

    package func update(_ change: (inout ClusterIdentity) -> Void) { updateNode { change(&$0.cluster) } }

    private func updateNode(_ change: (inout NodeIdentity) -> Void) {
        let hasChanged = state.withLock { state in
            var node = state.node
            change(&node)
            guard node != state.node else { return false }
            state = (node, node.fieldValue)
            return true
        }
        if hasChanged { changes.notify() }
    }
}
