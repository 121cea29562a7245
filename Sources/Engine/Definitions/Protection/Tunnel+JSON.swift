// Tunnels as JSON: `{"source":"198.51.100.1","destination":"192.0.2.2","key":7}`.

internal import Bytes
internal import JSON
internal import Protection

extension Tunnel {
    /// Each sample from a tunnel is compared with all declarations.
    private static let declaredMax = 100
    private static let example = #"{"source":"198.51.100.1","destination":"192.0.2.2"}"#

    /// The member `tunnels` of the protection settings.
    static func declarations(in settings: MemberReader) throws(DefinitionError) -> [Tunnel] {
        guard let value = settings.value("tunnels") else { return [] }
        guard case .array(let items) = value else {
            throw DefinitionError(.badValue, at: "tunnels", "expected an array such as [\(example)]")
        }
        guard items.count <= declaredMax else {
            throw DefinitionError(.limitExceeded, at: "tunnels", "at most \(declaredMax) tunnels are allowed")
        }
        var tunnels: [Tunnel] = []
        for (index, item) in items.enumerated() {
            let members = try MemberReader(item, at: "tunnels[\(index)]", what: "an object such as \(example)")
            try members.refuseOthers(than: ["source", "destination", "key"])
            tunnels.append(try Tunnel(members, state: .declared))
        }
        return tunnels
    }

    /// Reads what `json(of:)` wrote, and skips anything else.
    static func established(in json: JSONValue?) -> EstablishedTunnels {
        guard case .array(let items)? = json else { return [:] }
        var tunnels: EstablishedTunnels = [:]
        for item in items {
            guard let members = try? MemberReader(item, at: "", what: ""),
                let tunnel = try? Tunnel(members, state: .established)
            else { continue }
            tunnels[tunnel] = try? members.integer("day", in: 0...Int(Int32.max))
        }
        return tunnels
    }

    static func json(of tunnels: EstablishedTunnels) -> JSONValue {
        .array(
            tunnels.ordered { Tunnel.precedes($0.key, $1.key) }.map { tunnel, day in
                var object = JSONObject()
                object.set("source", .string("\(tunnel.source)"))
                object.set("destination", .string("\(tunnel.destination)"))
                if let key = tunnel.greKey { object.set("key", .number(Double(key))) }
                object.set("day", .number(Double(day)))
                return .object(object)
            })
    }

    private init(_ members: MemberReader, state: State) throws(DefinitionError) {
        let source = try Tunnel.endpoint("source", in: members)
        let destination = try Tunnel.endpoint("destination", in: members)
        guard source.address.isIPv6 == destination.address.isIPv6 else {
            throw DefinitionError(
                .badValue, at: members.place(of: "destination"), "must have the same IP version as the source")
        }
        try members.rejectEmpty("key", selecting: "any key")
        let key = try members.integer("key", in: 0...Int(UInt32.max))
        self.init(source: source, destination: destination, greKey: key.map { UInt32($0) }, state: state)
    }

    private static func endpoint(_ name: String, in members: MemberReader) throws(DefinitionError) -> AddressPrefix {
        let text = try members.requiredText(name, meaning: "the outer \(name) address")
        try rejectHostBits(in: text, at: members.place(of: name))
        // A prefix of length 0 would trust everybody's inner headers, or exempt every target.
        guard let prefix = AddressPrefix(text.trimmed), prefix.length > 0 else {
            throw DefinitionError(
                .badValue, at: members.place(of: name),
                "expected the address or prefix of a tunnel endpoint, found \(shown(text))")
        }
        return prefix
    }
}
