// Locates hosts at the edge ports of the configured topology.

package import HostLocation
internal import Queries
internal import QueryDistribution
internal import QueryScope
package import ShardEngine

extension TrafficReader {
    /// The shards have these without the history, for sFlow-RT's topology functions.
    package func edgeObservations(of address: HostAddress, count: Int) async throws -> [HostObservation] {
        let query = HostQuery(agents: .topology, address: address, hostsMax: count)
        return try await queries.gather(query, at: queries.now).latestPerPort.map { found in
            var key = HostObservation.Key(mac: found.host.mac, agent: found.agent, source: found.host.ifIndex)
            key.vlan = found.host.vlan
            key.address = found.host.ipv4 ?? found.host.ipv6
            if case .ip(let ip) = address { key.address = ip }
            return HostObservation(key, at: found.host.arrival)
        }
    }
}
