// The query for agents, and its answers, in messages between nodes.

internal import Bytes
internal import SFlow
package import Wire

extension AgentSummary: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(address)
        writer.write(hostName)
        writer.write(statistics)
        writer.write(flow)
        writer.write(counter)
        writer.write(notification)
        writer.write(signed: firstArrival)
        writer.write(signed: lastArrival)
        writer.write(uptimeMilliseconds)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        address = try reader.value()
        hostName = try reader.value()
        statistics = try reader.value()
        flow = try reader.value()
        counter = try reader.value()
        notification = try reader.value()
        firstArrival = try reader.time()
        lastArrival = try reader.time()
        uptimeMilliseconds = try reader.integer()
    }
}

extension AgentQuery: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(agents) }

    package init(from reader: inout WireReader) throws(WireError) { self.init(agents: try reader.value()) }
}
