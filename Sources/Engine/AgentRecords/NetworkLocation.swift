// How ports and devices are referred to outside the graph.

package import Bytes
package import Wire

package struct SwitchPort: Hashable, Comparable, Sendable {
    package let agent: IPAddress
    package let ifIndex: UInt32

    package init(_ agent: IPAddress, _ ifIndex: UInt32) { (self.agent, self.ifIndex) = (agent, ifIndex) }

    package func _rawHashValue(seed: Int) -> Int { agent._rawHashValue(seed: seed ^ Int(ifIndex) << 32) }

    package static func < (a: SwitchPort, b: SwitchPort) -> Bool { (a.agent, a.ifIndex) < (b.agent, b.ifIndex) }
}

extension SwitchPort: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agent)
        writer.write(ifIndex)
    }

    package init(from reader: inout WireReader) throws(WireError) { self.init(try reader.value(), try reader.value()) }
}

/// A port, or a whole device.
package struct NetworkLocation: Hashable, Sendable, CustomStringConvertible {
    package let agent: IPAddress?
    package let node: String
    package var ifIndex: UInt32?
    package var port: String?
    /// For a LAG without a name. It changes with the members, so it is not part of the location's identity.
    package var label: String?

    package init(agent: IPAddress?, node: String, ifIndex: UInt32? = nil, port: String? = nil) {
        self.agent = agent
        self.node = node
        self.ifIndex = ifIndex
        self.port = port
    }

    package var description: String { (label ?? port).map { "\(node) \($0)" } ?? node }

    package static func == (a: NetworkLocation, b: NetworkLocation) -> Bool {
        a.agent == b.agent && a.ifIndex == b.ifIndex && a.node == b.node && a.port == b.port
    }

    package func hash(into hasher: inout Hasher) {
        hasher.combine(agent)
        hasher.combine(ifIndex)
        hasher.combine(node)
    }
}
