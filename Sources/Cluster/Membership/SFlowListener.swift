// Where a process receives sFlow. Ingest nodes report it to the leader, which shows it to users who configure their
// switches.

package import Bytes
package import Wire

package struct SFlowListener: Hashable, Sendable {
    /// The address that it is bound to, or else those of its machine.
    package let addresses: [IPAddress]
    package let port: Int

    private static let addressesMax = 16

    package init(addresses: [IPAddress], port: Int) {
        self.addresses = Array(addresses.prefix(SFlowListener.addressesMax))
        self.port = port
    }
}

extension SFlowListener: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(addresses)
        writer.write(port)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        addresses = try reader.value()
        port = try reader.value()
        guard addresses.count <= SFlowListener.addressesMax, (0...65_535).contains(port) else {
            throw reader.fault(.badValue)
        }
    }
}
