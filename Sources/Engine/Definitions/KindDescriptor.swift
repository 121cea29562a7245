// What an entry in the table of `DefinitionKind` states about a kind of definition.

package struct KindDescriptor: Sendable {
    /// No two kinds have the same type.
    let valueType: any DefinitionValue.Type
    /// For error messages.
    package let name: String
    /// The member of a definition document that has all definitions of this kind, and the base name of its file.
    package let member: String
    /// The prefix of its routes.
    package let path: String
    /// What names may contain besides letters, digits, `_` and `-`. Scripts name neighbors by their addresses.
    var namePunctuation = ".:"
    /// For a kind with a single unnamed definition: its value at first and after a deletion.
    var emptyValue: (any DefinitionValue)?

    package let category: DefinitionCategory
    /// Whether it is one of sFlow-RT's basic kinds, which documents contain even when they are empty. The other kinds
    /// have a route for several definitions at once.
    package var comesFromSFlowRT = false
    /// Otherwise it is data that users and scripts share, whoever has loaded it.
    package var canBelongToScripts = false
    /// Whether it has no effect without the BGP speaker.
    package var needsBGP = false

    package let permission: ChangePermission
    /// Members that no response contains, and their form in the audit log. A file with such members is readable only by
    /// its owner.
    package var secrets: [String: AuditedSecret] = [:]

    /// Whether a definition may be longer than ordinary requests.
    package var hasLongLists = false
    /// Limits the number of definitions, in addition to `DefinitionSet.definitionsMax`.
    var countLimit: Limit?
    /// Limits the sum of `DefinitionValue.itemCount`.
    var itemLimit: Limit?
    /// Limits the number of scripts' definitions, which then do not count towards `DefinitionSet.definitionsMax`.
    var scriptLimit: Limit?

    /// The group of its routes in the API's description.
    package let group: String
    package let noun: String
    /// An example of a name.
    package var example = ""
    package let details: String
    /// The OpenAPI schema object of a definition, with an `example` that the tests use.
    package let schema: String

    package var isOnlyOne: Bool { emptyValue != nil }

    /// The role that may change definitions.
    package enum ChangePermission: Sendable {
        case write
        case protect
        /// It makes Weir send payload, or requests whose responses it shows, to any host.
        case admin
        /// `protect` while the named definition can affect what is advertised to routers.
        case writeOrProtect(if: String, @Sendable (DefinitionSet, _ name: String) -> Bool)
    }

    package enum AuditedSecret: Sendable {
        case omitted
        case masked
        /// The version of the definitions makes the values before and after a change differ.
        case maskedWithVersion
    }

    struct Limit {
        let maximum: Int
        let subject: String

        init(_ maximum: Int, _ subject: String) {
            self.maximum = maximum
            self.subject = subject
        }

        func check(_ count: Int) throws(DefinitionError) {
            guard count > maximum else { return }
            throw DefinitionError(
                .limitExceeded, at: "",
                "at most \(maximum) \(subject) are allowed; delete some that are no longer needed")
        }
    }
}

/// Decides which nodes receive a kind besides the coordinators. Each category has its own size limit in a cluster
/// store, so that none can crowd out another.
package enum DefinitionCategory: String, CaseIterable, Sendable {
    /// Sent to workers.
    case analytics = "flows, thresholds, groups, maps, names and the topology"
    /// May use all of the store's reserve.
    case mitigations = "BGP routes and FlowSpec rules"
    /// Sent to ingest nodes.
    case forwarding = "forwarding definitions and tenants"
    case other = "BGP neighbors, notification destinations, mutes, label rules, protection settings and baselines"
}
