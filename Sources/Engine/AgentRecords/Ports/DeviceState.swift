// An agent and its ports, as the network model reads them from a shard.

package import Bytes

package struct DeviceState: Sendable {
    package let agent: IPAddress
    /// Unit: nanoseconds since the Unix epoch.
    package let firstArrival: Int64
    package var lastArrival: Int64
    /// Of its port counters; 0 if unknown. Unit: nanoseconds.
    package var pollingInterval: Int64
    package var hostName: String?
    /// Its node in the configured topology.
    package var node: String?
    /// Whether it is a server rather than a switch or router.
    package var isHost = false
    package var adapters: [NetworkAdapter] = []
    /// Ordered by ifIndex.
    package var ports: [PortState] = []
    /// Indexed like `ports`, or empty.
    package var series: [PacketSeries] = []
    /// Differs once its ports or their neighbors have changed; nil if it was not read from a shard.
    package var revision: DeviceRevision?
    /// Only with all ports.
    package var facts: DeviceFacts?
    /// nil if it has none.
    package var signs: ForwardingSigns?
    /// What the agent calls the ports that the topology names differently, by ifIndex. Assigned names can refer to
    /// either, so it is empty for an agent without those.
    package var reportedPortNames: [UInt32: String] = [:]

    package init(
        agent: IPAddress, firstArrival: Int64, lastArrival: Int64, pollingInterval: Int64, hostName: String? = nil,
        node: String? = nil
    ) {
        self.agent = agent
        self.firstArrival = firstArrival
        self.lastArrival = lastArrival
        self.pollingInterval = pollingInterval
        self.hostName = hostName
        self.node = node
    }

    /// The LLDP neighbors of all ports.
    package var lldpNeighbors: [LLDPNeighbor] { ports.indices.compactMap { ports[$0].details?.lldp.first } }

    /// For an agent that exports sent PFC frames as received ones, and the reverse.
    package mutating func reversePauses() {
        for index in ports.indices {
            guard let old = ports[index].details, let faults = old.faults else { continue }
            ports[index].details = PortState.Details(
                link: old.link, node: old.node, aggregation: old.aggregation, faults: faults.withPausesReversed,
                lldp: old.lldp,
                lacp: old.lacp)
        }
    }
}

/// The coordinator retains one for every port of the fabric, so the properties are ordered to need little padding.
package struct PortState: Sendable {
    /// The port's LAG.
    package struct Aggregation: Hashable, Sendable {
        package let ifIndex: UInt32
        /// LACP system IDs.
        package let actor: MACAddress?, partner: MACAddress?
        /// Whether LACP lets the port carry traffic. False for all members of a bond without LACP.
        package let isDistributing: Bool

        package init(ifIndex: UInt32, actor: MACAddress?, partner: MACAddress?, isDistributing: Bool) {
            self.ifIndex = ifIndex
            self.actor = actor
            self.partner = partner
            self.isDistributing = isDistributing
        }
    }

    /// What most ports do not have.
    package final class Details: Sendable {
        let link: String?, node: String?
        let aggregation: Aggregation?
        let faults: PortFaults?
        /// At most one of each. Arrays are smaller than optionals, and nearly always empty.
        let lldp: [LLDPNeighbor], lacp: [LACPNeighbor]

        package init(
            link: String?, node: String?, aggregation: Aggregation?, faults: PortFaults?, lldp: [LLDPNeighbor],
            lacp: [LACPNeighbor]
        ) {
            self.link = link
            self.node = node
            self.aggregation = aggregation
            self.faults = faults
            self.lldp = lldp
            self.lacp = lacp
        }
    }

    /// The name in the configured topology, or else the one that the agent reports.
    package var name: String?
    package var details: Details?
    package var frames = PortFrames()
    /// Whether a sample has named it as its output. Rarely true by mistake. It fills the padding of `frames`.
    package var isOutput = false
    /// The status is unknown if they have expired.
    package var counters = PortPoll()
    package let ifIndex: UInt32

    package init(
        name: String? = nil, details: Details? = nil, frames: PortFrames = PortFrames(),
        counters: PortPoll = PortPoll(), isOutput: Bool = false, ifIndex: UInt32
    ) {
        self.name = name
        self.details = details
        self.frames = frames
        self.counters = counters
        self.isOutput = isOutput
        self.ifIndex = ifIndex
    }

    /// The configured link that ends at the port or at its LAG.
    package var link: String? { details?.link }
    /// Its node in the configured topology, if the agent has several.
    package var node: String? { details?.node }
    package var aggregation: Aggregation? { details?.aggregation }
    package var faults: PortFaults? { details?.faults }
    package var lldp: LLDPNeighbor? { details?.lldp.first }
    package var lacp: LACPNeighbor? { details?.lacp.first }
}
