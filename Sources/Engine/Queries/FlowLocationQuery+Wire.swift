// The query for a flow's locations, and its answers, in messages between nodes.

package import Wire

extension FlowLocationQuery: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agents)
        writer.write(text: flow)
        writer.write(text: keyText)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(agents: try reader.value(), flow: try reader.text(), keyText: try reader.text())
    }
}

extension FlowLocation: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(place)
        writer.write(reading)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(place: try reader.value(), reading: try reader.value())
    }
}
