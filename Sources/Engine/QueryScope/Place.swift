// The agent and data source of a result.

package import AgentRecords
package import Bytes
package import Wire

/// The data source of a value. The order, by agent and then by data source, decides between equal values.
package struct Place: Hashable, Comparable, Sendable {
    package let agent: IPAddress
    package let source: SourceName

    /// The data source of values that belong to the whole fabric.
    package static let fabric = Place(agent: IPAddress(v4: 0), source: .wholeAgent)

    package init(agent: IPAddress, source: SourceName) {
        self.agent = agent
        self.source = source
    }

    package static func < (a: Place, b: Place) -> Bool {
        a.agent != b.agent ? a.agent < b.agent : a.source < b.source
    }
}

extension Place: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agent)
        writer.write(source)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(agent: try reader.value(), source: try reader.value())
    }
}
