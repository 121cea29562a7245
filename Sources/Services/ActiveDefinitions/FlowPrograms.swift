// Compiled flow definitions. An immutable value: a change creates a new one that shares all unaffected programs, and is simply
// dropped if it cannot be stored.

internal import Bytes
internal import Definitions
internal import FlowExport
internal import FlowLanguage
internal import ShardEngine

struct FlowPrograms: Sendable {
    private(set) var environment: FlowEnvironment
    private var flows = SortedByName<ActiveFlow>()
    /// The names of the flows that use a group or map, by its name.
    private var users = [String: Set<String>]()
    /// Incremented whenever a program is added, replaced or removed.
    private(set) var revision = 0

    init(environment: FlowEnvironment) { self.environment = environment }

    /// All programs, sorted by name, as shards expect them.
    var inOrder: [ActiveFlow] { flows.values }

    /// The programs for a changed set. Definitions keep their programs unless they, or their groups or maps, have changed.
    func changed(from old: DefinitionSet, to new: DefinitionSet) throws(FlowRefusal) -> FlowPrograms {
        var programs = self
        programs.environment.replace(old, by: new)
        let tables = new.groups.changedKeys(since: old.groups) + new.maps.changedKeys(since: old.maps)
        for name in Set(tables.flatMap { users[$0] ?? [] }) {
            programs.flows[name] = flows[name]?.bound(to: programs.environment)
            programs.revision += 1
        }
        for name in new.flows.changedKeys(since: old.flows).ordered() {
            var flow: ActiveFlow?
            if let definition = new.flows[name] { flow = try programs.compile(name, definition) }
            programs.replace(name, by: flow)
        }
        return programs
    }

    /// A copy of the programs that uses other address databases.
    func with(addresses: any AddressDatabase, vendors: any VendorNames) -> FlowPrograms {
        var programs = self
        programs.environment.addresses = addresses
        programs.environment.vendors = vendors
        programs.flows.updateAll { [environment = programs.environment] in $0.bound(to: environment) }
        return programs
    }

    /// The same environment without definitions.
    var cleared: FlowPrograms {
        var environment = environment
        environment.groups = [:]
        environment.maps = [:]
        return FlowPrograms(environment: environment)
    }

    private mutating func replace(_ name: String, by flow: ActiveFlow?) {
        for table in flows[name]?.tables ?? [] {
            users[table]?.remove(name)
            if users[table]?.isEmpty == true { users[table] = nil }
        }
        for table in flow?.tables ?? [] { users[table, default: []].insert(name) }
        flows[name] = flow
        revision += 1
    }

    private func compile(_ name: String, _ definition: FlowDefinition) throws(FlowRefusal) -> ActiveFlow {
        do {
            let flow = ActiveFlow(name: name, compiled: try CompiledFlow(definition, environment: environment))
            _ = try FlowExportPlan(definition)
            return flow
        } catch {
            throw FlowRefusal(name: name, reason: "\(error)")
        }
    }
}

extension ActiveFlow {
    fileprivate var tables: [String] { compiled.tables.groups + compiled.tables.maps }

    fileprivate func bound(to environment: FlowEnvironment) -> ActiveFlow {
        ActiveFlow(name: name, compiled: compiled.bound(to: environment))
    }
}

/// A flow definition that cannot be compiled, or whose records cannot be exported as configured.
package struct FlowRefusal: Error, Hashable, Sendable, CustomStringConvertible {
    package let name: String
    /// Explanation for the author of the definition.
    package let reason: String

    package var description: String { "flow \"\(name)\": \(reason)" }
}
