// Value maps as users define them.

package import JSON

/// A map as configured: labels, each with the exact texts of the key values that it replaces.
package struct ValueMapDefinition: DefinitionValue, Hashable {
    /// Values in the form of flow keys: decimal numbers; MAC addresses as twelve upper-case digits. If a value has several
    /// labels, keys show the first of them, and filters match any.
    package let labels: [LabelledList<String>]

    package var itemCount: Int { labels.reduce(0) { $0 + $1.items.count } }

    /// Parses `{"web":["80","443"],…}`; numbers need no quotes.
    package init(json: JSONValue, _: inout [DefinitionWarning]) throws(DefinitionError) {
        labels = try readLabelledLists(json, what: "an object such as {\"web\":[\"80\",\"443\"]}") {
            text, _ throws(DefinitionError) in text
        }
    }

    /// The form of `GET /map/NAME/json`.
    package var json: JSONValue { labels.json }
}
