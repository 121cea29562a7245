// The last names that one source knows of some ports.

internal import AgentCoverage
internal import Bytes
internal import Labels
internal import QueryScope
package import Wire

package struct PortName: Equatable, Sendable {
    /// From sFlow or SNMP.
    package var own: String?
    var assigned: String?
}

struct PortNamesRequest: HistoryRequest {
    /// With their current addresses and ifIndexes.
    let ports: [PortID]
    let identities: IdentityHistory

    static let number: UInt8 = 67
    static let needsMemory = false

    var namedAgents: AgentSelector? { .listed(addresses: Set(ports.map(\.agent)), names: []) }

    /// The result is indexed like the ports.
    func respond(_ context: ScanContext) -> [PortName] {
        let recorded = DatedPorts(context, identities: identities)
        return ports.map { port in
            let own: String? = recorded.name(of: port)
            let assigned: String? = context.assignedNames[port.agent]?.name(ofPort: port.ifIndex, ownNames: [own])
            return PortName(own: own, assigned: assigned)
        }
    }
}

// MARK: Messages

extension PortName: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(own)
        writer.write(assigned)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(own: try reader.value(String?.self), assigned: try reader.value(String?.self))
    }
}

extension PortNamesRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(ports)
        writer.write(identities)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(ports: try reader.value(), identities: try reader.value())
    }
}
