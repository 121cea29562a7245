// A collector that receives only the samples of its own ports and addresses:
// `{"collectorAddress":"10.0.0.9","filters":{"ifname":["10.0.0.1_swp5"],"cidr":["10.1.0.0/24"]}}`.

package import Bytes
package import JSON

package struct TenantDefinition: DefinitionValue, Hashable {
    /// A port of an agent, by ifIndex or by name; written `AGENT_PORT`.
    package struct Port<Key: Hashable & Sendable & LosslessStringConvertible>: Hashable, Sendable,
        CustomStringConvertible
    {
        package let agent: IPAddress
        package let key: Key

        package init(agent: IPAddress, key: Key) {
            self.agent = agent
            self.key = key
        }

        init?(_ text: String) {
            let parts = text.split(separator: "_", maxSplits: 1).map(String.init)
            guard parts.count == 2, let agent = IPAddress(parts[0]), let key = Key(parts[1]) else { return nil }
            self.init(agent: agent.unmapped, key: key)
        }

        package var description: String { "\(agent)_\(key)" }
    }

    package let collector: CollectorEndpoint
    package let ifIndexes: [Port<UInt32>], ifNames: [Port<String>]
    package let prefixes: [AddressPrefix], macAddresses: [MACAddress]

    private static let filterNames = ["ifindex", "ifname", "cidr", "mac"]

    package init(json: JSONValue, _ warnings: inout [DefinitionWarning]) throws(DefinitionError) {
        let members = try MemberReader(json, at: "", what: "an object with collectorAddress and filters")
        members.warnAboutOthers(
            than: ["collectorAddress", "collectorPort", "filters"], knownElsewhere: ["state"], &warnings)
        collector = try CollectorEndpoint(members, host: "collectorAddress", port: "collectorPort")
        let filters = try MemberReader(
            members.value("filters") ?? .object(JSONObject()), at: "filters", what: "an object")
        filters.warnAboutOthers(than: TenantDefinition.filterNames, &warnings)
        ifIndexes = try filters.parsedList("ifindex", expected: "AGENT_IFINDEX, such as 10.0.0.1_12", Port.init(_:))
        ifNames = try filters.parsedList("ifname", expected: "AGENT_IFNAME, such as 10.0.0.1_swp5", Port.init(_:))
        prefixes = try filters.prefixes("cidr", countMax: DefinitionLimits.forwardingFilterItems)
        macAddresses = try filters.parsedList(
            "mac", expected: "a MAC address such as 020000AA00BB", NextHops.macAddress)
        guard !(ifIndexes.isEmpty && ifNames.isEmpty && prefixes.isEmpty && macAddresses.isEmpty) else {
            throw DefinitionError(
                .missing, at: "filters",
                """
                expected at least one of \(TenantDefinition.filterNames.joined(separator: ", ")); use /forwarding to \
                forward everything
                """
            )
        }
    }

    package var json: JSONValue {
        let lists = [
            ifIndexes.map(\.description), ifNames.map(\.description), prefixes.map(\.description),
            macAddresses.map(\.description),
        ]
        var object = JSONObject()
        var filters = JSONObject()
        for (name, list) in zip(TenantDefinition.filterNames, lists) where !list.isEmpty {
            filters.set(name, .array(list.map(JSONValue.string)))
        }
        object.set("collectorAddress", .string(collector.host))
        object.set("collectorPort", .number(Double(collector.port)))
        object.set("filters", .object(filters))
        return .object(object)
    }
}
