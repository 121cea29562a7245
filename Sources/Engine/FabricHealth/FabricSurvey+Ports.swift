// What the survey knows about a port that samples, for the coverage of topologies.

package import Bytes
internal import ShardEngine

extension FabricSurvey {
    package func isServer(_ agent: IPAddress) -> Bool {
        inventory.indexOfAgent[agent].map { inventory.devices[$0].isHost } ?? false
    }

    /// Whether a discovered link ends at the port or at its LAG.
    package func hasDiscoveredLink(_ agent: IPAddress, _ ifIndex: UInt32) -> Bool {
        inventory.endpoint(agent, ifIndex).flatMap(confirmedLink) != nil
    }
}
