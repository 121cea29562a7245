// Everything that users have defined, as one immutable value with one version number.
//
// The coordinator changes it and sends it to the workers as a whole, so a worker with this version has everything. A change
// creates a new set; if that cannot be stored or sent, it is simply dropped.

package import BGP
package import Bytes
package import FlowLanguage
package import Labels
package import NetworkTopology
package import Protection

package struct DefinitionSet: Sendable {
    package static let empty = DefinitionSet()

    /// Incremented by each change, except one that repeats the current state. 0: nothing was ever defined.
    package private(set) var version: UInt64 = 0

    /// Indexed by the kind's raw value. A kind without names always has one entry, under the empty name.
    private var tables = DefinitionKind.allCases.map { kind in
        var table = kind.valueType.emptyTable
        table[named: ""] = kind.emptyValue
        return table
    }
    /// Stored with the baseline.
    package internal(set) var protectionState = ProtectionState()
    /// Names in `flows` that the server has defined itself.
    package private(set) var temporaryFlows: Set<String> = []
    /// The scripts that definitions belong to, by kind and name.
    private(set) var owners: [DefinitionKind: PersistentDictionary<String, Set<String>>] = [:]
    /// The definitions of that kind by agent address.
    package private(set) var assignedNames = AssignedNameTable.empty
    private(set) var totals = DefinitionTotals()
    /// Routes and rules whose time to live may not have begun.
    private var notBegun: Set<DefinitionID> = []
    /// Limit for the number of definitions of each kind, checked by changes. Not compared.
    package var definitionsMax = DefinitionLimits.definitionsPerKind

    private init() {}

    /// The definitions of one kind by name.
    package private(set) subscript<Value: DefinitionValue>(_: Value.Type) -> PersistentDictionary<String, Value> {
        get { tables[Value.kind.rawValue] as? PersistentDictionary<String, Value> ?? .init() }
        set { tables[Value.kind.rawValue] = newValue }
    }

    package var flows: PersistentDictionary<String, FlowDefinition> { self[FlowDefinition.self] }
    package var thresholds: PersistentDictionary<String, ThresholdDefinition> { self[ThresholdDefinition.self] }
    package var groups: PersistentDictionary<String, AddressGroupDefinition> { self[AddressGroupDefinition.self] }
    package var maps: PersistentDictionary<String, ValueMapDefinition> { self[ValueMapDefinition.self] }
    package var neighbors: PersistentDictionary<String, NeighborDefinition> { self[NeighborDefinition.self] }
    package var routes: PersistentDictionary<String, RouteDefinition> { self[RouteDefinition.self] }
    package var rules: PersistentDictionary<String, RuleDefinition> { self[RuleDefinition.self] }
    package var sources: PersistentDictionary<String, SourceDefinition> { self[SourceDefinition.self] }
    package var notifications: PersistentDictionary<String, NotificationDefinition> { self[NotificationDefinition.self] }
    package var forwardings: PersistentDictionary<String, ForwardingDefinition> { self[ForwardingDefinition.self] }
    package var tenants: PersistentDictionary<String, TenantDefinition> { self[TenantDefinition.self] }
    package var mutes: PersistentDictionary<String, MuteDefinition> { self[MuteDefinition.self] }
    package var topology: Topology { self[Topology.self][""] ?? .empty }
    package var nextHops: NextHops { self[NextHops.self][""] ?? .none }
    package var protection: ProtectionDefinition { self[ProtectionDefinition.self][""] ?? .none }
    package var baseline: Baseline { self[Baseline.self][""] ?? Baseline() }

    package func names(of kind: DefinitionKind) -> [String] { kind.isOnlyOne ? [] : tables[kind.rawValue].keys.ordered() }

    package func count(of kind: DefinitionKind) -> Int {
        guard kind.isOnlyOne else { return tables[kind.rawValue].count }
        return isSame(as: .empty, in: kind) ? 0 : 1
    }

    /// nil if it does not exist. The name is ignored for kinds of which there is only one.
    package func definition(of kind: DefinitionKind, name: String) -> Definition? {
        tables[kind.rawValue][named: kind.isOnlyOne ? "" : kind.canonicalName(name)].map { Definition($0) }
    }

    /// The names whose definition or owner differs in another set. Complexity: proportional to their number if one set is derived from
    /// the other.
    package func changedNames(of kind: DefinitionKind, since old: DefinitionSet) -> Set<String> {
        var names = tables[kind.rawValue].changedNames(since: old.tables[kind.rawValue])
        if kind == .flow { names += temporaryFlows.symmetricDifference(old.temporaryFlows) }
        return Set(names + (owners[kind] ?? .init()).changedKeys(since: old.owners[kind] ?? .init()))
    }

    // MARK: Changing

    /// The set after deletions or releases, which cannot fail. The version increases by at most one.
    package func applying(removals: [DefinitionChange]) -> DefinitionSet {
        var set = self
        for removal in removals { try? set.apply(removal, reservedMetricNames: []) }
        if set != self { set.version += 1 }
        return set
    }

    /// The set after a change; its version is the same if nothing changes.
    /// - Parameter reservedMetricNames: names of counter metrics, which flow definitions cannot use.
    /// - Parameter isOneOfSeveral: whether the caller calls `checkSwitchNames` after the last change.
    package func applying(
        _ change: DefinitionChange, reservedMetricNames: Set<String>, isOneOfSeveral: Bool = false
    ) throws(DefinitionError) -> DefinitionSet {
        var set = self
        try set.apply(change, reservedMetricNames: reservedMetricNames)
        if !isOneOfSeveral { try set.checkSwitchNames(changedSince: self) }
        if !set.isSame(as: self, in: change.kind) || set.protectionState != protectionState { set.version += 1 }
        return set
    }

    /// Applies a change without changing the version.
    mutating func apply(_ change: DefinitionChange, reservedMetricNames: Set<String>) throws(DefinitionError) {
        switch change {
        case .delete(let kind, let name): delete(kind, kind.canonicalName(name))
        case .ignoreAttack(let name, true): protectionState.ignoredAttacks.insert(name)
        case .ignoreAttack(let name, false): protectionState.ignoredAttacks.remove(name)
        case .establishTunnels(let tunnels): protectionState.tunnels = tunnels
        case .emergencyStop:
            replaceOnly(.protection, by: try protection.watching())
            protectionState.isStopped = true
        case .deleteTemporary(let name):
            if temporaryFlows.contains(name) { delete(.flow, name) }
        case .putTemporary(let name, let flow):
            guard flows[name] == nil || temporaryFlows.contains(name) else {
                throw DefinitionError(.reservedName, at: "", "the name \(shown(name)) is already used by a user-defined flow")
            }
            try checkName(name, of: .flow, reservedMetricNames)
            replace(.flow, name, by: .flow(flow))
            temporaryFlows.insert(name)
            try KindDescriptor.Limit(DefinitionLimits.temporaryFlows, "internal flow definitions").check(temporaryFlows.count)
        case .put(_, let definition) where definition.kind.isOnlyOne: replaceOnly(definition.kind, by: definition.value)
        case .put(let name, let definition):
            try put(name, definition, owners: [], reservedMetricNames)
        case .putByScript(let name, let definition, let script):
            guard definition.kind.canBelongToScripts else {
                return try apply(.put(name: name, definition), reservedMetricNames: reservedMetricNames)
            }
            try put(name, definition, owners: owners(afterPutting: definition, named: name, by: script), reservedMetricNames)
        case .release(let id, let script):
            let scripts = scripts(owning: id.kind, name: id.name)
            if scripts == [script] { delete(id.kind, id.name) } else { setOwners(scripts.subtracting([script]), id.kind, id.name) }
        }
    }

    private mutating func put(
        _ name: String, _ definition: Definition, owners: Set<String>, _ reservedMetricNames: Set<String>
    ) throws(DefinitionError) {
        let name: String = definition.kind.canonicalName(name)
        try checkName(name, of: definition.kind, reservedMetricNames)
        replace(definition.kind, name, by: definition)
        setOwners(owners, definition.kind, name)
        try checkLimits(of: definition, named: name)
    }

    mutating func setOwners(_ scripts: Set<String>, _ kind: DefinitionKind, _ name: String) {
        guard scripts != self.scripts(owning: kind, name: name) else { return }
        owners[kind, default: .init()][name] = scripts.isEmpty ? nil : scripts
    }

    private mutating func replace(_ kind: DefinitionKind, _ name: String, by new: Definition?) {
        totals.replace(definition(of: kind, name: name), by: new)
        if new?.terms?.hasBegun == false { notBegun.insert(DefinitionID(kind, name: name)) }
        if kind == .flow { temporaryFlows.remove(name) }
        if kind == .assignedName, let agent = IPAddress(name) { assignedNames[agent] = new?.value as? AssignedNames }
        tables[kind.rawValue][named: name] = new?.value
    }

    private mutating func replaceOnly(_ kind: DefinitionKind, by value: any DefinitionValue) {
        if let settings = value as? ProtectionDefinition, settings.mayMitigate { protectionState.isStopped = false }
        guard var new = value as? Topology else { return tables[kind.rawValue][named: ""] = value }
        guard new != topology else { return }
        new.version = topology.version + 1
        self[Topology.self][""] = new
    }

    private mutating func delete(_ kind: DefinitionKind, _ name: String) {
        if let empty = kind.emptyValue { return replaceOnly(kind, by: empty) }
        setOwners([], kind, name)
        replace(kind, name, by: nil)
    }

    private func checkName(
        _ name: String, of kind: DefinitionKind, _ reservedMetricNames: Set<String>
    ) throws(DefinitionError) {
        try DefinitionName.check(name, of: kind)
        guard kind == .flow, reservedMetricNames.contains(name) else { return }
        throw DefinitionError(.reservedName, at: "", "\(shown(name)) is the name of a counter metric; choose another name for the flow")
    }

    private func checkLimits(of definition: Definition, named name: String) throws(DefinitionError) {
        // The server's temporary flows and scripts' routes have limits of their own.
        let kind = definition.kind, scriptCount = kind.scriptLimit == nil ? 0 : owners[kind]?.count ?? 0
        let userCount = count(of: kind) - scriptCount - (kind == .flow ? temporaryFlows.count : 0)
        try KindDescriptor.Limit(definitionsMax, "\(kind.name) definitions").check(userCount)
        try kind.scriptLimit?.check(scriptCount)
        try kind.countLimit?.check(count(of: kind))
        try kind.itemLimit?.check(totals.items[kind] ?? 0)
        try definition.value.checkConflicts(in: self, name: name)
    }

    /// Refuses a group or a map with too many values before it is parsed.
    /// - Parameter listedCount: number of values in its lists.
    package func checkLists(of kind: DefinitionKind, named name: String, listedCount: Int) throws(DefinitionError) {
        guard kind.hasLongLists else { return }
        let replacedCount = definition(of: kind, name: name)?.value.itemCount ?? 0
        try kind.itemLimit?.check((totals.items[kind] ?? 0) - replacedCount + listedCount)
    }

    // MARK: Storing

    /// The part that a cluster stores: everything except the server's temporary flows.
    package var kept: DefinitionSet {
        var set = self
        for name in temporaryFlows { set.delete(.flow, name) }
        return set
    }

    /// A set to compare with later in one kind, which does not retain the large definitions of other kinds.
    package func only(_ kind: DefinitionKind) -> DefinitionSet {
        var set = DefinitionSet.empty
        set.tables[kind.rawValue] = tables[kind.rawValue]
        set.owners[kind] = owners[kind]
        set.temporaryFlows = temporaryFlows
        if kind == .assignedName { set.assignedNames = assignedNames }
        return set
    }

    /// Begins the time of all that has a time to live. Unit: seconds since the Unix epoch.
    package func begun(at now: Double) -> DefinitionSet {
        var set = self
        for id in notBegun {
            if id.kind == .route {
                set[RouteDefinition.self][id.name]?.terms.begin(at: now)
            } else {
                set[RuleDefinition.self][id.name]?.terms.begin(at: now)
            }
        }
        set.notBegun = []
        return set
    }

    // MARK: Versions

    /// Continues after versions that were used before, so that no version is used twice.
    package mutating func continueVersions(after version: UInt64, topology topologyVersion: UInt64) {
        self.version = max(self.version, version)
        if topologyVersion > topology.version { self[Topology.self][""]?.version = topologyVersion }
    }
}

extension DefinitionSet: Equatable {
    /// Compares the definitions; versions do not count.
    package static func == (a: DefinitionSet, b: DefinitionSet) -> Bool {
        DefinitionKind.allCases.allSatisfy { a.isSame(as: b, in: $0) }
    }

    package func isSame(as other: DefinitionSet, in kind: DefinitionKind) -> Bool {
        tables[kind.rawValue].count == other.tables[kind.rawValue].count && changedNames(of: kind, since: other).isEmpty
            && (kind != .baseline || protectionState == other.protectionState)
    }
}
