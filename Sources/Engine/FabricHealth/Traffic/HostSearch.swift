// Picks a host's switch port among all ports that have received its packets. Links are only one clue, so no topology is needed.

package import Bytes
package import JSON
internal import ShardEngine

/// Packets from the host that a port has received.
package struct HostObservation: Sendable {
    let agent: IPAddress
    let ifIndex: UInt32
    let mac: MACAddress
    let vlan: UInt16?
    let address: IPAddress?
    /// Whether the packets have passed a router, whose MAC address `mac` then is.
    let isRouted: Bool
    /// Unit: nanoseconds since the Unix epoch.
    let seen: Int64

    /// - Parameter ttl: nil for ARP, or if unknown.
    package init(agent: IPAddress, ifIndex: UInt32, mac: MACAddress, vlan: UInt16?, address: IPAddress?, ttl: Int?, seen: Int64) {
        self.agent = agent
        self.ifIndex = ifIndex
        self.mac = mac
        self.vlan = vlan
        self.address = address
        self.seen = seen
        isRouted = ttl.map { $0 != 255 && $0.nonzeroBitCount > 1 } ?? false
    }
}

extension FabricSurvey {
    /// The most likely locations, the latest first. There are several for a multihomed host, or for one that has moved.
    /// - Parameter byMAC: whether a MAC address was searched. Routed packets then show a router's own port.
    package func hostLocations(_ observations: [HostObservation], byMAC: Bool) -> JSONValue {
        // Lower is better: packets that no router has forwarded, at a port without a link, that has a single neighbor.
        func rank(_ observation: HostObservation) -> Int? {
            guard let end = inventory.endpoint(observation.agent, observation.ifIndex) else { return nil }
            if inventory.devices[end.device].isHost { return nil }
            let leadsToSwitch = link(at: end)?.peer.map { !inventory.devices[$0.device].isHost } ?? false
            let isShared = inventory[end].map { $0.frames.previous.remote.bits != 0 && $0.frames.previous.remote != $0.frames.pair.remote }
            return (observation.isRouted && !byMAC ? 4 : 0) + (leadsToSwitch ? 2 : 0) + (isShared == true ? 1 : 0)
        }
        let ranks = observations.map(rank), best = ranks.compactMap { $0 }.min()
        var listed: Set<[String]> = []
        let found = zip(observations, ranks).filter { $1 != nil && $1 == best }.map(\.0)
            .ordered { ($1.seen, $0.agent, $0.ifIndex) < ($0.seen, $1.agent, $1.ifIndex) }
            .filter { listed.insert([$0.agent.description, "\($0.ifIndex)", $0.mac.description, "\($0.vlan ?? 0)"]).inserted }
        return .array(
            found.prefix(100).map { observation in
                let isOwnMAC = byMAC || !observation.isRouted, address = byMAC && observation.isRouted ? nil : observation.address
                let owner = inventory.devices.first { device in
                    device.agent == address || isOwnMAC && device.adapters.contains { $0.mac == observation.mac }
                }
                let lldp = inventory[Endpoint(device: inventory.indexOfAgent[observation.agent] ?? 0, ifIndex: observation.ifIndex)]?.lldp
                let isAttached = (best ?? 0) < 2
                return .members([
                    "location": inventory.location(agent: observation.agent, ifIndex: observation.ifIndex).json,
                    "attached": .bool(isAttached),
                    (isOwnMAC ? "mac" : "routerMac"): .string(observation.mac.description),
                    "vlan": observation.vlan.map { .count(Int($0)) },
                    "address": address.map { .string($0.description) },
                    "name": (owner?.hostName ?? (best == 0 ? lldp?.systemName : nil)).map(JSONValue.string),
                    "lastSeen": .time(observation.seen),
                ])
            })
    }
}
