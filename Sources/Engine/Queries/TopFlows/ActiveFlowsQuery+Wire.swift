// Flow queries and their answers in messages between nodes.

internal import Bytes
package import Wire

extension ActiveFlowsQuery.Mode: WireCodable {}

extension ActiveFlowsQuery: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agents)
        writer.write(text: flow)
        writer.write(maxFlows)
        writer.write(number: minValue)
        writer.write(mode)
        writer.write(keyFilter)
        if mode == .dedup { writer.write(roles) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            agents: try reader.value(), flow: try reader.text(), maxFlows: try reader.value(),
            minValue: try reader.finiteNumber(), mode: try reader.value(), keyFilter: try reader.value())
        if mode == .dedup { roles = try reader.value() }
    }
}
