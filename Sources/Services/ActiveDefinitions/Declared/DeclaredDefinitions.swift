// The definitions that an operator keeps in a file: all but those that scripts, DDoS mitigation or the server manage.

internal import Bytes
package import Definitions
package import JSON
internal import Protection

package struct DeclaredDefinitions: Sendable {
    package let set: DefinitionSet
    /// Groups, maps and the like have no owner in the set. These were last written by a script.
    let scriptData: Set<DefinitionID>
    let reservedMetricNames: Set<String>

    /// The baseline is learned.
    private static let kinds = DefinitionKind.allCases.filter { $0 != .baseline }

    /// A document without secrets and versions, so that equal definitions give equal files.
    package var document: JSONValue {
        var document = JSONObject()
        for kind in Self.kinds {
            let bodies = ids(of: kind).reduce(into: JSONObject()) { $0.set($1.name, set.exported($1)) }
            if !bodies.isEmpty { document.set(kind.member, bodies[""] ?? .object(bodies)) }
        }
        return .object(document)
    }

    private func ids(of kind: DefinitionKind) -> [DefinitionID] {
        let names = kind.isOnlyOne && set.count(of: kind) > 0 ? [""] : set.names(of: kind)
        return names.map { DefinitionID(kind, name: $0) }.filter(contains)
    }

    private func contains(_ id: DefinitionID) -> Bool {
        guard set.isUserDefined(id.kind, name: id.name), !scriptData.contains(id) else { return false }
        // Applying an old export must not advertise such a route again.
        guard let terms = set.definition(of: id.kind, name: id.name)?.terms else { return true }
        return terms.expires == nil && !terms.isWhileUp && !Mitigation.isOwnName(id.name)
    }

    /// - Parameter prunes: deletes the named definitions that the text lacks.
    /// - Parameter resumesMitigation: whether the text may end an emergency stop.
    package func plan(applying text: DefinitionText, prunes: Bool, resumesMitigation: Bool = false)
        throws(DefinitionError) -> DefinitionPlan
    {
        let listed = try DefinitionDocument(json: text.json).definitionIDs
        try text.rejectEmptySections()
        var plan = DefinitionPlan(old: set, new: set)
        if prunes {
            let wanted = Set(listed.map { DefinitionID($0.kind, name: $0.kind.canonicalName($0.name)) })
            plan.changed = Self.kinds.filter { !$0.isOnlyOne }.flatMap(ids).filter { !wanted.contains($0) }
            plan.new = set.applying(removals: plan.changed.map { .delete($0.kind, name: $0.name) })
        }
        for id in listed {
            let body: JSONValue = id.kind.restForm(of: text.body(of: id))
            // What is active stays valid, even if this release would reject it.
            guard !contains(id) || body != set.exported(id) else { continue }
            do throws(DefinitionError) {
                try text.rejectEmptyMembers(of: id)
                let isStopped = id.kind == .protection && set.isEmergencyStopActive && !resumesMitigation
                try add(isStopped ? keepingEmergencyStop(in: body, &plan) : body, as: id, to: &plan)
            } catch {
                throw id.locating(error)
            }
        }
        try plan.new.checkSwitchNames(changedSince: set)
        return plan
    }

    private func keepingEmergencyStop(in body: JSONValue, _ plan: inout DefinitionPlan) throws(DefinitionError)
        -> JSONValue
    {
        var warnings: [DefinitionWarning] = []
        let settings = try ProtectionDefinition(json: body, &warnings)
        plan.keepsEmergencyStop = settings.mayMitigate
        return try settings.watching().json
    }

    private func add(_ body: JSONValue, as id: DefinitionID, to plan: inout DefinitionPlan) throws(DefinitionError) {
        let secrets = id.kind.secretMembers(of: body)
        if let empty = secrets.first(where: { $0.value == .string("") }) { throw .emptyMember(at: empty.name) }
        var warnings: [DefinitionWarning] = []
        let definition = try Definition(id.kind, json: set.addingSecrets(to: body, of: id), &warnings)
        // A wrongly indented definition looks like an unknown member of its neighbor, and would be pruned. Responses
        // have `state`, and topologies have the members of other tools.
        let unknown = warnings.map(\.error).first { $0.reason == .unknownMember && $0.place != "state" }
        if let unknown, id.kind != .topology { throw unknown }
        let next = try plan.new.applying(
            .put(name: id.name, definition), reservedMetricNames: reservedMetricNames, isOneOfSeveral: true)
        if !secrets.isEmpty { plan.withSecrets.append(id) }
        if next.version != plan.new.version { plan.changed.append(id) }
        plan.parsed.append((id, definition, warnings))
        plan.new = next
    }
}

package struct DefinitionPlan: Sendable {
    package let old: DefinitionSet
    package fileprivate(set) var new: DefinitionSet
    package fileprivate(set) var changed: [DefinitionID] = []
    /// Whether the text has a mode that mitigates, which the plan leaves out because of an emergency stop.
    package fileprivate(set) var keepsEmergencyStop = false
    /// Whether one of these changes reveals whether the text has guessed its secret.
    package fileprivate(set) var withSecrets: [DefinitionID] = []
    package fileprivate(set) var parsed: [(id: DefinitionID, definition: Definition, warnings: [DefinitionWarning])] =
        []
}

extension DefinitionSet {
    /// It is null if the definition does not exist.
    package func exported(_ id: DefinitionID) -> JSONValue {
        let json = json(of: id.kind, name: id.name) ?? .null
        guard id.kind == .topology else { return id.kind.exported(json) }
        return .object(json.object?.without("version") ?? JSONObject())
    }
}
