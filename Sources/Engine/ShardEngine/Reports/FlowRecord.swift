// Records of logged and exported flows.

package import AgentRecords
package import Bytes
package import FlowLanguage

/// A flow that has ended or reached its longest duration; with `flowStart`, one that has begun.
package struct FlowRecord: Hashable, Sendable {
    /// Name of the definition.
    package var name: String
    package var agent: IPAddress
    package var source: SourceName
    package var flowKey: String
    /// Value over the whole record: a total where the definition's value is a rate.
    package var value: Double
    package var values: [Double]
    /// Arrival of the first and of the last sample. Unit: nanoseconds since the Unix epoch.
    package var start: Int64
    package var end: Int64
    /// Whether the record is for clients of the REST API. Some definitions are followed for flow collectors only.
    package var isLogged: Bool
    /// Data for flow collectors; nil where none is configured.
    package var exported: ExportedFlow?

    package init(
        name: String, agent: IPAddress, source: SourceName, flowKey: String, value: Double, values: [Double],
        start: Int64, end: Int64, isLogged: Bool = true, exported: ExportedFlow? = nil
    ) {
        self.name = name
        self.agent = agent
        self.source = source
        self.flowKey = flowKey
        self.value = value
        self.values = values
        self.start = start
        self.end = end
        self.isLogged = isLogged
        self.exported = exported
    }
}

/// The data that flow collectors need beside the record's text.
package struct ExportedFlow: Hashable, Sendable {
    /// The names of the definition's keys and values. This distinguishes records from those of an earlier definition of
    /// the same name, whose keys may have had another order.
    package var layout: String
    /// The flow's packed key.
    package var key: [UInt8]

    package init(layout: String, key: [UInt8]) {
        self.layout = layout
        self.key = key
    }

    /// The layout of a definition's records; nil when they are not exported.
    package static func layout(_ definition: FlowDefinition) -> String? {
        guard !definition.ipfixCollectors.isEmpty else { return nil }
        let names = definition.exportedNames
        return names.keys.joined(separator: ",") + " " + names.values.joined(separator: ",")
    }
}
