// Routes to advertise, as users write them:
// `{"prefix":"203.0.113.7","nexthop":"198.51.100.1","communities":"blackhole"}`.

package import BGP
internal import Bytes
package import JSON

package struct RouteDefinition: DefinitionValue, Hashable {
    package internal(set) var terms: OfferTerms
    let prefix: AddressPrefix
    private let attributes: RouteAttributes

    package var offer: RoutingPlan.Offer { .init(Announcement(prefix: prefix, attributes), neighbors: terms.neighbors) }

    private static let members =
        [
            "prefix", "nexthop", "nexthoplinklocal", "communities", "largecommunities", "extendedcommunities",
            "localpref", "med", "aspath",
            "origin",
        ]
        + OfferTerms.members

    package init(json: JSONValue, _ warnings: inout [DefinitionWarning]) throws(DefinitionError) {
        let members = try MemberReader(
            json, at: "", what: "an object such as {\"prefix\":\"203.0.113.7\",\"nexthop\":\"198.51.100.1\"}")
        // The last two are in the answer of /bgp/topprefixes, whose elements can be announced as they are.
        members.warnAboutOthers(
            than: RouteDefinition.members, knownElsewhere: ["state", "parentprefix", "value"], &warnings)
        let text = try members.requiredText("prefix", meaning: "a prefix such as 203.0.113.0/24, or an address")
        guard let prefix = AddressPrefix(text) else {
            throw DefinitionError(
                .badValue, at: "prefix", "expected a prefix such as 203.0.113.0/24, or an address; found \(shown(text))"
            )
        }
        try rejectHostBits(in: text, at: "prefix")
        let nextHopText = try members.requiredText("nexthop", meaning: "the address that routers send the packets to")
        guard let nextHop = IPAddress(nextHopText), nextHop.isIPv6 == prefix.address.isIPv6 else {
            throw DefinitionError(
                .badValue, at: "nexthop",
                "expected an IPv\(prefix.address.isIPv6 ? 6 : 4) address, like the prefix; found \(shown(nextHopText))")
        }
        terms = try OfferTerms(members)
        self.prefix = prefix
        var attributes = RouteAttributes()
        attributes.nextHop = nextHop
        if let text = try members.text("nexthoplinklocal")?.trimmed {
            guard nextHop.isIPv6, let address = IPAddress(text), address.isIPv6, address.high >> 54 == 0xFE80 >> 6
            else {
                throw DefinitionError(
                    .badValue, at: "nexthoplinklocal",
                    "expected an address such as fe80::1, together with an IPv6 next hop")
            }
            attributes.linkLocalNextHop = address
        }
        attributes.communities = try Community.read(
            members, "communities", expected: "65000:666 or blackhole", Community.standard)
        attributes.largeCommunities = try Community.read(
            members, "largecommunities", expected: "65000:1:2", Community.large)
        attributes.extendedCommunities = try Community.read(
            members, "extendedcommunities", expected: "rt:65000:100, soo:65000:100 or 0x and 16 digits",
            Community.extended)
        attributes.localPreference = try members.integer("localpref", in: 0...Int(UInt32.max)).map(UInt32.init)
        attributes.med = try members.integer("med", in: 0...Int(UInt32.max)).map(UInt32.init)
        attributes.path = try RouteDefinition.path(members)
        attributes.origin = try RouteDefinition.origin(members)
        self.attributes = attributes
        guard prefix.length > 0 || terms.isForced else {
            throw DefinitionError(
                .badValue, at: "prefix", "this is a default route; if that is intended, add \"force\":true")
        }
        guard offer.announcement.fitsMessage else {
            throw DefinitionError(.limitExceeded, at: "", "too many communities and AS numbers for one UPDATE message")
        }
    }

    private static func path(_ members: MemberReader) throws(DefinitionError) -> [UInt32] {
        var path: [UInt32] = []
        for item in try members.list("aspath", countMax: DefinitionLimits.communities, allowsNumbers: true) {
            for part in item.split(whereSeparator: { "- ".contains($0) }) {
                guard let system = UInt32(part), system > 0 else {
                    throw DefinitionError(
                        .badValue, at: "aspath", "expected AS numbers joined by -, found \(shown(item))")
                }
                path.append(system)
            }
        }
        return path
    }

    private static func origin(_ members: MemberReader) throws(DefinitionError) -> RouteAttributes.Origin {
        guard let text = try members.text("origin") else { return .igp }
        guard let origin = RouteAttributes.Origin.allCases.first(where: { "\($0)" == text.lowercased() }) else {
            throw DefinitionError(.badValue, at: "origin", "expected igp, egp or incomplete, found \(shown(text))")
        }
        return origin
    }

    package func warnings(in scope: NameScope) -> [DefinitionWarning] { scope.set.absentNeighbors(terms.neighbors) }

    package var json: JSONValue {
        var object = JSONObject()
        object.set("prefix", .string("\(prefix)"))
        if let nextHop = attributes.nextHop { object.set("nexthop", .string("\(nextHop)")) }
        if let nextHop = attributes.linkLocalNextHop { object.set("nexthoplinklocal", .string("\(nextHop)")) }
        func set(_ name: String, _ texts: [String]) {
            if !texts.isEmpty { object.set(name, .string(texts.joined(separator: "-"))) }
        }
        set("communities", attributes.communities.ordered().map(Community.text))
        set("largecommunities", attributes.largeCommunities.ordered().map(Community.text))
        set("extendedcommunities", attributes.extendedCommunities.ordered().map(Community.text))
        if let preference = attributes.localPreference { object.set("localpref", .number(Double(preference))) }
        if let med = attributes.med { object.set("med", .number(Double(med))) }
        set("aspath", attributes.path.map(String.init))
        if attributes.origin != .igp { object.set("origin", .string("\(attributes.origin)")) }
        terms.addJSON(to: &object)
        return .object(object)
    }
}
