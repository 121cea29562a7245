// The kinds of definitions and the changes to them.

package import BGP
package import FlowLanguage
package import JSON
package import NetworkTopology
package import Protection

/// The kinds of definitions that users can change at run time, in the order of a definition document.
package enum DefinitionKind: String, CaseIterable, Sendable {
    case flow, threshold, group, map, topology
    /// BGP: whom to speak with, and what to announce.
    case neighbor, route, rule
    /// BGP: for which agents' samples a neighbour's routes are looked up.
    case source
    /// BGP: the MAC addresses of next hops.
    case nextHops
    /// What is protected from attacks.
    case protection
    /// What protection has learned to be usual.
    case baseline
    /// Where alerts are sent.
    case notification
    /// Other collectors, which receive all datagrams or a tenant's samples.
    case forwarding, tenant

    /// The member of a definition document that has all definitions of this kind, and the base name of its file.
    package var member: String {
        switch self {
        case .flow: "flows"
        case .threshold: "thresholds"
        case .group: "groups"
        case .map: "maps"
        case .topology: "topology"
        case .neighbor: "neighbors"
        case .route: "routes"
        case .rule: "rules"
        case .source: "sources"
        case .nextHops: "nextHops"
        case .protection: "protection"
        case .baseline: "baseline"
        case .notification: "notifications"
        case .forwarding: "forwarding"
        case .tenant: "tenants"
        }
    }

    /// Whether there is only one, without a name.
    package var isOnlyOne: Bool { [.topology, .nextHops, .protection, .baseline].contains(self) }

    /// Whether workers go by it, and whoever was released before there was anything else knows it.
    package var concernsShards: Bool {
        switch self {
        case .flow, .threshold, .group, .map, .topology: true
        case .neighbor, .route, .rule, .source, .nextHops, .protection, .baseline: false
        case .notification: false
        case .forwarding, .tenant: false
        }
    }

    package var isForwarding: Bool { self == .forwarding || self == .tenant }
}

/// One definition of any kind, parsed and checked on its own.
package enum Definition: Equatable, Sendable {
    case flow(FlowDefinition)
    case threshold(ThresholdDefinition)
    case group(AddressGroupDefinition)
    case map(ValueMapDefinition)
    case topology(Topology)
    case neighbor(NeighborDefinition)
    case route(RouteDefinition)
    case rule(RuleDefinition)
    case source(SourceDefinition)
    case nextHops(NextHops)
    case protection(ProtectionDefinition)
    case baseline(Baseline)
    case notification(NotificationDefinition)
    case forwarding(ForwardingDefinition)
    case tenant(TenantDefinition)

    /// Parses the body of a PUT, or a part of a document.
    package init(_ kind: DefinitionKind, json: JSONValue, _ warnings: inout [DefinitionWarning]) throws(DefinitionError) {
        do throws(DefinitionError) {
            switch kind {
            case .flow: self = .flow(try FlowDefinition(json: json, &warnings))
            case .threshold: self = .threshold(try ThresholdDefinition(json: json, &warnings))
            case .group: self = .group(try AddressGroupDefinition(json: json))
            case .map: self = .map(try ValueMapDefinition(json: json))
            case .topology: self = .topology(try Topology(json: json, &warnings))
            case .neighbor: self = .neighbor(try NeighborDefinition(json: json, &warnings))
            case .route: self = .route(try RouteDefinition(json: json, &warnings))
            case .rule: self = .rule(try RuleDefinition(json: json, &warnings))
            case .source: self = .source(try SourceDefinition(json: json, &warnings))
            case .nextHops: self = .nextHops(try NextHops(json: json))
            case .protection: self = .protection(try ProtectionDefinition(json: json, &warnings))
            case .baseline: self = .baseline(try Baseline(json: json))
            case .notification: self = .notification(try NotificationDefinition(json: json, &warnings))
            case .forwarding: self = .forwarding(try ForwardingDefinition(json: json, &warnings))
            case .tenant: self = .tenant(try TenantDefinition(json: json, &warnings))
            }
        } catch {
            // A missing member may just be misspelt: then report the misspelt one.
            throw error.reason == .missing ? warnings.refusal() ?? error : error
        }
    }

    /// Those of a route or rule.
    var terms: OfferTerms? {
        switch self {
        case .route(let route): route.terms
        case .rule(let rule): rule.terms
        default: nil
        }
    }

    package var kind: DefinitionKind {
        switch self {
        case .flow: .flow
        case .threshold: .threshold
        case .group: .group
        case .map: .map
        case .topology: .topology
        case .neighbor: .neighbor
        case .route: .route
        case .rule: .rule
        case .source: .source
        case .nextHops: .nextHops
        case .protection: .protection
        case .baseline: .baseline
        case .notification: .notification
        case .forwarding: .forwarding
        case .tenant: .tenant
        }
    }
}

/// A change requested by a PUT, a DELETE, or the server itself.
package enum DefinitionChange: Equatable, Sendable {
    /// The name is ignored for kinds of which there is only one.
    case put(name: String, Definition)
    /// Deleting something that does not exist is no error. Deleting the topology makes it empty.
    case delete(DefinitionKind, name: String)
    /// The same on behalf of a script, which then owns the definition.
    case putByScript(name: String, Definition, script: String)
    /// Ends a script's ownership of a definition, and deletes it unless another script owns it too.
    case release(DefinitionID, script: String)
    /// A flow definition that the server needs for a while, for instance for a scrape. It is shown like any other and not
    /// stored. Refused if a user's definition has the name.
    case putTemporary(name: String, FlowDefinition)
    /// Removes such a flow, unless a user has defined one of the same name since.
    case deleteTemporary(name: String)
    /// Stores or forgets an operator's decision not to mitigate an attack.
    case ignoreAttack(name: String, Bool)

    /// The change on behalf of a script, if there is one.
    package func by(_ script: String?) -> DefinitionChange {
        guard let script, case .put(let name, let definition) = self else { return self }
        return .putByScript(name: name, definition, script: script)
    }

    package var kind: DefinitionKind {
        switch self {
        case .put(_, let definition), .putByScript(_, let definition, _): definition.kind
        case .release(let id, _): id.kind
        case .delete(let kind, _): kind
        case .putTemporary, .deleteTemporary: .flow
        case .ignoreAttack: .baseline
        }
    }
}
