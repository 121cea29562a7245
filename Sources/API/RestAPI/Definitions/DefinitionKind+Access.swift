// The permission to change definitions of each kind.

internal import ActiveDefinitions
internal import Definitions
internal import HTTPRouter

extension DefinitionKind {
    func permissionToChange(_ service: DefinitionService) -> Permission {
        switch self.permission {
        case .write: .write
        case .protect: .protect
        case .writeOrProtect(let condition, let holds):
            .write(orProtectIf: condition) { holds(service.active, $0.parameter("name")) }
        }
    }
}

extension DefinitionID {
    func roleToChange(in set: DefinitionSet) -> Role {
        switch kind.permission {
        case .write: .write
        case .protect: .protect
        case .writeOrProtect(_, let holds): holds(set, name) ? .protect : .write
        }
    }
}
