// A link whose ends are matched with agents' ports.

package import Bytes
internal import NetworkTopology
internal import ShardEngine

package struct FabricLink: Sendable {
    package var name: String
    /// One or two, in ascending order. A configured link has one if its other end is not monitored.
    package let ends: [Endpoint]
    /// Of a discovered link.
    package var evidence: [LinkEvidence] = []

    package init(name: String, ends: [Endpoint], evidence: [LinkEvidence] = []) {
        self.name = name
        self.ends = ends
        self.evidence = evidence
    }

    /// Of a link that is not configured.
    package static func name(_ ends: [NetworkLocation]) -> String {
        ends.map { "\($0.node):\($0.port ?? "")" }.joined(separator: "-")
    }
}

package struct LinkEvidence: Sendable {
    /// From the most to the least reliable.
    package enum Kind: String, Sendable {
        case lldpMIB = "lldp-mib"
        case lldp, lacp, lag, mac, adapter, counters, inventory
    }

    package let kind: Kind
    /// Unit: nanoseconds since the Unix epoch.
    package var seen: Int64
    /// MAC addresses or LACP system IDs of the link's ends, in their order; empty for LLDP.
    package var addresses: [MACAddress] = []
    package var samples: Int?
}

extension Inventory {
    /// The configured links at a port, or at the members of a LAG.
    package func configuredLinkNames(at end: Endpoint) -> [String] { physicalPorts(end).compactMap { self[$0]?.link } }

    /// The links of the configured topology that have a monitored end, by name.
    func configuredLinks(_ topology: Topology) -> [FabricLink] {
        var ports: [String: [Endpoint]] = [:]
        for (index, device) in devices.enumerated() where device.node != nil {
            for port in device.ports.indices {
                guard let link = device.ports[port].link else { continue }
                ports[link, default: []].append(Endpoint(device: index, ifIndex: device.ports[port].ifIndex))
            }
        }
        return topology.links.compactMap { link in
            let found = ports[link.name] ?? []
            let ends = [link.end1, link.end2].compactMap { end in
                endpoint(
                    among: found.filter { endpoint in
                        guard let port = self[endpoint], port.node ?? devices[endpoint.device].node == end.node else {
                            return false
                        }
                        return link.end1.node != link.end2.node || port.name == end.port
                    })
            }
            return ends.isEmpty ? nil : FabricLink(name: link.name, ends: ends.ordered())
        }
    }

    /// The one end that the ports of a link at one node form.
    private func endpoint(among ports: [Endpoint]) -> Endpoint? {
        guard ports.count > 1 else { return ports.first }
        let physical = ports.filter { lags[$0] == nil }
        // After a change of ifIndex, the old interface remains for a while.
        guard let newest = physical.max(by: { counters($0)?.polled ?? 0 < counters($1)?.polled ?? 0 }),
            let port = self[newest]
        else {
            return ports.first
        }
        let lag = logicalPort(port, of: newest.device)
        return physicalPorts(lag).allSatisfy(physical.contains) ? lag : newest
    }
}
