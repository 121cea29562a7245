// The permission to change definitions of each kind.

package import ActiveDefinitions
internal import AgentRecords
internal import Bytes
package import Definitions
package import HTTPRouter
internal import JSON

extension DefinitionKind {
    package func permissionToChange(_ service: DefinitionService) -> Permission {
        switch self.permission {
        case .write where self == .label:
            .write(orProtectIf: "DDoS mitigation is enabled and the rule sets \(RateFinding.label)") {
                service.active.protectsSamplingRates && $0.changesSamplingRate(in: service.active)
            }
        case .write where self == .assignedName:
            .write(orProtectIf: "DDoS mitigation is enabled and a label rule sets \(RateFinding.label)") { _ in
                service.active.protectsNames
            }
        case .write: .write
        case .protect: .protect
        case .admin: self.canBelongToScripts ? .adminOrScript : .admin
        case .writeOrProtect(let condition, let holds):
            .write(orProtectIf: condition) { holds(service.active, $0.parameter("name")) }
        }
    }
}

extension DefinitionID {
    fileprivate func roleToChange(from old: DefinitionSet, to new: DefinitionSet) -> Role {
        let changesRate: Bool = kind == .label && [old, new].contains { $0.setsSamplingRate(rule: name) }
        return changesRate && old.protectsSamplingRates ? .protect : roleToChange(in: old)
    }

    fileprivate func roleToChange(in set: DefinitionSet) -> Role {
        switch kind.permission {
        case .write: .write
        case .protect: .protect
        case .admin: .admin
        case .writeOrProtect(_, let holds): holds(set, name) ? .protect : .write
        }
    }
}

extension DefinitionSet {
    /// The role that each change of a document needs. It reads the label rules once for all of them.
    package func rolesToChange(to new: DefinitionSet) -> (DefinitionID) -> Role {
        let protectsNames: Bool = protectsNames
        return { $0.kind == .assignedName && protectsNames ? .protect : $0.roleToChange(from: self, to: new) }
    }

    /// Assigning or removing a name changes which switches and ports a rule matches.
    fileprivate var protectsNames: Bool {
        protectsSamplingRates && labelRules.values.contains { $0.labels[RateFinding.label] != nil }
    }

    /// Stated rates, like the topology, are part of the evidence for an automatic mitigation.
    fileprivate var protectsSamplingRates: Bool { DefinitionID(.topology, name: "").roleToChange(in: self) == .protect }

    fileprivate func setsSamplingRate(rule name: String) -> Bool { labelRules[name]?.labels[RateFinding.label] != nil }
}

extension RouteRequest {
    /// Whether it creates, replaces or deletes a label rule that sets the sampling rate.
    fileprivate func changesSamplingRate(in set: DefinitionSet) -> Bool {
        // Any other caller is refused anyway, and must not make the server parse a body.
        guard caller.has(.write) else { return false }
        let name: String = parameter("name")
        // The handler rejects what this cannot parse.
        let body: JSONValue? = try? json(bytesMax: .max)
        let several: [(String, JSONValue?)] = body?.object?.members.map { ($0.name, $0.value) } ?? []
        let rules: [(String, JSONValue?)] = name.isEmpty ? several : [(name, body)]
        return rules.contains { name, rule in
            set.setsSamplingRate(rule: name) || rule?.object?["labels"]?.object?[RateFinding.label] != nil
        }
    }
}
