// The query for data sources, and its answers, in messages between nodes.

internal import Bytes
internal import SFlow
package import Wire

extension DataSourceSummary: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agent)
        writer.write(source)
        writer.write(interfaceName)
        for count in [samples, lost, drops] { writer.write(unsigned: count) }
        writer.write(samplingRate)
        writer.write(number: effectiveSamplingRate)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            agent: try reader.value(), source: try reader.value(), interfaceName: try reader.value(),
            samples: try reader.unsigned(), lost: try reader.unsigned(), drops: try reader.unsigned(),
            samplingRate: try reader.integer(), effectiveSamplingRate: try reader.finiteNumber())
    }
}

extension DataSourceQuery: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(agents) }

    package init(from reader: inout WireReader) throws(WireError) { self.init(agents: try reader.value()) }
}
