// The rules that name an agent's node, ports and links, from the topology and from what the agent reports. Queries
// (`AgentView`), flow keys (`SampleNames`) and history scans differ only in where they find the reported names.

package import Bytes
package import NetworkTopology

package struct AgentNaming: Sendable {
    /// nil when the agent is not in the topology.
    package let node: String?
    private var ports: NodePorts?

    /// - Parameter hostName: evaluated only when the address leads to no node.
    package init(_ agent: IPAddress, hostName: @autoclosure () -> String?, in topology: Topology) {
        let name = !topology.isEmpty && topology.node(of: agent, hostName: nil) == nil ? hostName() : nil
        node = topology.node(of: agent, hostName: name)?.name
        ports = topology.ports(of: agent, hostName: name)
    }

    /// Whether the topology finds some of the agent's ports by name.
    package var needsMatching: Bool { ports?.dependsOnNames ?? false }

    /// The same, but it also finds the ports that the topology names differently from the agent.
    package func matching(_ interfaces: @autoclosure () -> [NamedInterface]) -> AgentNaming {
        var naming = self
        naming.ports?.match(interfaces())
        return naming
    }

    /// The name that the topology gives the ifIndex, or else the one that the agent reports.
    package func portName(_ ifIndex: UInt32, reported: @autoclosure () -> String?) -> String? {
        ports?.place(numbered: ifIndex)?.port ?? reported()
    }

    /// Its node differs from `node` where several nodes share the agent's address, as the bridges of an Open vSwitch
    /// host do.
    package func port(_ ifIndex: UInt32, reported: String?) -> (node: String?, name: String?) {
        let place = ports?.place(ifIndex: ifIndex, ifName: reported)
        return (place?.node ?? node, place?.port ?? reported)
    }

    /// The link that ends at the interface, or else at its LAG.
    package func link(
        _ ifIndex: UInt32, reported: @autoclosure () -> String?, linksOfLAGs: @autoclosure () -> [UInt32: String]
    ) -> String? {
        guard let ports else { return nil }
        return ports.linkName(ifIndex: ifIndex, ifName: reported()) ?? linksOfLAGs()[ifIndex]
    }

    /// The links of aggregates and their members, by ifIndex.
    package func links(ofLAGs lags: @autoclosure () -> [[UInt32]], reported: (_ ifIndex: UInt32) -> String?) -> [UInt32:
        String]
    {
        guard let ports else { return [:] }
        return ports.links(ofLAGs: lags(), name: reported)
    }
}

/// Whether a port faces hosts or other switches.
package enum PortClass: Hashable, Sendable {
    /// An interface of an agent in the topology that is not an end of a link.
    case edge
    /// An end of a link, or another interface of the same LAG.
    case core
}
