// An address group as configured: labels with their prefixes, in order. The flow language builds the look-up tree from it.

package import Bytes
package import JSON

package struct AddressGroupDefinition: DefinitionValue, Hashable {
    /// If a prefix has several labels, keys show the first of them, and filters match any.
    package let labels: [LabelledList<AddressPrefix>]

    package var itemCount: Int { labels.reduce(0) { $0 + $1.items.count } }

    /// Reads `{"private":["10.0.0.0/8","FC00::/7"],…}`. One bad prefix refuses the whole group.
    package init(json: JSONValue, _ warnings: inout [DefinitionWarning]) throws(DefinitionError) {
        var masked: DefinitionError?
        labels = try readLabelledLists(json, what: "an object such as {\"private\":[\"10.0.0.0/8\"]}") {
            text, place throws(DefinitionError) in
            // A downloaded list that was split into lines has empty ones.
            let trimmed = text.trimmed
            if trimmed.isEmpty { return nil }
            if let prefix = AddressPrefix(exactly: trimmed) { return prefix }
            guard let prefix = AddressPrefix(trimmed) else {
                throw DefinitionError(
                    .badValue, at: place(),
                    "expected an address or a prefix such as 10.0.0.0/8 or FC00::/7, found \(shown(text))")
            }
            // Scripts of sFlow-RT load lists that others publish, and a mask is all that they need.
            masked = masked ?? DefinitionError(.badValue, at: place(), "\(shown(trimmed)) has host bits set, and stands for \(prefix)")
            return prefix
        }
        if let masked { warnings.append(DefinitionWarning(masked, isRefusal: false)) }
    }

    /// As `GET /group/NAME/json` shows it: host bits cleared, whole addresses without a length.
    package var json: JSONValue {
        labels.map { LabelledList(label: $0.label, items: $0.items.map(\.description)) }.json
    }
}
