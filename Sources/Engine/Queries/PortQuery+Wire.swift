// The query for ports, and its answers, in messages between nodes.

internal import AgentRecords
internal import Bytes
package import Wire

extension PortSummary: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agent)
        writer.write(ifIndex)
        writer.write(interfaceName)
        writer.write(text: node)
        writer.write(port)
        writer.write(link)
        writer.write(portClass == .core)
        writer.write(isUp)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            agent: try reader.value(), ifIndex: try reader.value(), interfaceName: try reader.value(),
            node: try reader.text(),
            port: try reader.value(), link: try reader.value(), portClass: try reader.value() ? .core : .edge,
            isUp: try reader.value())
    }
}

extension PortQuery: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(agents) }

    package init(from reader: inout WireReader) throws(WireError) { self.init(agents: try reader.value()) }
}
