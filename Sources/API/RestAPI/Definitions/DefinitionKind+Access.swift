// The permission to change definitions of each kind, and their values in the audit log.

internal import ActiveDefinitions
internal import Bytes
internal import Definitions
internal import HTTPRouter
internal import JSON
internal import NetworkTopology

extension DefinitionKind {
    func permissionToChange(_ service: DefinitionService) -> Permission {
        let condition: String
        switch self {
        case .threshold, .map, .forwarding, .tenant, .notification: return .write
        case .flow: condition = "DDoS detection uses this flow"
        case .group: condition = "this group lists the protected addresses"
        case .topology: condition = "DDoS mitigation is enabled and depends on the topology"
        default: return .protect
        }
        return .write(orProtectIf: condition) { service.active.isInputOfMitigation(self, name: $0.parameter("name")) }
    }
}

extension DefinitionSet {
    /// Longer lists would not fit into an entry of the audit log, and take long to convert.
    private static let auditedItemsMax = 5000

    /// A definition without its secrets; null if it does not exist.
    func audited(_ kind: DefinitionKind, name: String) -> JSONValue {
        let count =
            switch kind {
            case .group: groups[name]?.prefixCount ?? 0
            case .map: maps[name]?.valueCount ?? 0
            case .topology: topology.links.count + topology.nodes.count
            default: 0
            }
        // The version makes the values before and after a change differ.
        guard count <= DefinitionSet.auditedItemsMax else { return .string("omitted: \(count) entries, definitions version \(version)") }
        let value = json(of: kind, name: kind == .neighbor ? neighborName(name) : name) ?? .null
        if kind == .notification, var destination = value.object {
            destination.set("url", .string("hidden; definitions version \(version)"))
            return .object(destination)
        }
        guard kind == .neighbor, var neighbor = value.object, neighbor["password"] != nil else { return value }
        neighbor.set("password", .string("hidden"))
        return .object(neighbor)
    }
}
