// How nodes send each other what they have dropped: as a message, and as a header field.

package import Wire

extension Dropped: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(unsigned: agents)
        writer.write(unsigned: flows)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(agents: try reader.unsigned(), flows: try reader.unsigned())
    }
}

extension Dropped {
    /// The form of the header `Weir-Dropped`: `agents=12, flows=3400`.
    package var text: String { "agents=\(agents), flows=\(flows)" }

    package init?(text: String) {
        let words = text.split(separator: ",").map { $0.split(separator: "=") }
        guard words.count == 2, words.allSatisfy({ $0.count == 2 }), let agents = UInt64(words[0][1]),
            let flows = UInt64(words[1][1])
        else { return nil }
        self.init(agents: agents, flows: flows)
    }
}
