// A selection of ports that changes over time. Ports have the agent address and the ifIndex of each time, as in the
// history, so a later move or renumbering cannot change what was selected.

package import Bytes
package import Wire

package struct DatedSelection: Hashable, Sendable {
    /// The ports that are selected at any time.
    package private(set) var ports: [IPAddress: PortSet]
    /// Only the agents whose selection changes have an entry.
    package private(set) var changes: [IPAddress: PortTimelines<Bool>]

    package init(_ ports: [IPAddress: PortSet] = [:], changes: [IPAddress: PortTimelines<Bool>] = [:]) {
        self.ports = ports
        self.changes = changes
    }

    package subscript(agent: IPAddress) -> PortTimelines<Bool> {
        get { changes[agent] ?? ports[agent].map(PortTimelines.init(always:)) ?? .never }
        set {
            let selected = newValue.ports
            ports[agent] = selected.isEmpty ? nil : selected
            changes[agent] = newValue.changeTimes.isEmpty ? nil : newValue
        }
    }

    package func ports(of agent: IPAddress, at time: Int64) -> PortSet {
        changes[agent]?.mapTimelines { Dated($0[time]) }.ports ?? ports[agent] ?? PortSet()
    }
}

extension DatedSelection: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(ports)
        writer.write(changes)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        ports = try reader.value()
        changes = try reader.value()
    }
}
