// Finds the results in which the hosts of several tenants appear as one, because they use the same address.

package import Bytes
package import FlowLanguage
package import Labels

extension LabelTable {
    /// A shared address in the listed keys or in the filter; nil if there is none, or the result tells its hosts apart.
    package func mergedAddress(in keys: [String], of definition: FlowDefinition) -> IPAddress? {
        guard !sharedAddresses.isEmpty, !definition.readsSegment else { return nil }
        let withoutVLAN = keys.filter { !$0.contains("@\(NetworkSegment.Kind.vlan.rawValue)") }
        guard keys.isEmpty || !withoutVLAN.isEmpty else { return nil }
        for text in [definition.filter ?? ""] + withoutVLAN {
            // An address with its VLAN retains the @, and so is not found.
            let words = text.split { !$0.isHexDigit && !".:@".contains($0) }
            let addresses = words.compactMap { IPAddress(String($0)) }
            if let shared = addresses.first(where: { sharedAddresses[$0] != nil }) { return shared }
        }
        return nil
    }
}

extension FlowDefinition {
    fileprivate var readsSegment: Bool {
        mentions.contains { mention in NetworkSegment.Kind.allCases.contains { mention.name.contains($0.rawValue) } }
    }
}
