// All definitions in one JSON document: the format of `--define` and of the files in the data directory.
//
//     {"flows":{NAME:{…}},"thresholds":{NAME:{…}},"groups":{NAME:{…}},"maps":{NAME:{…}},"topology":{…}}
//
// Bodies have the same form as in the REST API. Every member is optional; `version` may be present.

package import JSON

package struct DefinitionDocument: Sendable {
    struct Entry: Sendable {
        let kind: DefinitionKind
        /// Empty where there is only one.
        let name: String
        let body: JSONValue
    }

    var entries: [Entry]
    /// The set's version; 0 when the document has none.
    let version: UInt64
    let topologyVersion: UInt64

    /// The kinds that the document contains, even if empty.
    package let kinds: [DefinitionKind]
    package var definitionIDs: [DefinitionID] { entries.map { DefinitionID($0.kind, name: $0.name) } }

    package init(text: [UInt8], sizeMax: Int) throws(DefinitionError) {
        let json: JSONValue
        do throws(JSONSyntaxError) {
            // It combines many requests, each of which may have had the usual maximum of values.
            json = try RelaxedJSON.parse(text, sizeMax: sizeMax, valuesMax: .max)
        } catch {
            throw DefinitionError(.syntax, at: "", error.description)
        }
        try self.init(json: json)
    }

    /// Checks the structure of the document, but not the definitions in it.
    package init(json: JSONValue) throws(DefinitionError) {
        let members = DefinitionKind.allCases.map(\.member)
        guard let object = json.object else {
            throw .wrongType(at: "", expected: "an object with \(members.joined(separator: ", "))", found: json)
        }
        if let stranger = object.members.first(where: { !members.contains($0.name) && $0.name != "version" }) {
            throw DefinitionError(
                .unknownMember, at: memberPlace("", stranger.name),
                "unknown member; valid members: \(members.joined(separator: ", "))")
        }
        kinds = DefinitionKind.allCases.filter { object[$0.member] != nil }
        version = try DefinitionDocument.version(of: object)
        // A topology may come from other tools, whose `version` need not be a number.
        let topology = object[DefinitionKind.topology.member]?.object
        topologyVersion = (try? topology.map(DefinitionDocument.version)) ?? 0
        var entries: [Entry] = []
        for kind in kinds {
            guard let value = object[kind.member], value != .null else { continue }
            if kind.isOnlyOne {
                entries.append(Entry(kind: kind, name: "", body: value))
            } else if let named = value.object {
                if kind == .assignedName { try Self.rejectSecondSpellings(in: named) }
                entries += named.members.map { Entry(kind: kind, name: $0.name, body: $0.value) }
            } else {
                throw .wrongType(at: kind.member, expected: "an object keyed by name", found: value)
            }
        }
        self.entries = entries
    }

    private static func rejectSecondSpellings(in names: JSONObject) throws(DefinitionError) {
        let kind = DefinitionKind.assignedName
        var agents: Set<String> = []
        for member in names.members where !agents.insert(kind.canonicalName(member.name)).inserted {
            throw DefinitionError(.badName, at: kind.member, "\(shown(member.name)) is listed twice, in different spellings")
        }
    }

    private static func version(of object: JSONObject) throws(DefinitionError) -> UInt64 {
        guard let value = object["version"] else { return 0 }
        guard case .number(let number) = value, let version = UInt64(exactly: number), version <= 1 << 53 else {
            throw DefinitionError(.badValue, at: "version", "expected an integer from 0 to 2^53; the member is optional")
        }
        return version
    }
}

extension DefinitionSet {
    /// The set after applying everything in a document, as a whole or not at all. The version increases by at most one.
    /// - Parameters:
    ///   - script: the script that sends the document, if any.
    ///   - suspect: called for accepted definitions that are probably mistakes.
    package func applying(
        _ document: DefinitionDocument, by script: String? = nil, reservedMetricNames: Set<String>,
        suspect: (DefinitionError) -> Void = { _ in }
    ) throws(DefinitionError) -> DefinitionSet {
        var set = self
        for entry in document.entries { try set.apply(entry, by: script, reservedMetricNames: reservedMetricNames, suspect) }
        try set.checkSwitchNames(changedSince: self)
        if set != self { set.continueVersions(after: version + 1, topology: 0) }
        return set
    }

    /// Applies a document that this program wrote earlier. Definitions that are no longer valid are left out and returned as
    /// errors; versions continue from the document's. The limit for the number of definitions is not checked: it may have been higher.
    /// - Parameter suspect: called for definitions that would be refused today and stay nevertheless.
    package mutating func restore(
        _ document: DefinitionDocument, reservedMetricNames: Set<String>, suspect: (DefinitionError) -> Void = { _ in }
    ) -> [DefinitionError] {
        var refused: [DefinitionError] = []
        let definitionsMax = definitionsMax
        self.definitionsMax = .max
        defer { self.definitionsMax = definitionsMax }
        for entry in document.entries {
            do throws(DefinitionError) {
                if entry.kind == .baseline { protectionState = ProtectionState(baseline: entry.body) }
                let current = DefinitionDocument.Entry(kind: entry.kind, name: entry.name, body: entry.kind.explicit(stored: entry.body))
                try apply(current, reservedMetricNames: reservedMetricNames, suspect)
                setOwners(entry.kind.owners(of: entry.body), entry.kind, entry.name)
            } catch {
                refused.append(error)
            }
        }
        continueVersions(after: document.version, topology: document.topologyVersion)
        return refused
    }

    private mutating func apply(
        _ entry: DefinitionDocument.Entry, by script: String? = nil, reservedMetricNames: Set<String>, _ suspect: (DefinitionError) -> Void
    ) throws(DefinitionError) {
        let place = entry.kind.isOnlyOne ? entry.kind.name : "\(entry.kind.name) \(shown(entry.name))"
        do throws(DefinitionError) {
            var warnings: [DefinitionWarning] = []
            let body: JSONValue = entry.kind.restForm(of: entry.body)
            let change = DefinitionChange.put(name: entry.name, try Definition(entry.kind, json: body, &warnings))
            try apply(change.by(script), reservedMetricNames: reservedMetricNames)
            for warning in warnings where warning.isRefusal { suspect(warning.error.inside(place)) }
        } catch {
            throw error.inside(place)
        }
    }
}
