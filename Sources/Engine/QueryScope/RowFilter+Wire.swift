// Metric names and filters in messages between nodes.

package import MetricCatalogue
package import Wire

/// The name is sent as text, with aliases resolved by the sender: they are a setting of the node that users query. The receiver
/// looks up the columns in the compiled-in catalogue, which settings cannot change except for aliases.
extension MetricName: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(text: name) }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(kept: try reader.text())
    }
}

extension RowFilter: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(conditions) }

    package init(from reader: inout WireReader) throws(WireError) { self.init(conditions: try reader.value()) }
}

extension RowFilter.Condition: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(metric)
        writer.write(patterns)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(metric: try reader.value(), patterns: try reader.value())
    }
}

extension Pattern: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(text: text) }

    package init(from reader: inout WireReader) throws(WireError) { self.init(try reader.text()) }
}
