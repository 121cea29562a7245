// Where a condition is. Addresses and ports become text in JSON and in labels, and are parsed only when a stored
// incident is loaded.

package import Bytes

/// The data source of a condition: usually a port, but a threshold can also be on a VLAN, a host or a custom metric.
package struct AlertDataSource: Hashable, Sendable, CustomStringConvertible {
    /// Its name in labels and JSON, such as `4`, `2.1` or `web`.
    package let description: String
    /// nil unless it is a port.
    package let ifIndex: UInt32?

    package init(ifIndex: UInt32) {
        description = String(ifIndex)
        self.ifIndex = ifIndex
    }

    /// Any name that is a number denotes a port, because a stored incident has only the name.
    package init(name: String) {
        description = name
        ifIndex = UInt32(name)
    }
}

/// A port, a switch, or something without an agent, such as a GPU job or Weir itself.
package struct AlertLocation: Equatable, Sendable {
    package var agent: IPAddress?
    /// The name of the switch.
    package var node: String?
    package var dataSource: AlertDataSource?
    /// The name of the port.
    package var port: String?

    package init(
        agent: IPAddress? = nil, node: String? = nil, dataSource: AlertDataSource? = nil, port: String? = nil
    ) {
        self.agent = agent
        self.node = node?.shortened(to: 256)
        self.dataSource = dataSource
        self.port = port?.shortened(to: 256)
    }

    /// Parses the fields of a stored incident.
    init(storedAgent agent: String?, node: String?, dataSource: String?, port: String?) {
        let address: IPAddress? = agent.flatMap { IPAddress($0) }
        self.init(agent: address, node: node, dataSource: dataSource.map(AlertDataSource.init(name:)), port: port)
    }

    /// nil unless it is a port.
    package var ifIndex: UInt32? { dataSource?.ifIndex }

    /// The name of the switch, or else its address.
    var deviceName: String? { node ?? agent?.description }
}
