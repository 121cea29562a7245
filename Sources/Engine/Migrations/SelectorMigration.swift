// Spells out what releases up to 0.7 accepted and stored, and today's parser rejects. The meaning stays the same:
//
// * An empty selector was the same as an omitted one.
// * An empty pattern matched what has no value, as `{"empty":true}` does.
// * A prefix with host bits stood for its network.

internal import Bytes
package import JSON

package enum SelectorMigration {
    /// - Parameter section: the member of a definition document that has the body, such as `rules`.
    package static func explicit(_ body: JSONValue, section: String) -> JSONValue {
        switch section {
        case "flows": body.omittingEmpty("match").changing("filter", by: flowFilter)
        case "thresholds": body.changing("filter", by: filter)
        case "topology": body.omitting { $0.name == "links" && $0.value == .null }
        case "neighbors": body.omittingEmpty("families")
        case "routes": body.omittingEmpty("neighbors").changing("prefix", by: networks)
        case "rules": body.omittingEmpty("neighbors").changing("match", by: match)
        case "sources": body.omittingEmpty("agents")
        case "protection": protection(body)
        case "notifications": body.omittingEmpty("filter").changing("filter", by: filter)
        case "forwarding": body.omittingEmpty("agents").changing("agents", by: networks)
        case "tenants": body.changing("filters") { $0.changing("cidr", by: networks) }
        case "mutes": body.omittingEmpty("switches", "ports", "kinds", "filter").changing("filter", by: filter)
        case "labels": labelRule(body)
        default: body
        }
    }

    private static func protection(_ settings: JSONValue) -> JSONValue {
        settings.omittingEmpty("neighbors")
            .changing("exceptions", "partners", "excludeSources", by: networks)
            .changing("groups") { groups in groups.mappingMembers { $0.value.changing("prefixes", by: networks) } }
            .changing("tunnels") { tunnels in
                tunnels.mappingElements { $0.omittingEmpty("key").changing("source", "destination", by: networks) }
            }
    }

    private static func match(_ match: JSONValue) -> JSONValue {
        match.omitting { $0.value == .null }.changing("source", "destination", by: networks)
    }

    /// In the regular expressions, white space is a condition.
    private static func labelRule(_ rule: JSONValue) -> JSONValue {
        rule.omittingEmpty("switches", "ports", "prefixes", "vlans", "vnis")
            .omitting { ["name", "description"].contains($0.name) && [.null, .string("")].contains($0.value) }
            .changing("prefixes", by: networks)
    }

    private static func filter(_ filter: JSONValue) -> JSONValue {
        var emptyPattern = JSONObject()
        emptyPattern.set("empty", .bool(true))
        return filter.mappingMembers { term in
            term.value.mappingElements { pattern in
                guard case .string(let text) = pattern else { return pattern }
                let isEmpty: Bool = term.name.utf8.starts(with: "label.".utf8) ? text.isBlank : text.isEmpty
                return isEmpty ? .object(emptyPattern) : pattern
            }
        }
    }

    /// Only comparisons of address keys: the result of a function may be a text that merely looks like a prefix.
    private static func flowFilter(_ filter: JSONValue) -> JSONValue {
        guard case .string(let text) = filter, text.contains("/") else { return filter }
        var result = ""
        var rest: Substring = text[...]
        while !rest.isEmpty {
            let comparison: Substring = rest.prefix { !"&|()".contains($0) }
            let key: Substring = comparison.prefix { $0 != "=" }
            let isPlainKey: Bool = !key.contains { ":~".contains($0) }
            let isAddressKey: Bool =
                isPlainKey && ["source", "destination", "agent", "nexthop"].contains { key.contains($0) }
            let values: Substring = comparison.dropFirst(key.count + 1)
            result += isAddressKey && !values.isEmpty ? "\(key)=\(networks(in: values))" : String(comparison)
            result += rest[comparison.endIndex...].prefix(1)
            rest = rest[comparison.endIndex...].dropFirst()
        }
        return .string(result)
    }

    /// For a list of prefixes, each element of which may have several, separated by commas.
    private static func networks(_ list: JSONValue) -> JSONValue {
        list.mappingElements { element in
            guard case .string(let text) = element else { return element }
            return .string(networks(in: text[...]))
        }
    }

    private static func networks(in text: Substring) -> String {
        text.split(separator: ",", omittingEmptySubsequences: false).map(network).joined(separator: ",")
    }

    private static func network(_ item: Substring) -> String {
        let text: String = item.filter { !$0.isWhitespace && !"\"'".contains($0) }
        return AddressPrefix.network(ofMistyped: text)?.description ?? String(item)
    }
}

extension String {
    fileprivate var isBlank: Bool { unicodeScalars.allSatisfy(\.properties.isWhitespace) }
}

extension JSONValue {
    fileprivate func omitting(where isOmitted: (JSONObject.Member) -> Bool) -> JSONValue {
        guard let object else { return self }
        return .object(object.members.filter(isOmitted).reduce(object) { $0.without($1.name) })
    }

    fileprivate func omittingEmpty(_ names: String...) -> JSONValue {
        omitting { member in
            guard names.contains(member.name) else { return false }
            if case .string(let text) = member.value { return text.isBlank }
            return [.null, .array([]), .object(JSONObject())].contains(member.value)
        }
    }

    fileprivate func changing(_ names: String..., by change: (JSONValue) -> JSONValue) -> JSONValue {
        mappingMembers { names.contains($0.name) ? change($0.value) : $0.value }
    }

    fileprivate func mappingMembers(_ change: (JSONObject.Member) -> JSONValue) -> JSONValue {
        guard let object else { return self }
        return .object(object.members.reduce(into: JSONObject()) { $0.set($1.name, change($1)) })
    }

    /// A single value may stand for a list.
    fileprivate func mappingElements(_ change: (JSONValue) -> JSONValue) -> JSONValue {
        guard case .array(let elements) = self else { return change(self) }
        return .array(elements.map(change))
    }
}
