// An active flow definition in the form that shards use.

package import FlowLanguage

/// A compiled definition with its name. Shared by all shards; replaced, never changed.
package final class ActiveFlow: Sendable {
    package let name: String
    package let compiled: CompiledFlow
    let shape: FlowTable.Shape
    /// Whether there is one table for the agent instead of one per data source (`aggMode: "AGENT"`).
    let combinesSources: Bool
    /// The layout of exported records: see `ExportedFlow`; nil when there are none.
    let exportLayout: String?
    /// Whether the value is a rate, which the flow table computes itself.
    let isRate: Bool
    /// Whether that rate is the definition's only value.
    let isRateAlone: Bool
    /// Whether the definition's flows are logged or exported when they end.
    let makesRecords: Bool
    var isFabricWide: Bool { compiled.definition.isFabricWide }

    package init(name: String, compiled: CompiledFlow) {
        self.name = name
        self.compiled = compiled
        let definition = compiled.definition
        isRate = compiled.valueFunction == .rate
        isRateAlone = isRate && compiled.valuesFunctions.isEmpty
        makesRecords = definition.makesRecords
        shape = FlowTable.Shape(seconds: definition.t, shownCount: definition.n)
        combinesSources = definition.aggMode?.uppercased() == "AGENT"
        exportLayout = ExportedFlow.layout(definition)
    }

    /// The text of a packed key.
    package func keyText(_ key: [UInt8]) -> String {
        // Any bytes are valid values.
        compiled.keyText(unsafe key.span.bytes)
    }

    /// The separator between the components of a key's text.
    package var keySeparator: String { compiled.definition.fs }

    /// Whether values counted for the other definition remain valid for this one.
    func continues(_ other: ActiveFlow) -> Bool {
        self === other || name == other.name && compiled.definition == other.compiled.definition
    }
}
