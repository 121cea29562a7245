/// A host name without regard to case: devices and inventories often differ in that, and in whether they include the
/// domain.
package struct HostName: Hashable, Sendable {
    /// The part before the first dot.
    package let label: String
    /// Empty if there is none.
    package let domain: String

    package init(_ text: String) {
        let name = text.lowercased().dropLast(text.hasSuffix(".") ? 1 : 0)
        label = String(name.prefix { $0 != "." })
        domain = String(name.drop { $0 != "." }.dropFirst())
    }

    package var text: String { domain.isEmpty ? label : "\(label).\(domain)" }

    package var withoutDomain: HostName { HostName(label) }
}

/// Finds things by host name.
package struct HostNameIndex<Element: Sendable>: Sendable {
    private var byName: [HostName: [Element]] = [:]
    private var namesOfLabel: [String: [HostName]] = [:]

    package init(_ elements: [(name: String, element: Element)]) {
        for (text, element) in elements {
            let name = HostName(text)
            if byName[name] == nil { namesOfLabel[name.label, default: []].append(name) }
            byName[name, default: []].append(element)
        }
    }

    /// Those with this name, or else with the only name that differs from it by having or lacking a domain.
    package func closest(to name: HostName) -> [Element] {
        if let same = byName[name] { return same }
        guard name.domain.isEmpty else { return byName[name.withoutDomain] ?? [] }
        guard let names = namesOfLabel[name.label], names.count == 1 else { return [] }
        return byName[names[0]] ?? []
    }
}
