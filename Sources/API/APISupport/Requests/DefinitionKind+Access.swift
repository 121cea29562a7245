// The permission to change definitions of each kind.

package import ActiveDefinitions
package import Definitions
package import HTTPRouter

extension DefinitionKind {
    package func permissionToChange(_ service: DefinitionService) -> Permission {
        switch self.permission {
        case .write: .write
        case .protect: .protect
        case .admin: self.canBelongToScripts ? .adminOrScript : .admin
        case .writeOrProtect(let condition, let holds):
            .write(orProtectIf: condition) { holds(service.active, $0.parameter("name")) }
        }
    }
}

extension DefinitionID {
    package func roleToChange(in set: DefinitionSet) -> Role {
        switch kind.permission {
        case .write: .write
        case .protect: .protect
        case .admin: .admin
        case .writeOrProtect(_, let holds): holds(set, name) ? .protect : .write
        }
    }
}
