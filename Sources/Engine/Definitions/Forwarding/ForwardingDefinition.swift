// A collector that receives the agents' datagrams unchanged:
// `{"address":"10.0.0.9","port":6343,"agents":["10.0.7.1"]}`.

package import Bytes
package import JSON

package struct ForwardingDefinition: DefinitionValue, Hashable {
    package let collector: CollectorEndpoint
    /// Empty for all agents.
    package let agents: [AddressPrefix]

    package init(json: JSONValue, _ warnings: inout [DefinitionWarning]) throws(DefinitionError) {
        let members = try MemberReader(json, at: "", what: "an object such as {\"address\":\"10.0.0.9\",\"port\":6343}")
        members.warnAboutOthers(than: ["address", "port", "agents"], knownElsewhere: ["state"], &warnings)
        collector = try CollectorEndpoint(members, host: "address", port: "port")
        try members.rejectEmpty("agents", selecting: "all agents")
        agents = try members.prefixes("agents", countMax: DefinitionLimits.forwardingFilterItems)
    }

    package var json: JSONValue {
        var object = JSONObject()
        object.set("address", .string(collector.host))
        object.set("port", .number(Double(collector.port)))
        if !agents.isEmpty { object.set("agents", .array(agents.map { .string("\($0)") })) }
        return .object(object)
    }
}

package struct CollectorEndpoint: Hashable, Sendable {
    /// An address or a host name.
    package let host: String
    package let port: Int

    init(_ members: MemberReader, host hostMember: String, port portMember: String) throws(DefinitionError) {
        host = try members.requiredText(hostMember, meaning: "the address or host name of the collector")
        port = try members.integer(portMember, in: 1...65_535) ?? 6343
        guard IPAddress(host) != nil || CollectorEndpoint.isHostName(host) else {
            throw DefinitionError(
                .badValue, at: hostMember,
                "expected an address or a host name, with the port in \(portMember); found \(shown(host))")
        }
    }

    /// The last label must begin with a letter: the resolver would read a mistyped address such as 10.0.9 as another
    /// address.
    private static func isHostName(_ text: String) -> Bool {
        text.utf8.count <= 253 && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ".-_".contains($0)) }
            && text.split(separator: ".").last?.first?.isLetter == true
    }
}

extension MemberReader {
    func parsedList<Item>(_ name: String, expected: String, _ parse: (String) -> Item?) throws(DefinitionError)
        -> [Item]
    {
        var items: [Item] = []
        for text in try list(name, countMax: DefinitionLimits.forwardingFilterItems) {
            guard let item = parse(text) else {
                throw DefinitionError(.badValue, at: place(of: name), "expected \(expected), found \(shown(text))")
            }
            items.append(item)
        }
        return items
    }
}
