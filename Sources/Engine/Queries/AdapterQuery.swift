// The query for the names of hosts and the MAC addresses of their network adapters.

package import Bytes
internal import QueryScope
package import ShardEngine
package import Wire

package struct HostInterfaces: Sendable {
    package let agent: IPAddress
    package let name: String
    package let macs: [MACAddress]
    /// Whether samples show that it forwards the packets of other machines.
    package let isSwitch: Bool
}

package struct AdapterQuery: GatheredQuery {
    package static let number: UInt8 = 63

    package init() {}
    package init(from reader: inout WireReader) {}
    package func encode(into writer: inout WireWriter) {}

    package func answer(of shards: [Shard], at instant: Instant) -> [HostInterfaces] {
        shards.views(of: .all, at: instant).compactMap { view in
            view.hostName.map {
                HostInterfaces(
                    agent: view.agent.address, name: $0, macs: view.adapterMACs, isSwitch: view.isKnownSwitch)
            }
        }
    }

    package func sorted(_ answer: [HostInterfaces]) -> [HostInterfaces] { answer.ordered { $0.agent < $1.agent } }
}

extension HostInterfaces: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agent)
        writer.write(name)
        writer.write(macs.map(\.bits))
        writer.write(isSwitch)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            agent: try reader.value(), name: try reader.value(),
            macs: try reader.value([UInt64].self).map { MACAddress($0) },
            isSwitch: try reader.value())
    }
}
