// Names a switch and its ports: `{"name":"leaf1","ports":{"swp49":"uplink","7":"storage"}}`. The name of the definition
// is the agent address.

internal import Bytes
package import JSON
package import Labels

extension AssignedNames: DefinitionValue {
    /// They separate the items of lists and selectors, or are wildcards there.
    private static let reservedCharacters: String = ",;*"
    /// In `{agents}`, these would select other agents.
    private static let selectorWords: [String] = ["ALL", "TOPOLOGY", "EDGE", "CORE"]

    package init(json: JSONValue, _ warnings: inout [DefinitionWarning]) throws(DefinitionError) {
        let members = try MemberReader(json, at: "", what: #"an object such as {"name":"leaf1"}"#)
        try members.rejectOthers(than: ["name", "ports"])
        let name: String? = try members.value("name").map(Self.switchName)
        let ports: [String: String] = try members.value("ports").map(Self.portNames) ?? [:]
        guard name != nil || !ports.isEmpty else {
            throw DefinitionError(
                .missing, at: "", "expected name or ports; to remove all names, delete the definition")
        }
        self.init(name: name, ports: ports)
    }

    package var json: JSONValue {
        var object = JSONObject()
        if let name { object.set("name", .string(name)) }
        var listed = JSONObject()
        for key in ports.keys.ordered() { listed.set(key, .string(ports[key] ?? "")) }
        if !ports.isEmpty { object.set("ports", .object(listed)) }
        return .object(object)
    }

    package var itemCount: Int { ports.count }

    package func checkConflicts(in set: DefinitionSet, name: String) throws(DefinitionError) {
        guard IPAddress(name) != nil else {
            throw DefinitionError(.badName, at: "", "expected an agent address such as 10.0.0.1, found \(shown(name))")
        }
    }

    private static func switchName(_ value: JSONValue) throws(DefinitionError) -> String {
        let name: String = try checkedName(value, at: "name")
        guard IPAddress(name) == nil, !selectorWords.contains(name) else {
            throw DefinitionError(
                .badValue, at: "name", "\(shown(name)) would select other agents; choose another name")
        }
        return name
    }

    private static func portNames(_ value: JSONValue) throws(DefinitionError) -> [String: String] {
        let members = try MemberReader(value, at: "ports", what: #"an object such as {"swp49":"uplink"}"#)
        var names: [String: String] = [:]
        // A port's own name still selects it, so it is in use too.
        var usedNames = Set<String>(members.names)
        for port in members.names {
            let place: String = members.place(of: port)
            try checkPort(port, at: place)
            let name: String = try checkedName(members.value(port) ?? .null, at: place)
            guard UInt32(name) == nil else {
                throw DefinitionError(.badValue, at: place, "\(shown(name)) would be read as an ifIndex; add a letter")
            }
            guard name == port || usedNames.insert(name).inserted else {
                throw DefinitionError(.badValue, at: place, "another port of this switch is named \(shown(name))")
            }
            names[port] = name
        }
        return names
    }

    private static func checkPort(_ port: String, at place: String) throws(DefinitionError) {
        try checkLength(port, at: place, bytesMax: DefinitionLimits.valueBytes)
        let isMalformedIfIndex: Bool = UInt32(port).map { $0 == 0 || String($0) != port } ?? false
        guard !port.isEmpty, !isMalformedIfIndex else {
            throw DefinitionError(.badValue, at: place, "expected the name that the switch sends, or an ifIndex")
        }
    }

    private static func checkedName(_ value: JSONValue, at place: String) throws(DefinitionError) -> String {
        let name: String = try readText(value, at: place, bytesMax: DefinitionLimits.nameBytes).trimmed
        guard !name.isEmpty else { throw DefinitionError(.badValue, at: place, "must not be empty; omit it instead") }
        guard name.unicodeScalars.allSatisfy(isAllowed) else {
            throw DefinitionError(
                .badValue, at: place, "must not contain commas, semicolons, asterisks or control characters")
        }
        return name
    }

    private static func isAllowed(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.properties.generalCategory {
        case .control, .format, .lineSeparator, .paragraphSeparator: false
        default: !reservedCharacters.unicodeScalars.contains(scalar)
        }
    }
}

extension DefinitionKind {
    /// The name under which a definition is stored. An agent address has several spellings, but only one definition.
    package func canonicalName(_ name: String) -> String {
        self == .assignedName ? IPAddress(name)?.unmapped.description ?? name : name
    }
}
