// Merges the prefixes of all VRFs, because samples have no VRF.

internal import Bytes
internal import Labels

struct PrefixImport {
    /// The labels of each prefix in its VRFs.
    private var variants: [AddressPrefix: Set<LabelSet>] = [:]

    /// The labels for which the value of an enclosing prefix would be wrong. Its `network` is only less specific.
    private static let exclusiveLabels = ["tenant", "site"]
    private static let ambiguousValue = "ambiguous"

    mutating func add(_ prefix: AddressPrefix, _ labels: LabelSet) { variants[prefix, default: []].insert(labels) }

    /// The labels on which all VRFs of a prefix agree. A missing label is inherited from an enclosing prefix, so it is
    /// marked as ambiguous where one of the VRFs contradicts the inherited value.
    var labels: [AddressPrefix: LabelSet] {
        var merged: [AddressPrefix: LabelSet] = [:]
        for (prefix, sets) in variants.ordered(by: { $0.key.length < $1.key.length }) {
            var agreed = (sets.first ?? [:]).filter { label in sets.allSatisfy { $0[label.key] == label.value } }
            for name in Self.exclusiveLabels where agreed[name] == nil {
                let values = Set(sets.compactMap { $0[name] })
                guard !values.isEmpty, let inherited = Self.inherited(name, by: prefix, from: merged) else { continue }
                if values != [inherited] { agreed[name] = Self.ambiguousValue }
            }
            if !agreed.isEmpty { merged[prefix] = agreed }
        }
        return merged
    }

    private static func inherited(
        _ name: String, by prefix: AddressPrefix, from all: [AddressPrefix: LabelSet]
    ) -> String? {
        for length in (0..<prefix.length).reversed() {
            guard let enclosing = AddressPrefix(prefix.address, length: length) else { continue }
            if let value = all[enclosing]?[name] { return value }
        }
        return nil
    }
}
