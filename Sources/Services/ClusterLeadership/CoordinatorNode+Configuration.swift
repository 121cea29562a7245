// The settings of a coordinator.

package import ActiveDefinitions
package import ClusterStore
package import Definitions
package import Membership
package import Supervision

extension CoordinatorNode {
    package struct Configuration: Sendable {
        package var candidate: Candidate
        /// The program's version, for users.
        package var version = ""
        /// If the store has this cluster ID, it is a copy that gets a new one.
        package var adoptedID: ClusterID?
        /// Follows the store.
        package var outbound: OutboundGate = OutboundGate(isOpen: nil)
        /// A leader replaces the numbers of shards and replicas in `membership` and `terms` with these.
        package var layout = ClusterLayout()
        package var membership: Membership.Configuration
        package var terms: ClusterTerms
        /// Definitions that are applied to the stored ones whenever this coordinator becomes the leader.
        package var define: DefineFile?
        /// The topology of the simulated network, used when an ingest node sends it and no topology was defined.
        package var demoTopology: @Sendable () throws -> Definition

        package init(
            candidate: Candidate, membership: Membership.Configuration, terms: ClusterTerms, define: DefineFile?,
            demoTopology: @escaping @Sendable () throws -> Definition
        ) {
            self.demoTopology = demoTopology
            self.define = define
            self.candidate = candidate
            self.membership = membership
            self.terms = terms
        }

        func resolved(stored map: ShardMap?) -> (Membership.Configuration, ClusterTerms) {
            var (membership, terms) = (membership, terms)
            (terms.shardCount, terms.replicas) = (layout.shardCount(stored: map), layout.replicas(stored: map))
            (membership.shardCount, membership.replicas) = (terms.shardCount, terms.replicas)
            return (membership, terms)
        }
    }
}
