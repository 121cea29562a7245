// Neighbours as users write them: `{"address":"198.51.100.1","as":65000}` is one inside the own AS that connects by
// itself.

package import BGP
internal import Bytes
package import JSON

extension NeighborDefinition: DefinitionValue {
    private static let members = [
        "address", "as", "localAs", "id", "port", "holdTime", "restartTime", "families", "multipath", "password",
        "hops", "maxRoutes",
        "maxRules",
    ]
    private static let systems = 1...Int(UInt32.max) - 1
    /// What a TCP segment can be signed with.
    private static let passwordBytesMax = 80

    package init(json: JSONValue, _ warnings: inout [DefinitionWarning]) throws(DefinitionError) {
        let members = try MemberReader(
            json, at: "", what: "an object such as {\"address\":\"198.51.100.1\",\"as\":65000}")
        members.warnAboutOthers(than: NeighborDefinition.members, knownElsewhere: ["state"], &warnings)
        let address = try NeighborDefinition.address(members, "address")
        let system = try members.integer("as", in: NeighborDefinition.systems)
        let localASN = try members.integer("localAs", in: NeighborDefinition.systems)
        guard let address, let own = localASN ?? system else {
            let missing = address == nil ? "address" : "as"
            throw DefinitionError(
                .missing, at: missing,
                "missing; expected the \(address == nil ? "router's address" : "router's AS number")")
        }
        self.init(address: address, localASN: UInt32(own))
        self.system = system.map(UInt32.init)
        if let identifier = try NeighborDefinition.address(members, "id") {
            guard !identifier.isIPv6, identifier.low != 0 else {
                throw DefinitionError(.badValue, at: "id", "expected an IPv4 address")
            }
            routerID = UInt32(identifier.low)
        }
        port = try members.integer("port", in: 1...65535)
        if let seconds = try members.integer("holdTime", in: 0...65535) { holdTime = UInt16(seconds) }
        guard holdTime == 0 || holdTime >= 3 else {
            throw DefinitionError(.badValue, at: "holdTime", "expected 0, or at least 3 seconds")
        }
        if let seconds = try members.integer("restartTime", in: 0...4095) { restartTime = UInt16(seconds) }
        try members.rejectEmpty("families", selecting: "the default families")
        let names = try members.list("families", countMax: 16)
        for (place, name) in names.enumerated() where Family(rawValue: name) == nil {
            let known = Family.allCases.map(\.rawValue).joined(separator: ", ")
            throw DefinitionError(.badValue, at: "families[\(place)]", "expected one of \(known); found \(shown(name))")
        }
        if !names.isEmpty { families = Set(names.compactMap(Family.init)) }
        acceptsAddPath = try members.flag("multipath") ?? false
        password = try members.text("password")
        guard (1...NeighborDefinition.passwordBytesMax).contains(password?.utf8.count ?? 1) else {
            throw DefinitionError(
                .badValue, at: "password", "expected 1 to \(NeighborDefinition.passwordBytesMax) bytes")
        }
        hopsMax = try members.integer("hops", in: 1...255)
        routesMax = try members.integer("maxRoutes", in: 0...DefinitionLimits.scriptRoutes) ?? routesMax
        rulesMax = try members.integer("maxRules", in: 0...DefinitionLimits.definitionsPerKind) ?? rulesMax
    }

    private static func address(_ members: MemberReader, _ name: String) throws(DefinitionError) -> IPAddress? {
        guard let text = try members.text(name)?.trimmed else { return nil }
        guard let address = IPAddress(text) else {
            throw DefinitionError(.badValue, at: name, "expected an address, found \(shown(text))")
        }
        return address.unmapped
    }

    package func checkConflicts(in set: DefinitionSet, name: String) throws(DefinitionError) {
        guard set.neighbors.contains(where: { $0.value.address == address && $0.key != name }) else { return }
        throw DefinitionError(.badValue, at: "address", "already used by another neighbor")
    }

    /// With the password, which only files and stores may have.
    package var json: JSONValue {
        var object = JSONObject()
        func set(_ name: String, _ number: (some BinaryInteger)?) {
            if let number { object.set(name, .number(Double(number))) }
        }
        object.set("address", .string("\(address)"))
        set("as", system)
        set("localAs", localASN)
        if let routerID { object.set("id", .string("\(IPAddress(v4: routerID))")) }
        set("port", port)
        set("holdTime", holdTime)
        set("restartTime", restartTime)
        object.set("families", .array(Family.allCases.filter(families.contains).map { .string($0.rawValue) }))
        if acceptsAddPath { object.set("multipath", .bool(true)) }
        if let password { object.set("password", .string(password)) }
        set("hops", hopsMax)
        set("maxRoutes", routesMax)
        set("maxRules", rulesMax)
        return .object(object)
    }
}
